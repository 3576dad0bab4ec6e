using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Work;
using Cloud.Protocol.Committees;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Following;

/// <summary>Rebuilds the L2 chain from genesis with nothing but L1 and blobs, and has all of it executed. Not safe for several threads.</summary>
/// <remarks>
/// Attestations are verified before the data is used; nothing that somebody posts stops it: a checkpoint that is not good is named and left out, with all that stand on it, until the contract
/// removes them. After a restart what is settled is not executed again. With a <see cref="StoredWatcher"/> its data
/// is not read again either.
/// </remarks>
public sealed class Follower
{
    private readonly Func<L1BlockRef?, IWatchSteps> _openWatcher;
    private readonly CheckpointReader _reader;
    private readonly FollowerState _state;
    private readonly IBlockRules _rules;
    private readonly ChunkVerifier _verifier;
    private readonly FollowerOptions _options;
    private readonly TimeProvider _time;
    private readonly List<FollowedCheckpoint> _chain;
    private readonly List<(PostedCheckpoint Posted, PostedCheckpoint Parent, RollupState State)> _queue = [];

    // An unreadable checkpoint and those above it, which a mend puts back into the queue.
    private readonly List<(PostedCheckpoint Posted, PostedCheckpoint Parent, RollupState State)> _passed = [];

    // Proofs whose L1 block is not firm yet.
    private readonly List<(ulong Block, ulong To)> _proofs = [];

    private IWatchSteps _watcher;

    // The checkpoint on disk, until its event has passed: the events before it in its L1 block are applied already.
    private PostedCheckpoint? _resumesAfter;
    private ulong _chunks;
    private ulong _transactions;
    private ulong _provenForGood;
    private ulong _origin;
    private L1BlockRef? _final;
    private (ulong Block, ulong Number) _finalTold;

    // While it waits for the replica: that one's block, and the timestamp from which it has stood there.
    private (ulong Block, long Since)? _lagging;

    /// <summary>Makes a follower. The world state must hold at least the genesis state.</summary>
    /// <param name="watcher">L1; used by nobody else.</param>
    /// <param name="reader">Reads checkpoints.</param>
    /// <param name="world">The state; used by nobody else.</param>
    /// <param name="rules">What blocks must look like.</param>
    /// <param name="verifier">Executes.</param>
    /// <param name="options">The rollup.</param>
    /// <param name="time">The clock.</param>
    public Follower(
        RollupWatcher watcher, CheckpointReader reader, WorldState world, IBlockRules rules, ChunkVerifier verifier, FollowerOptions options, TimeProvider time)
        : this(_ => watcher, new FollowerDisk(world, options, null), reader, rules, verifier, options, time)
    {
    }

    /// <summary>Makes a follower that resumes at the checkpoint whose state is on disk.</summary>
    /// <param name="watcher">L1. It stores where this follower is, and serves other readers too.</param>
    /// <param name="reader">Reads checkpoints.</param>
    /// <param name="world">The state; used by nobody else.</param>
    /// <param name="rules">What blocks must look like.</param>
    /// <param name="verifier">Executes.</param>
    /// <param name="options">The rollup.</param>
    /// <param name="time">The clock.</param>
    public Follower(
        StoredWatcher watcher,
        CheckpointReader reader,
        WorldState world,
        IBlockRules rules,
        ChunkVerifier verifier,
        FollowerOptions options,
        TimeProvider time)
        : this(watcher, new FollowerDisk(world, options, new(watcher)), reader, rules, verifier, options, time)
    {
    }

    /// <summary>Makes a follower that resumes at a bookmark in the watcher.</summary>
    internal Follower(
        StoredWatcher watcher,
        FollowerState state,
        CheckpointReader reader,
        IBlockRules rules,
        ChunkVerifier verifier,
        FollowerOptions options,
        TimeProvider time)
        : this(after => new WatchReader(watcher, after), state, reader, rules, verifier, options, time)
    {
    }

    private Follower(
        Func<L1BlockRef?, IWatchSteps> openWatcher,
        FollowerState state,
        CheckpointReader reader,
        IBlockRules rules,
        ChunkVerifier verifier,
        FollowerOptions options,
        TimeProvider time)
    {
        (_openWatcher, _state, _chain, _reader) = (openWatcher, state, state.Chain, reader);
        (_rules, _verifier, _options, _time) = (rules, verifier, options, time);
        Resume();
    }

    /// <summary>Raised for each chunk that was executed, in order. Its checkpoint can still be rolled back.</summary>
    public event Action<VerifiedChunk>? Executed;

    /// <summary>The followed checkpoints from the last proven one on, or from the last one on disk where that is older; genesis at first.</summary>
    public IReadOnlyList<FollowedCheckpoint> Chain => _chain;

    /// <summary>The last checkpoint that was followed.</summary>
    public FollowedCheckpoint Tip => _chain[^1];

    /// <summary>The checkpoint after the tip, while it cannot be followed; null otherwise.</summary>
    public FollowerHalt? Halt { get; private set; }

    /// <summary>Number of the checkpoint whose snapshot the state began with; 0 without one.</summary>
    internal ulong Origin => _origin;

    /// <summary>False below the state on disk, where checkpoints are only compared with it and not executed.</summary>
    internal bool IsTipExecuted => _state.IsTipExecuted;

    /// <summary>L1 as it was seen last; null while history is read.</summary>
    public WatcherView? View => IsRevoked ? null : _watcher.View;

    /// <summary>It can go back to this checkpoint and to later ones, although they are proven.</summary>
    internal ulong KeepsFrom { get; set; } = ulong.MaxValue;

    /// <summary>Whether L1 has revoked its oldest state. It then follows and judges nothing more.</summary>
    internal bool IsRevoked { get; private set; }

    /// <summary>Whether the state on disk is not of L1's chain and cannot go back to it.</summary>
    /// <remarks>A halt that only waits keeps its checkpoint queued, and a later event can end one in history.</remarks>
    internal bool NeedsNewState => IsRevoked || (!IsTipExecuted && (Halt?.Cause == HaltCause.Obstructed
        || (Halt?.Cause == HaltCause.LocalFault && _queue.Count == 0 && View is not null)));

    /// <summary>How far it is.</summary>
    public FollowerProgress Progress => new(
        _watcher.Position?.Number ?? 0, _watcher.Behind, Tip.Posted.Number, _queue.Count, Tip.LastBlock.Number, Tip.LastBlock.StateRoot, _chunks, _transactions);

    /// <summary>Whether to read no further in L1's history for now, which would queue each checkpoint of it.</summary>
    /// <remarks>
    /// No later event removes a proven checkpoint. A node's own follower reads on: its keeper needs the newest view.
    /// </remarks>
    private bool HasBacklog => _state.Bookmarks is null && View is null && _queue.Count > _options.MaxPerStep
        && _queue[_options.MaxPerStep - 1].Posted.Number <= _queue[^1].State.Proven.Number;

    /// <summary>Makes a follower of a watcher's final blocks, beside the one whose place the watcher stores.</summary>
    /// <param name="watcher">Has the events since the deployment, or is reading them.</param>
    /// <param name="reader">Reads checkpoints.</param>
    /// <param name="world">The state; used by nobody else.</param>
    /// <param name="rules">What blocks must look like.</param>
    /// <param name="verifier">Executes.</param>
    /// <param name="options">The rollup.</param>
    /// <param name="time">The clock.</param>
    /// <returns>The follower, which has read nothing yet.</returns>
    public static Follower OfHistory(
        StoredWatcher watcher,
        CheckpointReader reader,
        WorldState world,
        IBlockRules rules,
        ChunkVerifier verifier,
        FollowerOptions options,
        TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        FollowerDisk disk = new(world, options, null);
        return new Follower(_ => new HistoryReader(watcher), disk, reader, rules, verifier, options, time);
    }

    /// <summary>Reads what is new on L1 and follows some checkpoints.</summary>
    /// <param name="cancellationToken">Ends it between two transactions; nothing is half-done.</param>
    /// <returns>What was found out, in order; none where there is nothing new.</returns>
    public async Task<ImmutableArray<FollowerEvent>> StepAsync(CancellationToken cancellationToken = default)
    {
        List<FollowerEvent> events = [];
        _state.BeginStep();
        if (!IsRevoked && !HasBacklog
            && await _watcher.PollAsync(cancellationToken).OrNullAsync().ConfigureAwait(false) is { } steps)
        {
            foreach (WatchStep step in steps)
            {
                Take(step, events);
            }
        }

        if (IsRevoked && _state.TryForgetBookmark())
        {
            Resume();
            return [new FollowerEvent.RolledBack(Tip.Posted.Number)];
        }

        if (IsRevoked)
        {
            const string Revoked = "L1 has revoked the proof of the state on disk";
            return [new FollowerEvent.Diverged(Tip.Posted.Number, 0, Revoked) { Cause = HaltCause.LocalFault }];
        }

        if (!IsTipExecuted)
        {
            await BackgroundWork.RunAsync(() => Rewind(cancellationToken), cancellationToken).ConfigureAwait(false);
        }

        if (_watcher.Problem is { } problem)
        {
            events.Add(new FollowerEvent.Waiting(problem.Message));
        }

        for (int i = 0; i < _options.MaxPerStep && _queue.Count > 0; i++)
        {
            (PostedCheckpoint posted, PostedCheckpoint parent, RollupState state) = _queue[0];
            bool isNext = Tip.Posted.Number + 1 == posted.Number;
            if (isNext && WaitsForReplica(posted, events))
            {
                break;
            }

            FollowerEvent found = !isNext
                ? await SkipAsync(posted, parent, state, cancellationToken).ConfigureAwait(false)

                // Before its blobs are read: unknown rules may have another format, which is no fault of theirs.
                : await _rules.FindObstacleAsync(posted.Record.Slot, cancellationToken).ConfigureAwait(false) is { } why
                ? new FollowerEvent.Waiting(why) { Cause = HaltCause.LocalFault }
                : await _reader.ReadAsync(posted, parent, state, cancellationToken).ConfigureAwait(false) switch
                {
                    CheckpointReading.Readable readable => await BackgroundWork.RunAsync(() => Execute(posted, readable, state, cancellationToken), cancellationToken).ConfigureAwait(false),
                    CheckpointReading.Invalid invalid => new FollowerEvent.Invalid(posted.Number, invalid.Fault, invalid.Accusation),
                    CheckpointReading.Unreadable unreadable => new FollowerEvent.Unreadable(posted.Number, unreadable.Reason),
                    CheckpointReading.Unavailable unavailable => new FollowerEvent.Waiting(unavailable.Message),
                    var other => throw new InvalidOperationException($"Unknown reading {other}."),
                };
            events.Add(found);
            Halt = isNext ? FollowerHalt.Of(posted, found) : Halt;
            if (found is FollowerEvent.Waiting)
            {
                break;
            }

            if (Halt is { IsUnreadable: true })
            {
                _passed.Add(_queue[0]);
            }

            _queue.RemoveAt(0);
            if (found is FollowerEvent.Followed followed)
            {
                _state.Add(followed.Checkpoint);
            }
        }

        if (_final is { } final)
        {
            TellFinal(final, events);
        }

        Settle(L1Depth.FirmBlock(_final?.Number ?? 0, Progress.L1Block));
        return [.. events];
    }

    /// <summary>The state after a followed checkpoint; null if it is not at hand.</summary>
    internal StateLayer? StateAfter(FollowedCheckpoint checkpoint) =>
        checkpoint.State ?? _state.FindState(checkpoint.LastBlock.Number, checkpoint.BlockHash);

    /// <summary>Finds a followed checkpoint of any age; null below the snapshot that the state began with.</summary>
    internal PostedCheckpoint? FindFollowed(ulong number) =>
        number > Tip.Posted.Number ? null
        : number >= _chain[0].Posted.Number ? _chain[(int)(number - _chain[0].Posted.Number)].Posted
        : number < _origin ? null
        : number == 0 ? _watcher.Genesis
        : _state.Bookmarks?.FindCheckpoint(number);

    /// <summary>A checkpoint itself, or the last one of its batch; null if the stored events lack that.</summary>
    internal PostedCheckpoint? FindEntryOf(PostedCheckpoint? posted) =>
        posted is { Record.IsInsideBatch: true } ? FindEntryOf(_state.Bookmarks?.FindCheckpoint(posted.Number + 1)) : posted;

    /// <summary>Whether a new state could begin. L1 and a store that began late lack the oldest blobs.</summary>
    internal async Task<bool> HasOldestBlobsAsync(CancellationToken token) => Tip.Posted.Number == 0
        || (FindFollowed(1) is { } first
            && await _reader.ReadProvenAsync(first, token).ConfigureAwait(false) is not CheckpointReading.Unavailable);

    /// <summary>The committee and the attestations of a checkpoint in <see cref="Chain"/>.</summary>
    /// <remarks>A restart forgets attestations, and a proof window can have more epochs than L1's state.</remarks>
    /// <exception cref="IOException">One of them cannot be had at present.</exception>
    internal async Task<(Committee Committee, BlobAttestations Attestations)> ReadCertificateAsync(
        ulong number, ulong epoch, CancellationToken cancellationToken)
    {
        FollowedCheckpoint followed = _chain[(int)(number - _chain[0].Posted.Number)];
        Committee committee = View?.State.Committees.GetValueOrDefault(epoch)
            ?? _state.Bookmarks?.FindStateOf(followed.Posted)?.Committees.GetValueOrDefault(epoch)
            ?? throw new IOException($"The committee of epoch {epoch} is not known.");
        return (committee, followed.Attestations
            ?? await _reader.ReadProvenAsync(followed.Posted, cancellationToken).ConfigureAwait(false) switch
            {
                CheckpointReading.Readable { Attestations: { } attestations } => attestations,
                CheckpointReading.Unavailable unavailable => throw new IOException(unavailable.Message),
                _ => throw new IOException($"The blobs of checkpoint {number} cannot be read again."),
            });
    }

    private bool Rewind(CancellationToken cancellationToken)
    {
        _state.Rewind(cancellationToken);
        return true;
    }

    /// <summary>A replica that catches up is no halt, but one that stands leaves later proofs unchecked.</summary>
    private bool WaitsForReplica(PostedCheckpoint next, List<FollowerEvent> events)
    {
        if (_state.LagsAt is not { } block)
        {
            _lagging = null;
            return false;
        }

        if (_lagging?.Block != block)
        {
            (_lagging, Halt) = ((block, _time.GetTimestamp()), null);
        }

        if (_time.GetElapsedTime(_lagging!.Value.Since) >= CheckpointWait.Timeout)
        {
            events.Add(_state.LacksParentOf(next.Number));
            Halt = FollowerHalt.Of(next, events[^1]);
        }

        return true;
    }

    /// <summary>Judges a checkpoint that stands on one which is not followed.</summary>
    /// <remarks>
    /// Wrong blobs can be replaced only at the tip, so bad attestations above them need an accusation of their own.
    /// The accusation of bad attestations removes all checkpoints above them.
    /// </remarks>
    private async Task<FollowerEvent> SkipAsync(
        PostedCheckpoint posted, PostedCheckpoint parent, RollupState state, CancellationToken cancellationToken)
    {
        CheckpointReading? reading = Halt is { IsUnreadable: true }
            ? await _reader.ReadHeaderAsync(posted, parent, state, cancellationToken).ConfigureAwait(false)
            : null;
        return reading switch
        {
            CheckpointReading.Invalid bad => new FollowerEvent.Invalid(posted.Number, bad.Fault, bad.Accusation),
            CheckpointReading.Unavailable unavailable => new FollowerEvent.Waiting(unavailable.Message),
            _ => new FollowerEvent.Skipped(posted.Number),
        };
    }

    private void Take(WatchStep step, List<FollowerEvent> events)
    {
        // A false chain's final block must not make the blocks that replace it final.
        if (step is WatchStep.Reorged { Ancestor.Number: var ancestor } && _final?.Number > ancestor)
        {
            _final = null;
        }

        switch (step)
        {
            case WatchStep.Reorged { State.Pending.Number: 0 } reorged when reorged.Ancestor.Hash.IsZero:
                StartOver();
                events.Add(new FollowerEvent.RolledBack(0));
                break;
            case WatchStep.Reorged reorged:
                // What was followed by a mend that is gone is read again.
                ulong? unmended = _chain.Find(one => one.MendedIn > reorged.Ancestor.Number)?.Posted.Number;
                Remove(posted => posted.Block.Number > reorged.Ancestor.Number || posted.Number >= unmended, events);
                _proofs.RemoveAll(proof => proof.Block > reorged.Ancestor.Number);
                Restore(reorged.State);
                break;
            case WatchStep.Finalized finalized:
                _final = finalized.Block;
                break;
            case WatchStep.Added added:
                Take(added.Block, events);
                break;
            default:
                break;
        }
    }

    private void Take(WatchedBlock block, List<FollowerEvent> events)
    {
        BlockPostings postings = new(block);
        foreach ((RollupEvent read, L1Log log) in block.Events)
        {
            (PostedCheckpoint Posted, PostedCheckpoint Parent) added =
                read is RollupEvent.CheckpointProposed proposed ? postings.Add(proposed, log) : default;
            if (_resumesAfter is { } stored)
            {
                bool isStored = read == new RollupEvent.CheckpointProposed(stored.Number, stored.Record);
                _resumesAfter = isStored ? null : stored;
                continue;
            }

            switch (read)
            {
                case RollupEvent.CheckpointProposed:
                    _queue.Add((added.Posted, added.Parent, block.After));
                    break;
                case RollupEvent.CheckpointInvalidated invalidated:
                    Remove(other => other.Number >= invalidated.Number, events);
                    break;
                case RollupEvent.ChainPruned pruned:
                    Remove(other => other.Number > pruned.ProvenNumber, events);
                    _proofs.RemoveAll(proof => proof.To > pruned.ProvenNumber);
                    _provenForGood = Math.Min(_provenForGood, pruned.ProvenNumber);
                    IsRevoked |= Tip.Posted.Number > pruned.ProvenNumber;
                    break;
                case RollupEvent.CheckpointMended mend when Halt?.Checkpoint.Number == mend.Number:
                    _queue.InsertRange(0, _passed);
                    _passed.Clear();
                    break;
                case RollupEvent.EpochProven proven:
                    _proofs.Add((block.Header.Number, proven.To));
                    events.Add(new FollowerEvent.Proven(proven.To));
                    break;
                default:
                    break;
            }
        }
    }

    /// <summary>After a reorganisation the contract can have checkpoints again that were left out before.</summary>
    private void Restore(RollupState state)
    {
        ulong known = _queue.Count > 0 ? _queue[^1].Posted.Number : Tip.Posted.Number;
        _passed.RemoveAll(item => item.Posted.Number > known);
        for (ulong number = known + 1; number <= state.Pending.Number; number++)
        {
            if (state.At(number) is { } posted && state.At(number - 1) is { } parent)
            {
                _queue.Add((posted, parent, state));
            }
        }
    }

    private void Remove(Func<PostedCheckpoint, bool> isGone, List<FollowerEvent> events)
    {
        _queue.RemoveAll(item => isGone(item.Posted));
        _passed.RemoveAll(item => isGone(item.Posted));
        Halt = Halt is { } halt && isGone(halt.Checkpoint) ? null : Halt;
        int keep = _chain.Count;
        while (keep > 1 && isGone(_chain[keep - 1].Posted))
        {
            keep--;
        }

        if (keep < _chain.Count)
        {
            _chain.RemoveRange(keep, _chain.Count - keep);
            events.Add(new FollowerEvent.RolledBack(Tip.Posted.Number));
        }
    }

    private int LastPostedBy(ulong l1Block) =>
        _chain.FindLastIndex(followed => followed.Posted.Number == 0 || followed.Posted.Block.Number <= l1Block);

    private void TellFinal(L1BlockRef block, List<FollowerEvent> events)
    {
        if (LastPostedBy(block.Number) is >= 0 and var at && _finalTold != (block.Number, _chain[at].Posted.Number))
        {
            _finalTold = (block.Number, _chain[at].Posted.Number);
            events.Add(new FollowerEvent.Finalized(block, _finalTold.Number));
        }
    }

    /// <summary>Forgets what it would need only if a firm block of L1 were replaced.</summary>
    private void Settle(ulong l1Block)
    {
        int final = LastPostedBy(l1Block);
        if (final < 0)
        {
            return;
        }

        FollowedCheckpoint checkpoint = _chain[final];
        for (; _proofs.Count > 0 && _proofs[0].Block <= l1Block; _proofs.RemoveAt(0))
        {
            _provenForGood = _proofs[0].To;
        }

        // Provers need the checkpoints from the proven one on; below it and below the final one nothing is asked for again.
        int keep = _chain.FindLastIndex(final, one => one.Posted.Number <= Math.Min(_provenForGood, KeepsFrom));
        if (keep > 0)
        {
            _chain.RemoveRange(0, keep);
        }

        _state.Hashes.KeepFor(_chain[0].LastBlock.Number);
        int firm = _chain.FindLastIndex(final - Math.Max(keep, 0), followed => followed.Posted.Number <= _provenForGood
            || followed.LastBlock.Number + _options.MaxUnprovenBlocks <= checkpoint.LastBlock.Number);
        if (firm >= 0)
        {
            _state.Settle(firm);
        }
    }

    private FollowerEvent Execute(
        PostedCheckpoint posted, CheckpointReading.Readable read, RollupState state, CancellationToken token) =>
        new CheckpointExecution(_state, _rules, _verifier, _options, _time).Run(posted, read, state, Count, token);

    private void Count(VerifiedChunk chunk)
    {
        Executed?.Invoke(chunk);
        _chunks++;
        _transactions += (ulong)chunk.Transactions.Length;
    }

    [MemberNotNull(nameof(_watcher))]
    private void Resume()
    {
        FollowerBookmarks.Bookmark? bookmark = _state.FindBookmark();
        (_watcher, IsRevoked, _final) = (_openWatcher(bookmark?.After), false, null);
        StartOver();
        if (bookmark is not null)
        {
            _state.ResumeAt(bookmark.Chain, bookmark.Hashes);
            (_resumesAfter, _provenForGood) = (Tip.Posted, _chain[0].Posted.Number);
        }
    }

    private void StartOver()
    {
        _queue.Clear();
        _passed.Clear();
        _proofs.Clear();
        Halt = null;
        if (_state.Origin is { Checkpoint: var origin, Hashes: var hashes })
        {
            _state.StartAt(origin, hashes);
            (_resumesAfter, _provenForGood, _origin) = (origin.Posted, origin.Posted.Number, origin.Posted.Number);
            return;
        }

        (_resumesAfter, _provenForGood) = (null, 0);
        Hash256 hash = _options.Genesis.ComputeHash();
        _state.StartAt(new FollowedCheckpoint(_watcher.Genesis, null, _options.Genesis, hash, null), [hash]);
    }
}
