using System.Collections.Immutable;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>Finds the contract's state before a block from the newest events below it. For one search.</summary>
/// <remarks>
/// It goes back to the checkpoint that was proven then, to its committee, and to the first message that it had not
/// consumed. Older committees and messages, punishments, and calls before the last checkpoint are left out. The
/// watcher compares the result with the contract, as it does with all that it reads in ranges.
/// </remarks>
/// <param name="client">L1. It needs no old state, and no block below those events.</param>
/// <param name="options">The rollup, and the block.</param>
internal sealed class OriginSearch(IL1Client client, WatcherOptions options)
{
    // L1 blocks of one query for logs: few, so that little is asked for below the last event that is needed.
    private const ulong Range = 256;

    // The last one that was posted under each number.
    private readonly Dictionary<ulong, (RollupEvent.CheckpointProposed Event, L1Log Log)> _checkpoints = [];

    // Committees, messages and calls, newest first.
    private readonly List<(RollupEvent Event, L1Log Log)> _others = [];
    private ulong? _pending;
    private ulong? _proven;
    private ulong? _oldestEpoch;
    private ulong _messagesBelow;
    private ulong _epochSlots;
    private bool _isReserved;

    private ulong Last => options.StartBlock - 1;

    private CheckpointRecord? Proven =>
        _proven is { } number && _checkpoints.TryGetValue(number, out var found) ? found.Event.Record : null;

    private bool HasAll =>
        Proven is { } proven && _oldestEpoch <= proven.Slot / _epochSlots && _messagesBelow <= proven.DepositCount;

    /// <summary>Finds the block below <see cref="WatcherOptions.StartBlock"/>, and the state after it.</summary>
    /// <param name="head">L1's newest block.</param>
    /// <param name="token">Ends the wait.</param>
    internal async Task<(L1BlockRef Block, RollupState State)> FindAsync(
        L1Block head, CancellationToken token)
    {
        L1Block last = await ReadBlockAsync(Last, token).ConfigureAwait(false);
        ulong epochSlots = await ReadAsync(RollupAbi.EpochSlots, head, token).ConfigureAwait(false);
        _messagesBelow = await CountMessagesAsync(head, token).ConfigureAwait(false);
        _epochSlots = Math.Max(1, epochSlots);
        ulong range = Math.Min(Range, options.LogRange);
        for (ulong end = Last + 1; end > options.DeploymentBlock && !HasAll;)
        {
            ulong from = Math.Max(options.DeploymentBlock, end - Math.Min(end, range));
            ImmutableArray<L1Log> logs;
            try
            {
                logs = await Revocations.GetLogsAsync(client, new(options.Rollup, from, end - 1), token)
                    .ConfigureAwait(false);
            }
            catch (L1Exception exception)
                when (exception.Failure is L1Failure.Refused { IsPruned: true } && end - from > 1)
            {
                // L1 may still have the upper part of the range, and that may be enough.
                range = (end - from) / 2;
                continue;
            }

            for (int i = logs.Length - 1; i >= 0; i--)
            {
                Add(logs[i]);
            }

            end = from;
        }

        return (new L1BlockRef(last.Number, last.Hash), await BuildAsync(last, head, token).ConfigureAwait(false));
    }

    /// <summary>Takes the next older event.</summary>
    private void Add(L1Log log)
    {
        RollupEvent read = RollupEvent.Read(log);
        switch (read)
        {
            case RollupEvent.CheckpointProposed posted:
                _pending ??= posted.Number;
                _checkpoints.TryAdd(posted.Number, (posted, log));
                break;
            case RollupEvent.CheckpointInvalidated invalidated:
                _pending ??= invalidated.Number - 1;
                break;
            case RollupEvent.ChainPruned pruned:
                _pending ??= pruned.ProvenNumber;
                break;
            case RollupEvent.EpochProven proof:
                _proven ??= proof.To;
                break;
            case RollupEvent.CommitteeDrawn drawn:
                _oldestEpoch = drawn.Epoch;
                _others.Add((read, log));
                break;
            case RollupEvent.DepositQueued queued:
                _messagesBelow = queued.Index - 1;
                _others.Add((read, log));
                break;
            case RollupEvent.CheckpointCalled when _checkpoints.Count == 0:
                _isReserved |= _pending is null;
                _others.Add((read, log));
                break;
            default:
                break;
        }
    }

    private async Task<RollupState> BuildAsync(L1Block last, L1Block head, CancellationToken token)
    {
        List<PostedCheckpoint> checkpoints = _proven is null ? [RollupState.Genesis(options.GenesisHash).Proven] : [];
        for (ulong number = _proven ?? 1; number <= Math.Max(_proven ?? 0, _pending ?? 0); number++)
        {
            if (!_checkpoints.TryGetValue(number, out (RollupEvent.CheckpointProposed Event, L1Log Log) found))
            {
                throw Lie($"the event of checkpoint {number} is missing");
            }

            L1Block block = await ReadBlockAsync(found.Log.BlockNumber, token).ConfigureAwait(false);

            checkpoints.AddRange(PostedCheckpoint.In(block, [found.Log]));
        }

        Hash256 inHash = await ReadAsync(RollupAbi.InHashOf(_messagesBelow), head, token).ConfigureAwait(false);
        RollupState state = RollupState.Restore(Inbox.After(_messagesBelow, inHash), checkpoints, [], [], []);
        foreach ((RollupEvent read, L1Log log) in Enumerable.Reverse(_others))
        {
            // The deadline of forced inclusion counts from a message's own block.
            L1Block block = read is RollupEvent.DepositQueued queued && queued.Index > state.Proven.Record.DepositCount
                ? await ReadBlockAsync(log.BlockNumber, token).ConfigureAwait(false)
                : last;
            (state, string? fault) = state.Apply(block, log, read);
            if (fault is not null)
            {
                throw Lie(fault);
            }
        }

        return state.Inbox.Forgotten > state.Proven.Record.DepositCount
            ? throw Lie($"the event of message {state.Inbox.Forgotten} is missing")
            : state with { IsReserved = _isReserved };
    }

    /// <summary>How many messages were queued below the block. Few nodes could answer a call at that block.</summary>
    private async Task<ulong> CountMessagesAsync(L1Block head, CancellationToken token)
    {
        for (ulong from = Last + 1; from <= head.Number; from += options.LogRange)
        {
            LogFilter range = new(options.Rollup, from, Math.Min(head.Number, from + options.LogRange - 1));
            ImmutableArray<L1Log> logs = await client.GetLogsAsync(range, token).ConfigureAwait(false);
            if (logs.Select(RollupEvent.Read).OfType<RollupEvent.DepositQueued>().FirstOrDefault() is { } next)
            {
                return next.Index - 1;
            }
        }

        return await ReadAsync(RollupAbi.DepositCount, head, token).ConfigureAwait(false);
    }

    private async Task<T> ReadAsync<T>(ContractView<T> view, L1Block at, CancellationToken token)
        where T : struct =>
        await client.ViewAsync(options.Rollup, view, BlockTag.Of(at.Number), token).ConfigureAwait(false)
        ?? throw new L1Exception(
            new L1Failure.Lie(client.Endpoint, $"the rollup's contract does not answer the call {view.Data}"));

    private async Task<L1Block> ReadBlockAsync(ulong number, CancellationToken token) =>
        await client.GetBlockAsync(BlockTag.Of(number), token).ConfigureAwait(false)
        ?? throw new L1Exception(new L1Failure.Unavailable(
            $"L1 lacks block {number}. Start from a newer snapshot, or add an endpoint that has it to --l1."));

    private L1Exception Lie(string what) =>
        new(new L1Failure.Lie(client.Endpoint, $"below block {options.StartBlock} {what}"));
}
