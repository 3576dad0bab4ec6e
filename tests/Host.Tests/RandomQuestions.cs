using System.Net;
using System.Text.Json.Nodes;
using Cloud.Replica.Views;
using Cloud.Silo.Hosting;

namespace Cloud.Host.Tests;

/// <summary>Asks several nodes of one chain the same about its settled blocks.</summary>
internal static class RandomQuestions
{
    private const int Count = 150;
    private const int Pruned = 4444;

    private static readonly HttpClient Http = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Each other node gives the reference's answer, unless either says that it lacks the data.</summary>
    public static async Task AssertAlikeAsync(RollupHost reference, RollupHost[] others, int seed)
    {
        RollupHost[] all = [reference, .. others];
        await Task.WhenAll(all.Select(static node => node.Replica.Synced)).WaitAsync(TimeSpan.FromMinutes(3), Token);
        Random random = new(seed);
        ReplicaView view = reference.Replica.View;
        long newest = (long)all.Min(static node => node.Replica.View.Tips.Checkpointed.Number);
        BlockView[] blocks = [.. Enumerable.Range(0, (int)newest + 1).Select(at => view.FindBlock((ulong)at)!)];
        BlockView[] filled = [.. blocks.Where(static block => !block.Transactions.IsEmpty)];
        int compared = 0;
        for (int i = 0; i < Count; i++)
        {
            BlockView its = filled[random.Next(filled.Length)];
            Transaction transaction = its.Transactions[random.Next(its.Transactions.Length)];
            object[] question = Choose(random, blocks[random.Next(blocks.Length)], its, transaction);
            JsonNode expected = await AskAsync(reference, (string)question[0], question[1..]);
            foreach (RollupHost other in others)
            {
                JsonNode actual = await AskAsync(other, (string)question[0], question[1..]);
                if (!IsPruned(expected) && !IsPruned(actual))
                {
                    Assert.Null(expected["error"]);
                    Assert.True(JsonNode.DeepEquals(expected, actual), $"{seed}, {question[0]}: {expected} {actual}");
                    compared++;
                }
            }
        }

        Assert.InRange(compared, Count / 10, int.MaxValue);
    }

    /// <summary>A node that lacks the block of a transaction does not say that there is no such transaction.</summary>
    public static async Task AssertNoNullAsync(RollupHost node, Hash256 hash)
    {
        foreach (string method in (string[])
            ["eth_getTransactionReceipt", "eth_getTransactionByHash", "eth_getRawTransactionByHash"])
        {
            Assert.True(IsPruned(await AskAsync(node, method, $"{hash}")), method);
        }

        Assert.True(IsPruned(await AskAsync(node, "eth_getBlockByHash", $"{hash}", false)));
        using HttpResponseMessage status = await Http.GetAsync($"{node.Address}api/v1/transactions/{hash}", Token);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, status.StatusCode);
    }

    public static async Task<JsonNode> AskAsync(RollupHost node, string method, params object[] parameters)
    {
        using HttpResponseMessage response = await Http.PostAsJsonAsync(
            node.RpcUrl, new { jsonrpc = "2.0", id = 1, method, @params = parameters }, Token);
        return (await response.Content.ReadFromJsonAsync<JsonNode>(Token))!;
    }

    private static bool IsPruned(JsonNode answer) => (int?)answer["error"]?["code"] == Pruned;

    private static object[] Choose(Random random, BlockView any, BlockView filled, Transaction transaction)
    {
        BlockView block = random.Next(2) == 0 ? any : filled;
        (string at, string hash) = ($"0x{block.Number:x}", $"{transaction.Hash}");
        string account = $"{(transaction.TryGetSender(out Address sender) ? sender : default)}";
        object[][] questions =
        [
            ["eth_getBlockByNumber", at, true], ["eth_getBlockByHash", $"{block.Hash}", false],
            ["eth_getBlockReceipts", at], ["eth_getLogs", new { fromBlock = at, toBlock = at }],
            ["eth_getTransactionByHash", hash], ["eth_getTransactionReceipt", hash],
            ["eth_getBalance", account, at], ["eth_getTransactionCount", account, at],
            ["eth_getProof", account, Array.Empty<string>(), at], ["debug_getRawBlock", at],
            ["eth_call", new { data = "0x60024303405f5260205ff3" }, at], // The hash of the block before the parent.
            ["trace_block", at], ["debug_traceTransaction", hash, new { tracer = "callTracer" }],
            ["ots_getBlockDetails", block.Number],
        ];
        return questions[random.Next(questions.Length)];
    }
}
