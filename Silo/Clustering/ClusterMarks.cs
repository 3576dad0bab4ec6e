using Cloud.Silo.Archiving;

namespace Cloud.Silo.Clustering;

/// <summary>A cluster's mark, in its record.</summary>
internal sealed class ClusterMarks(ClusterGuard guard) : ILeaseMarks
{
    public bool IsShared => true;

    public string Place => "cluster";

    public string Store => Place;

    public async Task<LeaseMark> ReadAsync() => (await guard.ReadAsync().ConfigureAwait(false)).Lease;

    /// <remarks>Silos that start together get one term: only the first changes the mark that all have read.</remarks>
    public async Task<LeaseMark> BeginAsync(Lease lease, LeaseMark read, bool isBehind) => (await guard
        .WriteAsync(record => !record.Lease.HasTermOf(read) || read.Replaces == lease.Token ? record
            : record with
            {
                Lease = LeaseMark.After(lease),
                SignFrom = isBehind ? Math.Max(record.SignFrom, guard.FirstUnsignedSlot) : record.SignFrom,
            }).ConfigureAwait(false)).Lease;

    public Task ConfirmAsync() =>
        guard.WriteAsync(static record => record with { Lease = record.Lease with { Replaces = null } });

    /// <summary><see cref="ClusterPulse"/> raises the count every two seconds.</summary>
    public LeaseMark Advance() => guard.Known.Lease;
}
