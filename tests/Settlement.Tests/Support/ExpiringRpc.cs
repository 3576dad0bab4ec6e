using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Tests.Support;

/// <summary>An endpoint that counts its requests, and answers error 4444 for everything in old blocks.</summary>
internal sealed class ExpiringRpc(IJsonRpc inner) : IJsonRpc
{
    private int _requests;

    public string Endpoint => "expiring";

    public int Requests => _requests;

    /// <summary>Height of the oldest block that is served.</summary>
    public ulong Oldest { get; set; }

    /// <summary>Without it, block 0 stays the newest final one.</summary>
    public bool HasFinality { get; set; } = true;

    public async Task<JsonElement> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        Interlocked.Increment(ref _requests);
        JsonNode? first = parameters.FirstOrDefault()?.DeepClone();
        if (!HasFinality && first?.ToString() == "finalized")
        {
            parameters[0] = "0x0";
        }

        Task<JsonElement> call = inner.CallAsync(method, parameters, cancellationToken);
        JsonNode? answer = await call.OrNullAsync() is { } value ? JsonNode.Parse(value.GetRawText()) : null;
        JsonNode? height = method switch
        {
            "eth_getBlockByNumber" when first!.ToString() is "latest" or "finalized" => null,
            "eth_getBlockByNumber" or "eth_getBlockByHash" => answer?["number"],
            "eth_getTransactionByHash" => answer?["blockNumber"],
            "eth_getLogs" => first!["fromBlock"] ?? answer?.AsArray().FirstOrDefault()?["blockNumber"],
            _ => null,
        };
        return height is not null
            && ulong.Parse(height.ToString().AsSpan(2), NumberStyles.HexNumber, CultureInfo.InvariantCulture) < Oldest
            ? throw new L1Exception(
                new L1Failure.Refused(Endpoint, method, L1Failure.Refused.PrunedHistory, "pruned history", default))
            : await call;
    }
}
