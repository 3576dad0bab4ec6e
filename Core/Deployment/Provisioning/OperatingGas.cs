using Cloud.L1.Client;

namespace Cloud.Deployment.Provisioning;

/// <summary>
/// What the transactions of a running rollup use, for a quote. No transaction is signed with these figures.
/// OperatingCostTests compares them with real transactions.
/// </summary>
/// <param name="Checkpoint">Posting one checkpoint in its window, into a place of the ring that is in use.</param>
/// <param name="Batch">Posting a batch into an unused place, without its checkpoints.</param>
/// <param name="Batched">Each checkpoint of a batch.</param>
/// <param name="SetUp">An epoch's committee selection.</param>
/// <param name="Proof">A proof, without its checkpoints.</param>
/// <param name="Proven">Each checkpoint of a proof.</param>
internal sealed record OperatingGas(
    ulong Checkpoint, ulong Batch, ulong Batched, ulong SetUp, ulong Proof, ulong Proven)
{
    internal static OperatingGas Of(L1Fork fork, ulong members)
    {
        (ulong votes, ulong draw) = (members * 4_570, members * 3_940);
        return fork == L1Fork.Osaka
            ? new(64_000, 112_000 + votes, 4_450, 78_500 + draw, 179_500 + votes, 970)
            : new(72_500, 297_000 + votes, 4_450, 168_500 + draw, 460_500 + votes, 970);
    }
}
