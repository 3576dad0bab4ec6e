using Cloud.Deployment.Folders;
using Cloud.L1.Client;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Replica.Snapshots;

/// <summary>A proven checkpoint at which a node can begin.</summary>
/// <remarks>It is the last one that was posted in its L1 block, because a node follows L1 from the next on.</remarks>
/// <param name="Posted">The checkpoint.</param>
/// <param name="Header">Its header.</param>
internal record StartPoint(PostedCheckpoint Posted, CheckpointHeader Header)
{
    internal ulong LastBlock => Header.FirstBlock + Header.Chunks - 1;

    /// <summary>The number of the newest checkpoint whose proof is in a final L1 block; 0 for none.</summary>
    internal static ulong FindLastFinal(StoredWatcher watcher) =>
        watcher.Find(static log => log.Place is { Finalized.Number: var final, Position.Number: var newest }
            ? log.RestoreFinal(Math.Min(final, newest))
            : null)?.Proven.Number ?? 0;

    /// <summary>The number of the newest checkpoint, up to a proven one, that no veto can take back.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="client">L1.</param>
    /// <param name="proven">That checkpoint.</param>
    /// <param name="known">An earlier result, or 0.</param>
    /// <param name="now">L1's time, in Unix seconds.</param>
    /// <param name="token">Ends the wait.</param>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal static Task<ulong> FindLastSafeAsync(
        RollupDeployment deployment, IL1Client client, ulong proven, ulong known, ulong now, CancellationToken token) =>
        deployment.Contract.HasVetoes
            ? new ProofReader(client, deployment.Genesis.Rollup).FindLastBeyondVetoAsync(proven, known, now, token)
            : Task.FromResult(proven);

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
