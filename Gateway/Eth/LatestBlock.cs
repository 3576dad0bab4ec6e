using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Chains;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>What the tag latest means: the newest sealed block, and no value that a receipt has outdated.</summary>
/// <remarks>
/// A receipt comes before its block is sealed, and until then the block has no hash that stays. So an answer that
/// needs no hash is read from the open block, and one that needs it waits for the seal if the open block changes it.
/// Headers never wait: wallets ask for one before each transaction, which would then take a whole block.
/// </remarks>
internal static class LatestBlock
{
    /// <summary>The block for state reads and calls.</summary>
    /// <remarks>A contract must not see a time or a height before the one that a transaction has stored.</remarks>
    public static BlockReference ForState(ReplicaView view, BlockReference reference) =>
        reference == BlockReference.Latest && HasReceipts(view) ? BlockReference.Pending : reference;

    /// <summary>The block whose seal an answer about sealed blocks waits for.</summary>
    /// <param name="view">The chain.</param>
    /// <param name="changesAnswer">Whether the answer is another one after a block that is not sealed.</param>
    /// <returns>Its height; null for none.</returns>
    public static ulong? Awaited(ReplicaView view, Func<PendingBlock, bool> changesAnswer) =>
        HasReceipts(view) ? view.PendingBlocks.LastOrDefault(changesAnswer)?.Number : null;

    private static bool HasReceipts(ReplicaView view) =>
        view.Pending is not null && view.PendingBlocks.Any(static block => !block.Transactions.IsEmpty);
}
