using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Explorer.Tracing;

/// <summary>The error of the trace_ methods for a block that is not here.</summary>
internal static class UnknownBlock
{
    /// <summary>Error 4444 if it is pruned, or else the code and the message that reth's clients match.</summary>
    public static RpcError Of(ReplicaView view, BlockReference reference) =>
        PrunedErrors.OfBlock(view, reference) ?? new RpcError(RpcErrorCode.NotFound, reference switch
        {
            BlockReference.ByNumber named => $"block not found: 0x{named.Number:x}",
            BlockReference.ByHash named => $"block not found: hash {named.Hash}",
            _ => "block not found",
        });
}
