using Cloud.Protocol.Messages;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;
using Cloud.Silo.Rollups;

namespace Cloud.Replica.Snapshots;

/// <summary>A checkpoint at which a node can begin, by what its watcher has stored.</summary>
/// <remarks>It is the last one that was posted in its L1 block, because a node follows L1 from the next on.</remarks>
/// <param name="Posted">The checkpoint.</param>
/// <param name="Header">Its header.</param>
internal sealed record StartPoint(PostedCheckpoint Posted, CheckpointHeader Header)
{
    internal ulong LastBlock => Header.FirstBlock + Header.Chunks - 1;

    /// <summary>The number of the newest checkpoint whose proof is in a final L1 block; 0 for none.</summary>
    internal static ulong FindLastFinal(StoredWatcher watcher) =>
        watcher.Find(static log => log.Place is { Finalized.Number: var final, Position.Number: var newest }
            ? log.RestoreFinal(Math.Min(final, newest))
            : null)?.Proven.Number ?? 0;

    /// <summary>The number of the newest of those that no veto can take back either.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="watcher">The node's watcher.</param>
    /// <param name="known">An earlier result, or 0.</param>
    /// <param name="now">L1's time, in Unix seconds.</param>
    /// <param name="token">Ends the wait.</param>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal static Task<ulong> FindLastSafeAsync(
        RollupDeployment deployment, StoredWatcher watcher, ulong known, ulong now, CancellationToken token) =>
        deployment.Rules.HasVetoes
            ? new ProofReader(watcher.Client, deployment.Genesis.Rollup)
                .FindLastBeyondVetoAsync(FindLastFinal(watcher), known, now, token)
            : Task.FromResult(FindLastFinal(watcher));

    /// <summary>Lists them from a proven checkpoint down, as far as the watcher's events go.</summary>
    internal static IEnumerable<StartPoint> DownFrom(StoredWatcher watcher, ulong number)
    {
        while (number > 0 && watcher.Find(FindBlockMates) is [.., var last] mates)
        {
            if (last.Number == number && HeaderSearch.FindStored(watcher, last) is { } header)
            {
                yield return new(last, header);
            }

            number = mates.Min(static posted => posted.Number) - 1;
        }

        PostedCheckpoint[]? FindBlockMates(WatchLog log) =>
            log.FindCheckpoint(number) is { } posted && log.FindBlock(posted.Block.Number) is { } block
                ? [.. PostedCheckpoint.In(block.Header, block.Logs)]
                : null;
    }
}
