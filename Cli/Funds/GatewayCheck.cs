using System.Text.Json;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Funds;

/// <summary>Whether a gateway serves a certain rollup.</summary>
internal abstract record GatewayCheck
{
    private GatewayCheck(string message) => Message = message;

    /// <summary>What the gateway is, for the user.</summary>
    public string Message { get; }

    /// <summary>Asks a gateway which rollup it serves.</summary>
    /// <param name="gateway">Its status API.</param>
    /// <param name="l2">Its JSON-RPC.</param>
    /// <param name="rollup">The rollup that the user named.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<GatewayCheck> RunAsync(
        GatewayClient gateway, Chain l2, RollupOnL1 rollup, CancellationToken cancellationToken)
    {
        (byte[]? body, string? refusal) =
            await gateway.GetBytesAsync("network", cancellationToken).ConfigureAwait(false);
        if (body is not null && Read(body) is var (address, l1ChainId, genesis))
        {
            return rollup.Is(address, l1ChainId, genesis) ? new Same() : new Other(
                $"the gateway at {l2.Rpc.Endpoint} serves another rollup: {address} on L1 chain {l1ChainId}, "
                + $"with genesis at {genesis:u}");
        }

        if (!gateway.HasAnswered)
        {
            return new Unreachable(refusal!);
        }

        try
        {
            ulong chainId = await l2.Client.GetChainIdAsync(cancellationToken).ConfigureAwait(false);
            return new Unknown($"{l2.Rpc.Endpoint} serves chain {chainId} and does not say which rollup that is");
        }
        catch (L1Exception exception)
        {
            return new Unreachable(l2.About(exception.Message));
        }
    }

    private static (Address Rollup, ulong L1ChainId, DateTimeOffset Genesis)? Read(byte[] body)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(body);
            JsonElement network = document.RootElement;
            return Address.TryParse(network.Text("rollup"), null, out Address rollup)
                && network.Field("l1ChainId") is { ValueKind: JsonValueKind.Number } id
                && id.TryGetUInt64(out ulong chain)
                && network.Field("timing").Field("genesis") is { ValueKind: JsonValueKind.String } time
                && time.TryGetDateTimeOffset(out DateTimeOffset genesis)
                    ? (rollup, chain, genesis)
                    : null;
        }
        catch (JsonException)
        {
            // Another kind of server has the address; the caller reports that.
            return null;
        }
    }

    /// <summary>It serves this rollup.</summary>
    internal sealed record Same() : GatewayCheck("the gateway serves this rollup");

    /// <summary>It serves another rollup.</summary>
    internal sealed record Other(string Message) : GatewayCheck(Message);

    /// <summary>It answers JSON-RPC only, as behind a proxy that passes nothing else.</summary>
    internal sealed record Unknown(string Message) : GatewayCheck(Message);

    /// <summary>It does not answer.</summary>
    internal sealed record Unreachable(string Message) : GatewayCheck(Message);
}
