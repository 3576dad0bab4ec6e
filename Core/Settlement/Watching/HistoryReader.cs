using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>Replays a watcher's final blocks from the deployment on, and asks L1 nothing. Not thread-safe.</summary>
/// <remarks>It waits while the log lacks the blocks below a snapshot.</remarks>
internal sealed class HistoryReader(StoredWatcher watcher) : IWatchSteps
{
    private const int Page = 256;

    private RollupState _state = RollupState.Genesis(watcher.Options.GenesisHash);

    public PostedCheckpoint Genesis => watcher.Genesis;

    public L1BlockRef? Position { get; private set; }

    public ulong Behind { get; private set; }

    public L1Failure? Problem { get; private set; }

    public WatcherView? View => null;

    /// <exception cref="InvalidDataException">The stored events contradict each other.</exception>
    public Task<ImmutableArray<WatchStep>> PollAsync(CancellationToken cancellationToken = default)
    {
        ulong next = Position?.Number + 1 ?? 0;
        ulong final = 0;
        List<LoggedBlock>? page = watcher.Find<List<LoggedBlock>>(log =>
        {
            final = log.Place?.Finalized?.Number ?? 0;
            return log.Gap is null && final >= next ? [.. log.ReadBlocks(next, final, Page)] : null;
        });
        List<WatchStep> steps = [];
        foreach ((L1Block header, ImmutableArray<L1Log> logs, _) in page ?? [])
        {
            (WatchedBlock block, string? fault) = WatchedBlock.Of(header, logs, _state, watcher.Options.EpochSlots);
            if (fault is not null)
            {
                watcher.ForgetEarlier();
                throw new InvalidDataException(
                    $"An old event is missing or false: in L1 block {header.Number} {fault}.");
            }

            steps.Add(new WatchStep.Added(block));
            (_state, Position) = (block.After, new L1BlockRef(header.Number, header.Hash));
        }

        if (steps.Count > 0)
        {
            steps.Add(new WatchStep.Finalized(Position!.Value));
        }

        Behind = final - Math.Min(final, Position?.Number ?? 0);
        Problem = steps.Count == 0 ? watcher.Problem : null;
        return Task.FromResult<ImmutableArray<WatchStep>>(
            [.. steps]);
    }
}
