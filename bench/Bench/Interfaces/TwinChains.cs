using System.Globalization;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Processing;
using Cloud.L1.Abi;
using Cloud.Load.Age;
using Cloud.Testing;

namespace Cloud.Bench.Interfaces;

/// <summary>Gives anvil the accounts of a made chain, and both the same small and large block.</summary>
internal sealed class TwinChains(Endpoint ours, Endpoint anvil, CancellationToken token)
{
    // Half of the state's history, so that the old block's state is still there.
    private const int Age = 4_000;
    private const int Calls = 400;

    /// <param name="blocks">The length of the made chain.</param>
    /// <param name="each">The large block has up to a hundred times as many transactions.</param>
    internal async Task FillAsync(int blocks, int each)
    {
        // This waits for the seal of a block that is under construction.
        _ = await ours.AskAsync("eth_getBlockReceipts", """["latest"]""", token);
        foreach (GenesisAccount account in ChainTraffic.Accounts)
        {
            string balance = account.Balance.ToQuantity();
            await anvil.AskAsync("anvil_setBalance", $"""["{account.Address}","{balance}"]""", token);
            await anvil.AskAsync("anvil_setCode", $"""["{account.Address}","{account.Code}"]""", token);
        }

        await AddBlockAsync("small", [ChainTraffic.Crowd[0]], 1);
        await AddBlockAsync("large", [.. ChainTraffic.Crowd[2..]], each);
        await DescribeAsync(ours, "old", $"0x{blocks - Math.Min(Age, blocks / 8):x}");
        foreach (Endpoint endpoint in (Endpoint[])[ours, anvil])
        {
            await DefineAsync(endpoint, blocks);
        }
    }

    private static string Sign(TestAccount from, int nonce) => $"{from.Sign(new TransactionFields
    {
        ChainId = ChainMaker.Plan.ChainId,
        Nonce = (ulong)nonce,
        MaxFeePerGas = 100_000_000_000,
        GasLimit = 30_000,
        To = ChainTraffic.Logger,
    }).Raw}";

    /// <summary>The node may spread the transactions over two blocks. Anvil gets the same ones.</summary>
    private async Task AddBlockAsync(string input, TestAccount[] senders, int each)
    {
        string[][] signed = [.. senders.Select(one => Enumerable.Range(0, each).Select(i => Sign(one, i)).ToArray())];
        ulong before = NumberOf(await ours.AskAsync("eth_blockNumber", "[]", token));
        ulong last = (await Task.WhenAll(signed.Select(SendAsync))).Max();
        (int Count, string Ours, string Theirs) fullest = (0, "", "");
        for (ulong number = before + 1; number <= last; number++)
        {
            JsonElement block = await ours.AskAsync("eth_getBlockByNumber", $"""["0x{number:x}",false]""", token);
            JsonElement hashes = block.GetProperty("transactions");
            foreach (JsonElement hash in hashes.EnumerateArray())
            {
                JsonElement raw = await ours.AskAsync("eth_getRawTransactionByHash", $"""["{hash}"]""", token);
                await anvil.AskAsync("eth_sendRawTransaction", $"""["{raw}"]""", token);
            }

            await anvil.AskAsync("evm_mine", "[]", token);
            fullest = hashes.GetArrayLength() <= fullest.Count ? fullest
                : (hashes.GetArrayLength(), $"0x{number:x}", $"{await anvil.AskAsync("eth_blockNumber", "[]", token)}");
        }

        await Console.Error.WriteLineAsync($"== the {input} block has {fullest.Count} transactions");
        await DescribeAsync(ours, input, fullest.Ours);
        await DescribeAsync(anvil, input, fullest.Theirs);

        async Task<ulong> SendAsync(string[] own)
        {
            foreach (string raw in own[..^1])
            {
                await ours.AskAsync("eth_sendRawTransaction", $"""["{raw}"]""", token);
            }

            JsonElement receipt = await ours.AskAsync("eth_sendRawTransactionSync", $"""["{own[^1]}"]""", token);
            return NumberOf(receipt.GetProperty("blockNumber"));
        }
    }

    private static ulong NumberOf(JsonElement quantity) => Convert.ToUInt64(quantity.GetString(), 16);

    private async Task DescribeAsync(Endpoint endpoint, string input, string number)
    {
        JsonElement block = await endpoint.AskAsync("eth_getBlockByNumber", $"""["{number}",false]""", token);
        int last = block.GetProperty("transactions").GetArrayLength() - 1;
        string height = NumberOf(block.GetProperty("number")).ToString(CultureInfo.InvariantCulture);
        Dictionary<string, string> values = endpoint.Blocks[input] = new()
        {
            ["$number"] = number,
            ["$height"] = height,
            ["$block"] = $"{block.GetProperty("hash")}",
            ["$hash"] = $"{block.GetProperty("transactions")[last]}",
            ["$index"] = $"0x{last:x}",
        };
        if (endpoint == ours)
        {
            // The old checkpoints of a made chain have no chunks to show.
            JsonElement chunk = await ours.AskAsync("GET", $"blocks/{height}", token);
            values["$slot"] = chunk.TryGetProperty("slot", out JsonElement slot) ? $"{slot}" : "1";
            values["$chunk"] = chunk.TryGetProperty("index", out JsonElement index) ? $"{index}" : "0";
        }
    }

    private async Task DefineAsync(Endpoint endpoint, int blocks)
    {
        string large = endpoint.Blocks["large"]["$number"];
        string data = Hex.Encode(new AbiTuple().Add(1UL << 50).Add((1UL << 50) + Calls).Encode());
        Dictionary<string, string> values = new()
        {
            ["$user"] = $"{ChainTraffic.User.Address}",
            ["$sender"] = $"{ChainTraffic.Crowd[0].Address}",
            ["$logger"] = $"{ChainTraffic.Logger}",
            ["$history"] = $"{SystemContracts.BlockHashHistory}",
            ["$slots"] = string.Join(',', Enumerable.Range(0, 100).Select(static slot => $"\"0x{slot:x64}\"")),
            ["$call"] = $$"""{"to":"{{ChainTraffic.Spreader}}","data":"{{data}}"}""",
            ["$range"] = endpoint == ours ? $"0x{Math.Min(blocks, 10_000):x}" : large,
            ["$unknown"] = $"0x{1:x64}",
            ["$unsent"] = Sign(ChainTraffic.Crowd[0], 1),
            ["$filter"] = $"{await endpoint.AskAsync(
                "eth_newFilter", $$"""[{"fromBlock":"{{large}}","toBlock":"{{large}}"}]""", token)}",
        };
        foreach ((string name, string value) in values)
        {
            endpoint.Values[name] = () => value;
        }

        int nonce = 0;
        endpoint.Values["$next"] = () => Sign(ChainTraffic.Crowd[1], nonce++);
    }
}
