using Cloud.Gateway.Limits;

namespace Cloud.Gateway.JsonRpc;

/// <summary>Waits for the blocks that requests name, and gives the one moment at which they are all answered.</summary>
internal delegate ValueTask<ChainMoment> MomentFinder(
    IReadOnlyList<(RpcMethod Method, RpcParameters Parameters)> requests,
    ClientId client,
    CancellationToken cancellationToken);
