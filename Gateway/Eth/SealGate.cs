using System.Text.Json;
using Cloud.Gateway.Events;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>
/// Numbers name sealed blocks, so that none changes its hash for who follows them. A receipt that comes with a flashblock names the block under construction already: who asks for that one by its number
/// gets the answer when it is sealed.
/// </summary>
/// <param name="chain">The chain.</param>
/// <param name="positions">Tells when blocks are sealed.</param>
internal sealed class SealGate(ChainReader chain, PositionGate positions)
{
    /// <summary>Longest wait: a chunk, and as much for its way through the node.</summary>
    private readonly TimeSpan _patience = 2 * chain.Genesis.Timing.Chunk;

    /// <summary>Makes a method wait for the block that its argument names, or that its answer must not miss.</summary>
    /// <param name="method">The method.</param>
    /// <returns>The method that waits; the same one where it takes no block.</returns>
    public RpcMethod Guard(RpcMethod method) => method is { BlockAt: null, Awaits: null } ? method : method with
    {
        Awaits = parameters => IsOpen(Highest(
            method.BlockAt is { } at ? NumberIn(parameters.Raw(at)) : null, method.Awaits?.Invoke(parameters))),
        Ready = WaitAsync,
    };

    private async ValueTask WaitAsync(ulong number, CancellationToken cancellationToken) =>
        _ = await positions.WaitForSealAsync(number, _patience, cancellationToken).ConfigureAwait(false);

    private ulong? IsOpen(ulong? number)
    {
        ReplicaView view = chain.View;
        return number > view.Latest.Number && number <= view.NumberOf(Replica.Views.BlockTag.Pending) ? number : null;
    }

    /// <summary>The highest height in a block argument or a log filter.</summary>
    internal static ulong? NumberIn(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Number => element.TryGetUInt64(out ulong plain) ? plain : null,
        JsonValueKind.String => RpcValues.TryReadBlock(element, out BlockReference reference) is null && reference is BlockReference.ByNumber named ? named.Number : null,
        JsonValueKind.Object => Highest(Highest(NumberAt(element, "blockNumber"u8), NumberAt(element, "fromBlock"u8)), NumberAt(element, "toBlock"u8)),
        _ => null,
    };

    private static ulong? NumberAt(JsonElement element, ReadOnlySpan<byte> name) =>
        element.Field(name) is { ValueKind: JsonValueKind.String } value ? NumberIn(value) : null;

    private static ulong? Highest(ulong? left, ulong? right) => left > right || right is null ? left : right;
}
