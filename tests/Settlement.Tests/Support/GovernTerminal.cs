using System.Text.Json;
using Cloud.Cli.Tests;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;

namespace Cloud.Settlement.Tests.Support;

/// <summary>Runs <c>cloud govern</c> on a test rollup, with one key.</summary>
internal sealed class GovernTerminal(TestRollup rollup, byte[] key)
{
    public async Task<JsonElement> JsonAsync(string command)
    {
        (int code, string output, string errors) = await RunAsync($"{command} --json");
        Assert.True(code == 0, $"{command}: {errors}");
        return JsonElement.Parse(output);
    }

    /// <summary>The transactions that a command prints for a multisig.</summary>
    public async Task<L1Call[]> CalldataAsync(string command) =>
    [
        .. (await JsonAsync($"{command} --calldata")).GetProperty("transactions").EnumerateArray().Select(static one =>
            new L1Call(Address.Parse($"{one.GetProperty("to")}"), Bytes.FromHex($"{one.GetProperty("data")}"))),
    ];

    public async Task RefusedAsync(string command, string cause)
    {
        ulong block = (await rollup.Anvil.HeadAsync()).Number;
        (int code, string output, string errors) = await RunAsync(command);
        Assert.Matches($"^error: .*{cause}.*\n +nothing was sent; .+\n$", errors);
        Assert.Equal((2, "", block), (code, output, (await rollup.Anvil.HeadAsync()).Number));
    }

    public Task<(int Code, string Output, string Errors)> RunAsync(string command) => CloudProcess.RunAsync(
        new Dictionary<string, string?> { ["PRECONF_L1_KEY"] = Hex.Encode(key) },
        ["govern", .. command.Split(' '), "--l1", $"{rollup.Anvil.Address}", "--rollup", $"{rollup.Address}"]);
}
