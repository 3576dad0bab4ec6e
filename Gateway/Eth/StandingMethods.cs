using Cloud.Ethereum.Primitives;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Gateway.Eth;

/// <summary>The methods by which load balancers and monitors judge a node.</summary>
/// <param name="chain">The chain.</param>
/// <param name="standing">Null in a host that has a replica and no network.</param>
internal sealed class StandingMethods(ChainReader chain, INodeStanding? standing)
{
    private static readonly RpcError CutOff = RpcError.Server(
        "this follower has no link to a peer, so it cannot pass transactions on; use another gateway");

    private readonly ulong _start = chain.View.Latest.Number;

    /// <summary>The methods.</summary>
    public IEnumerable<RpcMethod> All() =>
        [new("eth_syncing", 0, WriteSyncing), new("net_peerCount", 0, WritePeerCount)];

    /// <summary>Lets a method that sends transactions refuse them while they would go nowhere.</summary>
    public RpcMethod Guard(RpcMethod method) =>
        standing is not null && method.Sends
            ? method with { Handler = call => standing.IsCutOff ? new(CutOff) : method.Handler(call) }
            : method;

    private ValueTask<RpcError?> WriteSyncing(RpcCall call)
    {
        if (standing?.SyncTarget is not { } target)
        {
            call.Result.WriteBooleanValue(false);
            return default;
        }

        ulong current = chain.View.Latest.Number;
        call.Result.WriteStartObject();
        call.Result.WriteQuantity("startingBlock"u8, Math.Min(_start, current));
        call.Result.WriteQuantity("currentBlock"u8, current);
        call.Result.WriteQuantity("highestBlock"u8, Math.Max(target, current));
        call.Result.WriteEndObject();
        return default;
    }

    private ValueTask<RpcError?> WritePeerCount(RpcCall call)
    {
        call.Result.WriteQuantity((ulong)(standing?.Peers ?? 0));
        return default;
    }
}
