using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Tests.Support;

/// <summary>An endpoint that changes what a node says. Its clients see well-formed answers.</summary>
internal sealed class LyingRpc(IJsonRpc inner) : IJsonRpc
{
    public string Endpoint => "liar";

    /// <summary>Method and true answer to the answer that is given; null for the true one.</summary>
    public Func<string, JsonNode, JsonNode?>? Lie { get; set; }

    /// <summary>A method that it does not pass on.</summary>
    public string? Refused { get; init; }

    /// <summary>Whether it has the state of no block but the newest.</summary>
    public bool LacksOldState { get; init; }

    public async Task<JsonElement> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        if (method == Refused || (LacksOldState && method == "eth_call" && $"{parameters[1]}" != "latest"))
        {
            throw new L1Exception(new L1Failure.Refused(Endpoint, method, -32000, "closed", default));
        }

        JsonElement result = await inner.CallAsync(method, parameters, cancellationToken);
        return Lie is { } lie && result.ValueKind is JsonValueKind.Object or JsonValueKind.Array or JsonValueKind.String
            && lie(method, JsonNode.Parse(result.GetRawText())!) is { } told
            ? JsonSerializer.SerializeToElement(told)
            : result;
    }
}
