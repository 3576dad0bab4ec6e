using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>Follows the rollup contract by its events, block by block, through reorganisations. Nothing is taken from a node that contradicts itself. Not safe for several threads.</summary>
/// <remarks>
/// Blocks further down than the reorganisation depth are read in ranges, the others one by one. The events up to L1's
/// newest block are taken only if the contract agrees with them: see <see cref="ContractCheck"/>.
/// </remarks>
public sealed class RollupWatcher : IWatchSteps
{
    private const int MaxDoubts = 3;

    private readonly IL1Client _client;
    private readonly WatcherOptions _options;
    private readonly List<WatchedBlock> _blocks = [];
    private L1HeadTracker? _tracker;
    private RollupState _base;
    private L1BlockRef? _baseBlock;
    private L1BlockRef? _finalityAskedAt;
    private ulong _next;
    private int _doubts;
    private bool _isContradicted;
    private bool _isUncertain;
    private bool _isResuming;
    private bool _mustStartAgain;

    /// <summary>Makes a watcher that has read nothing yet.</summary>
    /// <param name="client">L1.</param>
    /// <param name="options">The rollup.</param>
    public RollupWatcher(IL1Client client, WatcherOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        _client = client;
        _options = options;
        _base = RollupState.Genesis(options.GenesisHash);
        Genesis = _base.Proven;
        _next = options.DeploymentBlock;
    }

    /// <summary>Makes a watcher that resumes at a stored place.</summary>
    internal RollupWatcher(
        IL1Client client, WatcherOptions options, WatchPlace place, RollupState atBase, List<WatchedBlock> blocks)
        : this(client, options)
    {
        (_baseBlock, _base, Finalized) = (place.Base, atBase, place.Finalized);
        _blocks.AddRange(blocks);
        Resume();
    }

    /// <summary>Checkpoint 0.</summary>
    public PostedCheckpoint Genesis { get; }

    /// <summary>The contract as of the last block that was read.</summary>
    public RollupState State => _blocks.Count > 0 ? _blocks[^1].After : _base;

    /// <summary>The last block that was read; null before the first.</summary>
    public L1Block? Head => _blocks.Count > 0 ? _blocks[^1].Header : null;

    /// <summary>The last block that was read, also where it is so old that nothing but its hash is kept.</summary>
    public L1BlockRef? Position => Head is { } head ? new L1BlockRef(head.Number, head.Hash) : _baseBlock;

    /// <summary>The newest final block that was seen; null before the first.</summary>
    public L1BlockRef? Finalized { get; private set; }

    /// <summary>How far L1 is ahead of what was read, in blocks, when it was last looked at.</summary>
    public ulong Behind { get; private set; }

    /// <summary>What the last look met that kept it from reading all; null where it read what there was.</summary>
    public L1Failure? Problem { get; private set; }

    /// <summary>One picture of L1; null until the newest block was read, and what history gave was compared with the contract.</summary>
    public WatcherView? View =>
        _blocks.Count == 0 || _isUncertain ? null : WatcherView.Of([.. _blocks], Finalized?.Number ?? 0);

    /// <summary>How far it has read; null before the first block.</summary>
    internal WatchPlace? Place =>
        _baseBlock is { } deepest ? new WatchPlace(Position!.Value, deepest, Finalized) : null;

    /// <summary>Where it began to read, if that is after the deployment; null else, and after a restart.</summary>
    internal LogPoint? Origin { get; private set; }

    /// <summary>Where its owner stores the messages of each poll; null for nowhere.</summary>
    internal IInboxShelf? Shelf { get; init; }

    /// <summary>Removes the proofs above a checkpoint from the owner's log, which saves reading L1 again.</summary>
    internal Func<Revocations, ulong, bool> TryRevokeStored { get; init; } = static (_, _) => false;

    /// <summary>Whether that has happened. The owner drops this watcher with its steps, and resumes anew.</summary>
    internal bool IsOutdated { get; private set; }

    /// <summary>Reads what is new. While history is read each call takes one range of blocks.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The steps since the last call, in order; none where nothing is new.</returns>
    /// <exception cref="L1Exception">There is no step. After a step, only <see cref="Problem"/> has a failure.</exception>
    public async Task<ImmutableArray<WatchStep>> PollAsync(CancellationToken cancellationToken = default)
    {
        List<WatchStep> steps = [];
        L1Failure? failure = await ReadAsync(steps, cancellationToken).FailureAsync().ConfigureAwait(false);
        Doubt(failure);
        if (_mustStartAgain)
        {
            failure = await StartAgainAsync(steps, cancellationToken).ConfigureAwait(false) ?? failure;
        }

        Problem = failure;
        return failure is not null && steps.Count == 0 ? throw new L1Exception(failure) : [.. steps];
    }

    /// <summary>Why L1 cannot be read from the first needed block on; null if it can.</summary>
    internal static async Task<L1Failure?> ProbeHistoryAsync(
        IL1Client client, WatcherOptions options, CancellationToken cancellationToken)
    {
        try
        {
            return await client.GetKeptBlockAsync(options.StartBlock, cancellationToken).ConfigureAwait(false) is null
            ? new L1Failure.Unavailable(
                $"L1 lacks block {options.StartBlock}. Add an endpoint with full history to --l1.")
                : null;
        }
        catch (L1Exception exception)
        {
            return exception.Failure;
        }
    }

    private async Task ReadAsync(List<WatchStep> steps, CancellationToken cancellationToken)
    {
        if (_tracker is null)
        {
            await ReadHistoryAsync(steps, cancellationToken).ConfigureAwait(false);
        }

        if (_tracker is not null)
        {
            await FollowAsync(_tracker, steps, cancellationToken).ConfigureAwait(false);
        }
    }

    private L1Exception Lie(string what) => new(new L1Failure.Lie(_client.Endpoint, what));

    /// <summary>Who contradicts himself is not asked for a while. Where an answer contradicts what was read before, either may be the lie: when it stays, everything is read again, from somebody else.</summary>
    private void Doubt(L1Failure? failure)
    {
        bool contradicted = _isContradicted;
        _isContradicted = false;
        if (failure is null)
        {
            _doubts = 0;
        }
        else if (contradicted && ++_doubts >= MaxDoubts)
        {
            _doubts = 0;
            _client.Distrust();
            _mustStartAgain = true;
        }
        else if (failure is L1Failure.Lie && !contradicted)
        {
            _client.Distrust();
        }
    }

    private async Task ReadHistoryAsync(List<WatchStep> steps, CancellationToken cancellationToken)
    {
        L1Block head = await _client.GetBlockAsync(BlockTag.Latest, cancellationToken).ConfigureAwait(false)
            ?? throw Lie("it has no newest block");
        if (_baseBlock is null && _options.StartBlock > _options.DeploymentBlock)
        {
            (L1BlockRef Block, RollupState State) origin =
                await new OriginSearch(_client, _options).FindAsync(head, cancellationToken).ConfigureAwait(false);
            await CheckCommitteesAsync(BlockTag.Latest, origin.Block, [], origin.State.Committees.Values, cancellationToken).ConfigureAwait(false);
            (_baseBlock, _base, _next, _isUncertain) = (origin.Block, origin.State, _options.StartBlock, true);
            Origin = new LogPoint(_next, _base, 0);
        }

        // What no reorganisation reaches is read in ranges; the rest has a parent hash and a state for each block.
        ulong depth = (ulong)_options.ReorgDepth;
        ulong firm = head.Number > depth ? head.Number - depth : 0;
        Behind = head.Number > _next ? head.Number - _next : 0;

        // With room to spare: L1 may grow by a block between two calls for ever.
        if (_next > firm || firm == 0 || Behind < depth + (depth / 4))
        {
            await StartTrackingAsync(_next, cancellationToken).ConfigureAwait(false);
            return;
        }

        LogFilter range = new(_options.Rollup, _next, Math.Min(firm, _next + _options.LogRange - 1));
        L1Logs read = await _client.GetFirstLogsAsync(range, cancellationToken).ConfigureAwait(false);
        ImmutableArray<L1Log> logs = await LeaveOutRevokedAsync(read.Logs, cancellationToken).ConfigureAwait(false);
        ulong to = read.To;
        L1Block end = await _client.GetBlockAsync(BlockTag.Of(to), cancellationToken).ConfigureAwait(false)
            ?? throw Lie($"block {to} is missing below its head {head.Number}");

        _isUncertain = true;
        RollupState state = _base;
        List<WatchedBlock> added = [];
        foreach (IGrouping<ulong, L1Log> inBlock in logs.GroupBy(log => log.BlockNumber))
        {
            L1Block header =
                await _client.GetBlockAsync(BlockTag.Of(inBlock.Key), cancellationToken).ConfigureAwait(false)
                ?? throw Lie($"block {inBlock.Key} has events and is missing");
            if (inBlock.FirstOrDefault(log => log.Address != _options.Rollup) is { } foreign)
            {
                throw Lie($"an event of {foreign.Address} was given for {_options.Rollup}");
            }

            (WatchedBlock watched, string? fault) =
                WatchedBlock.Of(header, [.. inBlock], state, _options.EpochSlots, Shelf);
            if (fault is not null)
            {
                _isContradicted = true;
                throw Lie($"in block {header.Number} {fault}");
            }

            state = watched.After;
            added.Add(watched);
        }

        // A range can take so long that L1 has dropped the state of the head that was read before it.
        L1BlockRef reached = new(end.Number, end.Hash);
        await CheckCommitteesAsync(BlockTag.Latest, reached, added, [], cancellationToken).ConfigureAwait(false);
        steps.AddRange(added.Select(static block => new WatchStep.Added(block)));
        _base = state;
        _baseBlock = reached;
        _next = to + 1;
        Behind = head.Number - to;
    }

    /// <summary>Fails if a proof that was taken before is revoked too, because the state rests on that one.</summary>
    private async Task<ImmutableArray<L1Log>> LeaveOutRevokedAsync(
        ImmutableArray<L1Log> logs, CancellationToken token)
    {
        Revocations revoked =
            await Revocations.ReadForAsync(logs, _client, _options.Rollup, token).ConfigureAwait(false);
        if (revoked.FindKeptBelow(State.Proven.Number, Position?.Number ?? 0) is not { } kept)
        {
            return revoked.RemoveFrom(logs);
        }

        // Only reading all of L1 again brings removed proofs back.
        await revoked.ConfirmAsync(kept, _client, _options.Rollup, token).ConfigureAwait(false);
        IsOutdated = TryRevokeStored(revoked, kept);
        _mustStartAgain = !IsOutdated;
        throw new L1Exception(
            new L1Failure.Unavailable($"L1 has revoked the proofs above checkpoint {kept}; going back."));
    }

    private async Task StartTrackingAsync(ulong at, CancellationToken cancellationToken)
    {
        // The block below the first one that is tracked, where there is one.
        ulong number = at == 0 ? 0 : at - 1;
        L1Block block = await _client.GetBlockAsync(BlockTag.Of(number), cancellationToken).ConfigureAwait(false)
            ?? throw Lie($"block {number} is missing");
        if (_baseBlock is { } known && known.Number == number && known.Hash != block.Hash)
        {
            // History moved while it was read: from the start, which is rare and safe.
            _mustStartAgain = true;
            throw Lie($"block {number} has another hash than before");
        }

        _baseBlock = new L1BlockRef(block.Number, block.Hash);
        _tracker = new L1HeadTracker(_client, block, _options.ReorgDepth);
    }

    private Task<string?> CompareAsync(
        RollupState state, ulong height, IReadOnlyList<WatchedBlock> added, bool doubtsAll, CancellationToken token) =>
        new ContractCheck(_client, _options.Rollup, BlockTag.Of(height), token)
            .FindDifferenceAsync(state, added, doubtsAll ? _blocks : null);

    /// <summary>A false committee would make good attestations look bad, and a missing one stop every reader.</summary>
    /// <remarks>A committee never changes, so the contract may be asked at any block from the last one on.</remarks>
    private async Task CheckCommitteesAsync(
        BlockTag at,
        L1BlockRef last,
        IReadOnlyList<WatchedBlock> added,
        IEnumerable<Committee> found,
        CancellationToken token)
    {
        ContractCheck check = new(_client, _options.Rollup, at, token);
        if (await check.FindOtherCommitteeAsync(added, found).ConfigureAwait(false) is not { } difference)
        {
            return;
        }

        await RecheckAsync(last, token).ConfigureAwait(false);

        // The event of a missing one belongs to a block that was taken before.
        _isContradicted = true;
        throw Lie($"its events give {difference}");
    }

    /// <summary>Finds out what is to blame for new events that cannot be true, and were not taken.</summary>
    /// <remarks>
    /// A node's index may lag behind its blocks for a moment, so the events are first read again. Everything is read
    /// again only if the contract does not confirm what was taken before them.
    /// </remarks>
    private async Task<L1Failure> BlameAsync(L1Block head, string what, CancellationToken token)
    {
        string endpoint = _client.Endpoint;
        await RecheckAsync(new L1BlockRef(head.Number, head.Hash), token).ConfigureAwait(false);
        bool isLasting = ++_doubts >= MaxDoubts;
        if (isLasting || _isUncertain)
        {
            try
            {
                _mustStartAgain = await CompareAsync(State, Position!.Value.Number, [], doubtsAll: true, token)
                    .ConfigureAwait(false) is not null;
            }
            catch (L1Exception exception)
            {
                _mustStartAgain = isLasting && !exception.Failure.IsTransient;
            }
        }

        if (!isLasting && !_mustStartAgain)
        {
            return new L1Failure.Unavailable($"L1 endpoint {endpoint} is asked again at the next poll: {what}.");
        }

        _doubts = 0;
        return new L1Failure.Lie(endpoint, what);
    }

    /// <summary>Fails if a block has left the chain, since a difference to its events then shows no lie.</summary>
    private async Task RecheckAsync(L1BlockRef block, CancellationToken token)
    {
        if ((await _client.GetBlockAsync(BlockTag.Of(block.Number), token).ConfigureAwait(false))?.Hash != block.Hash)
        {
            throw new L1Exception(LeftTheChain(block.Number));
        }
    }

    private static L1Failure.Unavailable LeftTheChain(ulong number) =>
        new($"Block {number} of L1 left the chain while it was read; retrying at the next poll.");

    private async Task FollowAsync(L1HeadTracker tracker, List<WatchStep> steps, CancellationToken cancellationToken)
    {
        // After an outage L1 is further ahead than the tracker remembers. It catches up in pieces that leave a quarter
        // of its memory for a reorganisation. Reading everything again would look like one back to the deployment.
        // The first piece after a restart is one block, which leaves all of it for a reorganisation across the stop.
        ulong highest = Position!.Value.Number + (_isResuming ? 1 : (ulong)Math.Max(1, _options.ReorgDepth * 3 / 4));
        L1HeadChange change = await tracker
            .PollAsync(Finalized?.Number ?? 0, highest, _options.Time.GetUtcNow(), cancellationToken)
            .ConfigureAwait(false);
        _isResuming = false;
        L1Block? head = tracker.Head;
        if (head is null || !change.IsComplete)
        {
            // Deeper than anything that L1 should do: everything is read again, and followers are told to start again.
            _mustStartAgain = true;
            return;
        }

        int keep = _blocks.Count;
        while (keep > 0 && tracker.At(_blocks[keep - 1].Header.Number)?.Hash != _blocks[keep - 1].Header.Hash)
        {
            keep--;
        }

        if (keep < _blocks.Count)
        {
            _blocks.RemoveRange(keep, _blocks.Count - keep);
            steps.Add(new WatchStep.Reorged(Position!.Value, State));

            // Only an endpoint's word has made it final, and the blocks that replace it are not.
            Finalized = Finalized?.Number > Position.Value.Number ? null : Finalized;
        }

        try
        {
            await AddAsync(tracker, head, steps, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Behind = tracker.NewestNumber - Math.Min(tracker.NewestNumber, Position?.Number ?? 0);
            if (tracker.NewestNumber > head.Number)
            {
                // Nothing is decided by an old block.
                _isUncertain = true;
            }

            if (!_mustStartAgain)
            {
                Trim();
            }
        }

        if (!_mustStartAgain)
        {
            await FinalizeAsync(tracker, steps, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task AddAsync(L1HeadTracker tracker, L1Block head, List<WatchStep> steps, CancellationToken cancellationToken)
    {
        // All of them or none: what is decided by a picture of L1 is decided at its head.
        List<WatchedBlock> added = [];
        for (ulong number = Position!.Value.Number + 1; number <= head.Number; number++)
        {
            L1Block header = tracker.At(number) ?? throw new InvalidOperationException($"The tracker has run ahead of block {number}.");
            ImmutableArray<L1Log> own = await _client.GetLogsAsync(header, _options.Rollup, cancellationToken)
                .ConfigureAwait(false) ?? throw new L1Exception(LeftTheChain(number));
            own = await LeaveOutRevokedAsync(own, cancellationToken).ConfigureAwait(false);
            (WatchedBlock watched, string? fault) =
                WatchedBlock.Of(header, own, added.LastOrDefault()?.After ?? State, _options.EpochSlots, Shelf);
            if (fault is not null)
            {
                throw new L1Exception(await BlameAsync(head, $"in block {number} {fault}", cancellationToken)
                    .ConfigureAwait(false));
            }

            added.Add(watched);
        }

        // Few nodes have old states, so older blocks are compared when the newest one is reached.
        bool mayHaveEvents = added.Exists(block => block.Header.LogsBloom.MayContain(_options.Rollup.ToArray()));
        bool isCompared =
            head.Number == tracker.NewestNumber && (mayHaveEvents || _isUncertain) && _blocks.Count + added.Count > 0;
        if (isCompared)
        {
            RollupState after = added.LastOrDefault()?.After ?? State;
            if (await CompareAsync(after, head.Number, added, _isUncertain, cancellationToken)
                .ConfigureAwait(false) is { } difference)
            {
                string what = $"up to block {head.Number} its events give {difference}";
                throw new L1Exception(await BlameAsync(head, what, cancellationToken).ConfigureAwait(false));
            }
        }

        // By number: a server that lags behind the others then fails, and does not deny a new committee.
        BlockTag newest = BlockTag.Of(tracker.NewestNumber);
        await CheckCommitteesAsync(newest, new L1BlockRef(head.Number, head.Hash), added, [], cancellationToken)
            .ConfigureAwait(false);
        _isUncertain &= !isCompared;
        _blocks.AddRange(added);
        steps.AddRange(added.Select(block => new WatchStep.Added(block)));
    }

    private async Task FinalizeAsync(L1HeadTracker tracker, List<WatchStep> steps, CancellationToken cancellationToken)
    {
        // Blocks become final with a new head, and providers are paid by the request.
        if (_finalityAskedAt == Position)
        {
            return;
        }

        L1Block? block = await _client.GetBlockAsync(BlockTag.Finalized, cancellationToken).ConfigureAwait(false);
        _finalityAskedAt = Position;

        // A node that was started lately has none; one above what was read is told next time.
        if (block is null || block.Number <= (Finalized?.Number ?? 0) || block.Number > Position!.Value.Number || (tracker.At(block.Number) is { } known && known.Hash != block.Hash))
        {
            return;
        }

        Finalized = new L1BlockRef(block.Number, block.Hash);
        steps.Add(new WatchStep.Finalized(Finalized.Value));
    }

    private void Trim()
    {
        int extra = _blocks.Count - _options.ReorgDepth;
        if (extra > 0)
        {
            _base = _blocks[extra - 1].After;
            _baseBlock = new L1BlockRef(_blocks[extra - 1].Header.Number, _blocks[extra - 1].Header.Hash);
            _blocks.RemoveRange(0, extra);
        }
    }

    /// <summary>Forgets everything, unless L1 cannot give it again: what was read may be the only copy.</summary>
    private async Task<L1Failure?> StartAgainAsync(List<WatchStep> steps, CancellationToken cancellationToken)
    {
        _mustStartAgain = false;
        if (await ProbeHistoryAsync(_client, _options, cancellationToken).ConfigureAwait(false) is { } failure)
        {
            Resume();
            return new L1Failure.Unavailable(
                $"L1 contradicts the blocks that were read before, and they cannot be read again. {failure.Message}");
        }

        Restart();
        steps.Add(new WatchStep.Reorged(new L1BlockRef(_options.DeploymentBlock, default), _base));
        return null;
    }

    /// <summary>Follows L1 from the known blocks. There is no view until the contract has confirmed them.</summary>
    private void Resume()
    {
        (_isUncertain, _isResuming) = (true, true);
        _next = _baseBlock?.Number + 1 ?? _options.DeploymentBlock;
        _tracker = _blocks.Count == 0 ? null
            : new L1HeadTracker(_client, _blocks.Select(static block => block.Header), _options.ReorgDepth);
    }

    private void Restart()
    {
        _blocks.Clear();
        _tracker = null;
        _base = RollupState.Genesis(_options.GenesisHash);
        _baseBlock = null;
        Origin = null;
        Finalized = null;
        _finalityAskedAt = null;
        _next = _options.DeploymentBlock;
    }
}
