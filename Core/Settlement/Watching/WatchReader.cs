using System.Collections.Immutable;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>One consumer's cursor in the log of a <see cref="StoredWatcher"/>. Not thread-safe.</summary>
/// <remarks>It may lag by any distance: it reads from disk, and never holds the watcher back.</remarks>
/// <param name="watcher">The watcher.</param>
/// <param name="after">The last block that the consumer knows; null to begin at the deployment.</param>
internal sealed class WatchReader(StoredWatcher watcher, L1BlockRef? after) : IWatchSteps
{
    private int _generation = watcher.Generation;
    private LogPoint? _point;
    private LogPoint? _start;
    private int _revision;
    private L1BlockRef? _finalized;

    public PostedCheckpoint Genesis => watcher.Genesis;

    public L1BlockRef? Position { get; private set; } = after;

    public ulong Behind { get; private set; }

    public L1Failure? Problem { get; private set; }

    public WatcherView? View { get; private set; }

    public async Task<ImmutableArray<WatchStep>> PollAsync(CancellationToken cancellationToken = default)
    {
        if (!watcher.HasLoop)
        {
            await watcher.PollAsync(cancellationToken).ConfigureAwait(false);
        }

        View = null;
        List<WatchStep>? steps = watcher.Find(Read);
        Problem = watcher.Problem
            ?? (steps is null ? new L1Failure.Unavailable("A stored L1 block is damaged; it is read again.") : null);
        return [.. steps ?? []];
    }

    /// <summary>Takes back the steps that the consumer has not used.</summary>
    /// <param name="known">The last block that it knows; null, or one without a hash, for none.</param>
    public void GoBackTo(L1BlockRef? known) =>
        (Position, _point, _finalized) = (known is { Hash.IsZero: false } ? known : null, null, null);

    /// <summary>A consumer keeps each checkpoint until its proof is final, which a replay must say at once.</summary>
    private static WatchStep[] StepsOf(WatchedBlock block, L1BlockRef? final) =>
        block.Header.Number < final?.Number && block.Events.Any(static one => one.Event is RollupEvent.EpochProven)
            ? [new WatchStep.Added(block), new WatchStep.Finalized(new(block.Header.Number, block.Header.Hash))]
            : [new WatchStep.Added(block)];

    /// <summary>Changes the cursor only after the last read, since each read can find damage.</summary>
    private List<WatchStep> Read(WatchLog log)
    {
        if (log.BeginsTooLate && !(Position?.Number + 1 >= log.Origin!.Next))
        {
            // The watcher reads the earlier blocks once L1 has them, and reports it until then.
            Behind = log.Origin!.Next - (Position?.Number ?? 0);
            return [];
        }

        List<WatchStep> steps = [];
        (L1BlockRef? position, LogPoint? point, L1BlockRef? finalized) = (Position, _point, _finalized);

        // A repaired log can begin at another block, and then counts its blocks differently.
        point = ReferenceEquals(_start, log.Start) && _revision == log.Revision ? point : null;
        if (_generation != watcher.Generation)
        {
            (position, point, finalized) = (null, null, null);
            L1BlockRef deployment = new(watcher.Options.DeploymentBlock, default);
            steps.Add(new WatchStep.Reorged(deployment, log.Genesis.State));
        }

        if (position is { } known && log.FindAncestor(known) is { } ancestor)
        {
            (position, point) = (ancestor, log.Restore(ancestor.Number));
            steps.Add(new WatchStep.Reorged(ancestor, point.State));
        }

        ulong unread = 0;
        if (log.Place is { Position.Number: var newest } place && !(position?.Number > newest))
        {
            point ??= position is { } last ? log.Restore(last.Number) : log.Start;
            (List<WatchedBlock> blocks, LogPoint reached) = log.Replay(point, newest);
            steps.AddRange(blocks.SelectMany(block => StepsOf(block, place.Finalized)));
            unread = newest + 1 - reached.Next;
            if (blocks is [.., { Header: var header }])
            {
                position = new L1BlockRef(header.Number, header.Hash);
                point = reached with { Next = header.Number + 1 };
            }

            if (place.Finalized is { } final && final != finalized && final.Number <= position?.Number)
            {
                finalized = final;
                steps.Add(new WatchStep.Finalized(final));
            }
        }

        (Position, _point, _finalized, _generation) = (position, point, finalized, watcher.Generation);
        (_start, _revision) = (log.Start, log.Revision);
        Behind = watcher.Behind + unread;
        View = watcher.View is { } view && view.Head.Hash == position?.Hash ? view : null;
        return steps;
    }
}
