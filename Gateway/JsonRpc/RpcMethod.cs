using Cloud.Tenants;

namespace Cloud.Gateway.JsonRpc;

/// <summary>A method that can be called.</summary>
/// <param name="Name">Its name.</param>
/// <param name="MaxParameters">Most arguments.</param>
/// <param name="Handler">What it does.</param>
internal sealed record RpcMethod(string Name, int MaxParameters, RpcHandler Handler)
{
    /// <summary>How many units of a client's rate it takes, from 1.</summary>
    public int Cost { get; init; } = 1;

    /// <summary>How long it may take.</summary>
    public RpcDuration Duration { get; init; }

    /// <summary>Which argument names a block, or a range of blocks; null for none.</summary>
    public int? BlockAt { get; init; }

    /// <summary>Finds the block that a request names elsewhere than in one argument; null for none.</summary>
    public Func<RpcParameters, BlockReference?>? BlockOf { get; init; }

    /// <summary>What it needs of that block.</summary>
    public BlockUse Use { get; init; }

    /// <summary>Whether it sends transactions.</summary>
    public bool Sends => Name.StartsWith("eth_send", StringComparison.Ordinal);

    /// <summary>Whether it needs a connection that results can be pushed on.</summary>
    public bool NeedsConnection { get; init; }

    /// <summary>Why a key may not call it; null if it may, and for a client without a key.</summary>
    public RpcError? Refuse(ApiKey? key)
    {
        if (key is null)
        {
            return null;
        }

        bool isDebug = Duration == RpcDuration.Trace || Name.StartsWith("debug_", StringComparison.Ordinal);
        return key.Allows(isDebug ? ApiScope.Debug : ApiScope.Rpc)
            ? null
            : new RpcError(
                RpcErrorCode.Unauthorized,
                $"the key {key.Id} does not have the scope {(isDebug ? "debug" : "rpc")}, which {Name} needs");
    }
}
