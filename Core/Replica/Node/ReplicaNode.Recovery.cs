using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Import;
using Cloud.Replica.Journaling;
using Cloud.Replica.Recovery;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Node;

// What a node does between its start and its first block, and how it learns that it cannot go on.
public sealed partial class ReplicaNode
{
    // Each input walks the unsettled checkpoints, so a replay that read all of L1 first would take quadratic time.
    private const int MaxProvenAhead = 256;

    private static readonly TimeSpan SyncPoll = TimeSpan.FromMilliseconds(20);

    private volatile TaskCompletionSource? _syncing;
    private volatile LostPromiseReports _lostPromiseReports;

    /// <summary>Completes once the node has L1's chain and has reported the promises that it has lost.</summary>
    public Task Synced => _syncing?.Task ?? Task.CompletedTask;

    /// <summary>How far it has reported the promises that it had lost at its start.</summary>
    internal LostPromiseReports LostPromiseReports => _lostPromiseReports;

    /// <summary>Completes if L1 removes settled blocks. Only a rebuild helps then.</summary>
    public Task<Contradiction> Contradicted => _chainReports.Contradicted;

    /// <summary>Completes if a checkpoint on L1 gives another result on the stored state.</summary>
    public Task<Contradiction> Diverged => _chainReports.Diverged;

    /// <summary>Stops the node after the present turn, and fails <see cref="Completion"/>. Does not block.</summary>
    /// <param name="cause">Why.</param>
    public void Fail(Exception cause) => _turns.Tell(_ => throw cause);

    /// <summary>Takes up the chunks that wait for L1's fork schedule. Does not block.</summary>
    public void RetryWaitingChunks() => _turns.Tell(_engine.InboxMoved);

    /// <summary>Begins no slot until <see cref="SyncAsync"/> allows it, and logs promises from now on.</summary>
    /// <param name="promiseFile">The log of promises. It lies outside of the node's folder, and outlives it.</param>
    /// <returns>How many promises of the log the node does not hold at present.</returns>
    /// <exception cref="Storage.StorageException">The file cannot be used.</exception>
    public Task<int> BeginSyncAsync(string promiseFile)
    {
        (_production.IsSynced, _lostPromiseReports) = (false, LostPromiseReports.AwaitSync);
        _syncing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return _turns.AskAsync(_ => _promises.Start(promiseFile));
    }

    /// <summary>Waits until the node has L1's chain, lets it build, and reports the promises it has lost.</summary>
    /// <param name="l1Head">Number of L1's newest block.</param>
    /// <param name="setAside">Former folders of this replica, for their transactions and locked blocks.</param>
    /// <param name="peerTimeout">How long peers get to bring back lost blocks that are not on L1.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>How many promises were reported as broken.</returns>
    public Task<int> SyncAsync(
        ulong l1Head,
        IReadOnlyList<string> setAside,
        TimeSpan peerTimeout,
        CancellationToken cancellationToken = default) =>
        SyncRevisedAsync(l1Head, setAside, [], revise: static same => [same], peerTimeout, null, cancellationToken);

    /// <summary>The same with an archive's locks. The caller replaces old records that L1 has made void.</summary>
    internal async Task<int> SyncRevisedAsync(
        ulong l1Head,
        IReadOnlyList<string> setAside,
        IEnumerable<LockCertificate> archived,
        Func<NodeRecord, IEnumerable<NodeRecord>> revise,
        TimeSpan peerTimeout,
        Action<string, ulong>? unreadable,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(setAside);
        List<NodeRecord> salvaged =
        [
            .. setAside.SelectMany(Salvage.ReadJournal).SelectMany(revise),
            .. archived.Select(held => new NodeRecord.Locked(_time.GetUtcNow(), held)),
        ];
        ulong locked = await RestoreAsync(l1Head, salvaged, cancellationToken);

        // The head stands still behind an expired lock.
        await UntilOrStillAsync(() => _tree.Head.Number >= locked, cancellationToken);
        _production.IsSynced = true;

        // A node without peers gets lost certificates back too, from its tallies.
        DateTimeOffset limit = _time.GetUtcNow() + Genesis.Timing.Slot;
        await Task.Delay(peerTimeout, _time, cancellationToken);
        await UntilAsync(now => now > limit || !_promises.LacksCertificates(), cancellationToken);
        int broken = await _promises.ReportAsync(
            salvaged, setAside.SelectMany(folder => Salvage.ReadRevertedBlocks(folder, View, unreadable: unreadable)));
        _syncing?.TrySetResult();
        return broken;
    }

    /// <inheritdoc cref="LostPromises.ReportLockedAsync"/>
    internal Task<int> ReportLockedAsync(ChunkHeader chunk) => _promises.ReportLockedAsync(chunk);

    /// <summary>Reports the lost promises and the drops from before a snapshot, once its blocks are back.</summary>
    /// <param name="setAside">Former folders of this replica, each with the first block that is judged already.</param>
    /// <param name="unreadable">Told a folder and the number of its blocks that are too damaged to judge.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>How many were broken.</returns>
    internal async Task<int> JudgeOldPromisesAsync(
        IReadOnlyList<(string Folder, ulong JudgedFrom)> setAside,
        Action<string, ulong>? unreadable,
        CancellationToken cancellationToken)
    {
        await Synced.WaitAsync(cancellationToken);
        bool needsHistory = setAside.Count > 0 || await _turns.AskAsync(_ => _promises.HasMissing);
        while (needsHistory && View.LacksOldBlocks)
        {
            _lostPromiseReports = LostPromiseReports.AwaitHistory;
            await Task.Delay(Genesis.Timing.Slot, _time, cancellationToken);
        }

        int broken = await _promises.ReportAsync(
            [.. setAside.SelectMany(static old => Salvage.ReadJournal(old.Folder))
                .Where(static record => record is NodeRecord.Submitted or NodeRecord.Dropped)],
            setAside.SelectMany(old => Salvage.ReadRevertedBlocks(old.Folder, View, old.JudgedFrom, unreadable)));
        _lostPromiseReports = LostPromiseReports.Complete;
        return broken;
    }

    /// <summary>How far the node has followed L1.</summary>
    /// <returns>The newest L1 block that it has handled, and whether it lacks the blocks of a checkpoint.</returns>
    public Task<(ulong L1Block, bool LacksCheckpoint)> FindL1ProgressAsync() =>
        _turns.AskAsync(_ => (_tree.Tips.L1.Head?.Number ?? 0, _tree.Tips.IsBehindL1));

    async Task IImportingReplica.FollowL1Async(L1Update update, CancellationToken cancellationToken)
    {
        bool mustWait = await _turns.AskAsync(now =>
        {
            _ = _inputs.HandleL1(update, now);
            return update is L1Update.Finalized && !IsNear();
        });
        if (mustWait)
        {
            await UntilOrStillAsync(IsNear, cancellationToken);
        }

        bool IsNear() => _tree.Tips.L1.ProvenAhead <= MaxProvenAhead;
    }

    /// <summary>Once the node has L1's chain, takes the certificates and chunks above it from an old journal.</summary>
    /// <inheritdoc cref="RestoreLocks" path="/returns"/>
    internal async Task<ulong> RestoreAsync(
        ulong l1Head, List<NodeRecord> salvaged, CancellationToken cancellationToken)
    {
        await UntilAsync(_ => _tree.Tips.L1.Head?.Number >= l1Head && !_tree.Tips.IsBehindL1, cancellationToken);
        return await _turns.AskAsync(now =>
        {
            foreach (NodeRecord.Voided voided in salvaged.OfType<NodeRecord.Voided>()
                .Where(one => !(one.Checkpoint.Slot <= _tree.Tips.CheckpointedSlot))
                .DistinctBy(static one => (one.Checkpoint.Hash, one.IsAdopted)))
            {
                _inputs.HandleVoided(voided with { At = now });
            }

            ulong locked = RestoreLocks(salvaged, now);

            // A member skips nothing that it has committed, so it needs those certificates again (rule 5).
            foreach (NodeRecord.Agreed agreed in salvaged.OfType<NodeRecord.Agreed>())
            {
                _ = _inputs.HandleAgreed(agreed.Certificate, now);
            }

            return locked;
        });
    }

    private async Task UntilAsync(Func<DateTimeOffset, bool> holds, CancellationToken cancellationToken)
    {
        while (!await _turns.AskAsync(holds))
        {
            await Task.Delay(SyncPoll, _time, cancellationToken);
        }
    }

    /// <summary>Waits for a condition, but no longer than a slot in which nothing is executed or stored.</summary>
    private Task UntilOrStillAsync(Func<bool> holds, CancellationToken cancellationToken)
    {
        (ulong head, DateTimeOffset limit) = (ulong.MaxValue, default);
        return UntilAsync(
            now =>
            {
                if (_tree.Head.Number != head || _lane.IsRunning || _storeLane.IsRunning)
                {
                    (head, limit) = (_tree.Head.Number, now + Genesis.Timing.Slot);
                }

                return holds() || now > limit;
            },
            cancellationToken);
    }

    /// <summary>Validators sign nothing that skips their lock, and a lone node may have its blocks' one copy.</summary>
    /// <returns>The last block of the locked checkpoints that continue L1's chain; 0 for none.</returns>
    private ulong RestoreLocks(List<NodeRecord> salvaged, DateTimeOffset now)
    {
        // The journal may have lost a lock and kept its chunks. The slot's tally then brings the lock.
        foreach (NodeRecord record in salvaged)
        {
            if (((record as NodeRecord.Executed)?.Proposal ?? (record as NodeRecord.Abandoned)?.Proposal) is { } chunk
                && !(chunk.Header.Slot <= _tree.Tips.CheckpointedSlot))
            {
                _journal.Record(new NodeRecord.Abandoned(now, chunk));
                _tree.KeepAbandoned(chunk);
                _view.Change();
            }
        }

        Hash256 tip = _inputs.FindL1Tip().Checkpoint ?? default;
        ulong last = 0;
        foreach (LockCertificate locked in salvaged.OfType<NodeRecord.Locked>().Select(static one => one.Certificate)
            .OrderBy(static one => one.Checkpoint.Slot))
        {
            // Also those on L1: until they settle, a lock on top of them counts only through theirs.
            _ = _inputs.HandleLock(locked, null, now);
            CheckpointHeader header = locked.Checkpoint;
            if (header.Parent != tip || _tree.Tips.Checkpoints.IsRuledOut(header.Hash))
            {
                continue;
            }

            foreach (NodeRecord record in salvaged)
            {
                if (record is NodeRecord.Executed { Proposal: var chunk } && chunk.Header.Slot == header.Slot)
                {
                    _engine.Begin(chunk, ChunkOrigin.Agreed, now);
                }
                else if (record is NodeRecord.CheckpointProposed { Proposal: var sent } && sent.Header == header)
                {
                    Validated<CheckpointProposal> accepted = new(sent, new Validity.Accepted(default));
                    _ = _inputs.HandleCheckpoint(accepted, now);
                }
            }

            (tip, last) = (header.Hash, header.FirstBlock + header.Chunks - 1);
        }

        return last;
    }
}
