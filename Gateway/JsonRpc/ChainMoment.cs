using Cloud.Replica.Blocks;
using Cloud.Replica.Views;

namespace Cloud.Gateway.JsonRpc;

/// <summary>The chain as a request sees it, or all requests of a batch.</summary>
/// <param name="View">The chain.</param>
/// <param name="Open">The unsealed block that is latest for states and calls; null for the newest sealed one.</param>
internal readonly record struct ChainMoment(ReplicaView View, PendingBlock? Open)
{
    /// <summary>The block for a state read or a call.</summary>
    /// <remarks>A contract must not see a time or a height before the one that a transaction has stored.</remarks>
    public BlockReference ForState(BlockReference reference) =>
        Open is null || reference != BlockReference.Latest ? reference
        : ReferenceEquals(Open, View.Pending) ? BlockReference.Pending
        : new BlockReference.ByHash(Open.Hash);
}
