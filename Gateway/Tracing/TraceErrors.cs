using Cloud.Gateway.JsonRpc;

namespace Cloud.Gateway.Tracing;

/// <summary>reth's errors for what the trace_ methods do not find.</summary>
internal static class TraceErrors
{
    /// <summary>No block has the transaction.</summary>
    public static RpcError UnknownTransaction { get; } = new(RpcErrorCode.NotFound, "transaction not found");

    /// <summary>The chain has no such block.</summary>
    public static RpcError UnknownBlock(BlockReference reference) => new(RpcErrorCode.NotFound, reference switch
    {
        BlockReference.ByNumber named => $"block not found: 0x{named.Number:x}",
        BlockReference.ByHash named => $"block not found: hash {named.Hash}",
        _ => "block not found",
    });
}
