using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Testing.L1;

namespace Cloud.Bench.Execution;

/// <summary>What the comparison with revm asks of anvil.</summary>
internal static class AnvilCalls
{
    /// <summary>More than any workload needs.</summary>
    public const ulong CallGas = 100_000_000_000;

    /// <summary>Starts anvil with a fork; null if it is not installed.</summary>
    public static async Task<AnvilProcess?> StartAsync(string fork, CancellationToken token)
    {
        if (AnvilProcess.Find() is null)
        {
            Console.Error.WriteLine(
                "anvil is not installed: no peer. Name it in ANVIL, or install the npm package @foundry-rs/anvil.");
            return null;
        }

        return await AnvilProcess.StartAsync(
            ["--hardfork", fork, "--gas-limit", "1000000000000", "--no-mining"], token);
    }

    public static Task SetCodeAsync(this AnvilProcess anvil, Address address, byte[] code, CancellationToken token) =>
        anvil.AskAsync("anvil_setCode", [$"{address}", Hex.Encode(code)], token);

    /// <summary>Has anybody send a transaction, and mines it.</summary>
    public static async Task SendAsync(
        this AnvilProcess anvil, Address from, Address? to, byte[] input, ulong gas, CancellationToken token)
    {
        await anvil.AskAsync("anvil_impersonateAccount", [$"{from}"], token);
        await anvil.AskAsync("anvil_setBalance", [$"{from}", "0xd3c21bcecceda1000000"], token);
        JsonElement hash = await anvil.AskAsync("eth_sendTransaction", [Request(from, to, input, gas)], token);
        await anvil.AskAsync("evm_mine", [], token);
        JsonElement receipt = await anvil.AskAsync("eth_getTransactionReceipt", [hash.GetString()], token);
        if (receipt.GetProperty("status").GetString() != "0x1")
        {
            throw new InvalidOperationException($"A transaction of {from} to {to} failed on anvil.");
        }
    }

    public static async Task<byte[]> CallContractAsync(
        this AnvilProcess anvil, Address from, Address to, byte[] input, CancellationToken token)
    {
        JsonElement output = await anvil.AskAsync("eth_call", [Request(from, to, input, CallGas), "latest"], token);
        return Hex.Decode(output.GetString());
    }

    private static JsonObject Request(Address from, Address? to, byte[] input, ulong gas) => new()
    {
        ["from"] = $"{from}",
        ["to"] = to?.ToString(),
        ["data"] = Hex.Encode(input),
        ["gas"] = $"0x{gas:x}",
    };
}
