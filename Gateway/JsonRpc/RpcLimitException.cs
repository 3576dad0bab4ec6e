namespace Cloud.Gateway.JsonRpc;

/// <summary>A request or an answer has reached a bound. A JSON writer or a tracer has no other way out.</summary>
/// <param name="error">What the client gets.</param>
internal sealed class RpcLimitException(RpcError error) : Exception(error.Message)
{
    public RpcError Error => error;

    /// <summary>Whether the bound is the client's share of the memory, which can have room again later.</summary>
    public bool IsOfShare { get; init; }
}
