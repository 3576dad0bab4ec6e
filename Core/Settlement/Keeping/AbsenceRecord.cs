using Cloud.Deployment.Governance;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Keeping;

/// <summary>The roll call of one validator, as the contract keeps it.</summary>
/// <param name="IsReported">Whether it has yet to answer a report.</param>
/// <param name="Since">Unix seconds of its last report or answer; zero for none.</param>
public sealed record AbsenceRecord(bool IsReported, ulong Since)
{
    /// <summary>Reads it from L1's newest block.</summary>
    public static async Task<AbsenceRecord> ReadAsync(
        IL1Client client, Address rollup, Address validator, CancellationToken cancellationToken = default)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, cancellationToken);
        (bool isReported, ulong since) = await views.ReadAsync(RollupAbi.Absence(validator)).ConfigureAwait(false);
        return new AbsenceRecord(isReported, since);
    }
}
