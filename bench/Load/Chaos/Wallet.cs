using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Testing;

namespace Cloud.Load.Chaos;

/// <summary>A user of the rollup. It asks a gateway for its nonce and the price each time, as wallets do.</summary>
internal sealed class Wallet(Run run, Site site, Promises promises, TestAccount account)
{
    private const ulong Tip = 1_000_000;

    internal TestAccount Account => account;

    /// <summary>Gives a method's result; null for an error.</summary>
    internal static async Task<JsonNode?> AskAsync(Machine gateway, string method, params JsonNode?[] parameters)
    {
        JsonObject request =
            new() { ["jsonrpc"] = "2.0", ["id"] = 1, ["method"] = method, ["params"] = new JsonArray(parameters) };
        using HttpResponseMessage answer = await gateway.Node.Http.PostAsJsonAsync("rpc", request);
        return answer.IsSuccessStatusCode ? (await answer.Content.ReadFromJsonAsync<JsonNode>())?["result"] : null;
    }

    /// <summary>Sends one transaction, or several as a bundle. Returns the first hash; null unless accepted.</summary>
    internal async Task<Hash256?> SendAsync(Machine gateway, params TransactionFields[] parts)
    {
        try
        {
            if (await AskAsync(gateway, "eth_getTransactionCount", $"{account.Address}", "pending") is not { } nonce
                || await AskAsync(gateway, "eth_gasPrice") is not { } price)
            {
                return null;
            }

            Transaction[] signed = [.. parts.Select((part, i) => account.Sign(part with
            {
                ChainId = site.Deployment.Genesis.Chain.ChainId,
                Nonce = (ulong)UInt256.Parse($"{nonce}") + (ulong)i,
                MaxPriorityFeePerGas = Tip,
                MaxFeePerGas = (UInt256.Parse($"{price}") * 100) + Tip,
            }))];
            JsonNode[] raw = [.. signed.Select(static transaction => (JsonNode)$"{transaction.Raw}")];
            JsonNode? result = raw is [var only]
                ? await AskAsync(gateway, "eth_sendRawTransaction", only)
                : await AskAsync(gateway, "eth_sendBundle", new JsonObject { ["txs"] = new JsonArray(raw) });
            if (result is null)
            {
                return null;
            }

            Array.ForEach(signed, transaction => promises.Accepted(gateway, transaction.Hash));
            return signed[0].Hash;
        }
        catch (Exception exception) when (Run.IsSilence(exception))
        {
            return null;
        }
    }

    /// <summary>Sends a transaction until one has reached a status. It sends anew if the last one is gone.</summary>
    /// <returns>Its document in the Status API; null if none got there in time.</returns>
    internal async Task<JsonNode?> ReachAsync(TransactionFields fields, string status, double slots)
    {
        Hash256? sent = null;
        JsonNode? document = null;
        return await run.UntilAsync(slots, HasReachedAsync) ? document : null;

        async Task<bool> HasReachedAsync()
        {
            Machine gateway = site.Gateways[0];
            if ((sent ??= await SendAsync(gateway, fields)) is not { } hash)
            {
                return false;
            }

            Uri route = new($"api/v1/transactions/{hash}", UriKind.Relative);
            using HttpResponseMessage answer = await gateway.Node.Http.GetAsync(route, run.Token);
            document = answer.IsSuccessStatusCode ? await answer.Content.ReadFromJsonAsync<JsonNode>(run.Token) : null;
            if (answer.StatusCode == System.Net.HttpStatusCode.NotFound || $"{document?["state"]}" == "dropped")
            {
                sent = null;
            }

            return document?["rungs"]?.AsArray().Any(rung => $"{rung!["rung"]}" == status) == true;
        }
    }
}
