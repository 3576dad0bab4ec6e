using Cloud.Silo.Archiving;

namespace Cloud.Silo.Clustering;

/// <summary>A cluster's mark, in its record. The count is that of the record's writes.</summary>
internal sealed class ClusterMarks(ClusterGuard guard) : ILeaseMarks
{
    public bool IsShared => true;

    public string Place => "cluster";

    public async Task<LeaseMark> ReadAsync() => MarkOf(await guard.ReadAsync().ConfigureAwait(false));

    /// <remarks>Silos that start together get one term: only the first changes the mark that all have read.</remarks>
    public async Task<LeaseMark> BeginAsync(Lease lease, LeaseMark read, bool isBehind) => MarkOf(await guard
        .WriteAsync(record => !record.Lease.HasTermOf(read) || read.Replaces == lease.Token ? record
            : record with
            {
                Lease = LeaseMark.After(lease),
                SignFrom = isBehind ? Math.Max(record.SignFrom, guard.FirstUnsignedSlot) : record.SignFrom,
            }).ConfigureAwait(false));

    public Task ConfirmAsync() =>
        guard.WriteAsync(static record => record with { Lease = record.Lease with { Replaces = null } });

    /// <summary>Each process writes the record every two seconds.</summary>
    public LeaseMark Advance() => MarkOf(guard.Known);

    private static LeaseMark MarkOf(ClusterRecord record) => record.Lease with { Count = record.Writes };
}
