using Cloud.Duties;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.BlobStores;

namespace Cloud.Silo.Rollups;

/// <summary>Prunes the data folder's blobs at the start and once an hour.</summary>
internal sealed class BlobPruning(BlobPruner pruner, AlarmRegistry alarms) : IDutyService
{
    /// <summary>A blob is read until its checkpoint is proven. Until then the node needs no archive.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(1);
    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    private static readonly AlarmKind NotArchived = new(
        "blobs-not-archived",
        AlarmSeverity.Degraded,
        "Check the store of --blobs, and delete damaged blobs from it. The local copies stay until it has them.");

    /// <summary>File times are the machine's, also where the chain has a clock of its own.</summary>
    private static TimeProvider Time => TimeProvider.System;

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("prune-blobs", Interval, Time, PruneAsync) with { Alarm = NotArchived, Timeout = null }];

    private async Task PruneAsync(CancellationToken token)
    {
        (_, IReadOnlyList<Hash256> kept) =
            await pruner.PruneAsync(Time.GetUtcNow() - Retention, token).ConfigureAwait(false);
        alarms.Update(
            NotArchived,
            kept.Count == 0 ? null : $"The archive has no intact copy of {kept.Count} blobs, first {kept[0]}.");
    }
}
