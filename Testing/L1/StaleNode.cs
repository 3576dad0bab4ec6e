using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;

namespace Cloud.Testing.L1;

/// <summary>The answers of an execution client that gets no more blocks. It still answers everything.</summary>
internal static class StaleNode
{
    /// <param name="request">A JSON-RPC request.</param>
    /// <param name="newest">The last block that the client has.</param>
    /// <param name="ask">Asks a node that has the whole chain.</param>
    internal static async Task<string> AnswerAsync(JsonObject request, ulong newest, Func<string, Task<string>> ask)
    {
        string head = ((UInt256)newest).ToQuantity();
        string call = request.ToJsonString();
        foreach (string tag in (string[])["latest", "pending"])
        {
            call = call.Replace($"\"{tag}\"", $"\"{head}\"", StringComparison.Ordinal);
        }

        JsonObject reply = JsonNode.Parse(await ask(call).ConfigureAwait(false))!.AsObject();
        if ($"{request["method"]}" == "eth_blockNumber")
        {
            reply["result"] = head;
        }
        else if (reply["result"] is JsonArray list)
        {
            list.RemoveAll(IsLater);
        }
        else if (IsLater(reply["result"]))
        {
            reply["result"] = null;
        }

        return reply.ToJsonString();

        bool IsLater(JsonNode? found) =>
            found is JsonObject item
            && (item["blockNumber"] ?? item["number"] ?? item["block"]?["number"]) is { } number
            && (ulong)UInt256.Parse($"{number}") > newest;
    }
}
