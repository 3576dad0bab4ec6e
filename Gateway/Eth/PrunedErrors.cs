using System.Globalization;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>Error 4444 for what this node has pruned. Null or an empty list would say that it never existed.</summary>
internal static class PrunedErrors
{
    /// <summary>The error for a block that was not found; null where it is not older than what is kept.</summary>
    public static RpcError? OfBlock(ReplicaView view, BlockReference reference) =>
        ChainReader.NumberOf(view, reference) is null && reference is BlockReference.ByHash
            ? OfUnknownHash(view)
            : OfBlock(view, ChainReader.NumberOf(view, reference));

    /// <summary>The error for a transaction that was not found; null where it is in no pruned block.</summary>
    public static RpcError? OfTransaction(ReplicaView view, in Hash256 hash) =>
        OfBlock(view, view.FindPrunedTransaction(in hash)) ?? OfUnknownHash(view);

    /// <summary>The error for a height; null where it is not older than what is kept.</summary>
    public static RpcError? OfBlock(ReplicaView view, ulong? number) =>
        view.Oldest is var oldest && number < oldest
            ? Error($"block {number} is not kept here, the oldest block is {oldest}; ask a node that keeps all blocks")
            : null;

    /// <summary>The error for a block whose state cannot be read.</summary>
    public static RpcError OfState(ReplicaView view, ulong number) => Error(
        $"the state of block {number} is not kept any more, the oldest block is {view.OldestState}; ask an archive");

    /// <summary>The error for a block whose state cannot be proven.</summary>
    public static RpcError OfProof(ReplicaView view, ulong number) => number < view.OldestState
        ? OfState(view, number)
        : Error($"more than 250,000 accounts, slots or blocks changed since block {number}; prove a later block");

    /// <summary>The error for a call whose BLOCKHASH reaches below the headers that are kept.</summary>
    public static RpcError OfHash(ulong number) =>
        Error($"BLOCKHASH needs block {number}, which is not kept here; ask a node that keeps all blocks");

    /// <summary>A node that has not even the index of its oldest blocks cannot say that a hash is in none.</summary>
    private static RpcError? OfUnknownHash(ReplicaView view) => view.LacksOldBlocks
        ? Error($"the blocks before {view.Oldest} are still being restored, and may have this hash; ask again later")
        : null;

    private static RpcError Error(FormattableString detail) =>
        new(RpcErrorCode.Pruned, $"pruned history unavailable: {detail.ToString(CultureInfo.InvariantCulture)}");
}
