using System.Text.Json;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>Arguments as people write them: taken where go-ethereum takes them, and told where it says no.</summary>
public sealed class ArgumentTests
{
    private const string Somebody = "0x00000000000000000000000000000000000000cc";

    [Fact]
    public async Task Empty_hex_is_nothing_and_letter_case_of_keys_does_not_matter()
    {
        await using TestChain chain = await TestChain.StartAsync();
        foreach (object call in (object[])[new { to = Somebody, data = "" }, new { to = Somebody, value = "" }, new { to = Somebody, gas = "", input = "" }])
        {
            using JsonDocument answer = await chain.CallAsync("eth_call", call, "latest");
            Assert.True(answer.RootElement.TryGetProperty("result", out _) || answer.RootElement.GetRawText().Contains("intrinsic gas", StringComparison.Ordinal), answer.RootElement.GetRawText());
        }

        Address contract = await chain.DeployAsync(Contracts.Counter, 0, 0);
        Assert.EndsWith("1", (await chain.ResultAsync("eth_call", new { To = contract.ToString(), DATA = "0x" }, new { BlockNumber = "latest" })).GetString(), StringComparison.Ordinal);
        Assert.Equal(0, (await chain.ResultAsync("eth_getLogs", new { FromBlock = "0x0", toblock = "latest", Address = Somebody })).GetArrayLength());
    }

    [Fact]
    public async Task A_call_that_pays_nothing_sees_no_base_fee()
    {
        await using TestChain chain = await TestChain.StartAsync();
        const string BaseFee = "0x00000000000000000000000000000000000000bf";
        Dictionary<string, object> code = new() { [BaseFee] = new { code = "0x485f5260205ff3" } };
        string fee = (await chain.ResultAsync("eth_getBlockByNumber", "latest", false)).GetProperty("baseFeePerGas").GetString()!;
        Assert.Equal($"0x{0:x64}", await Seen(new { to = BaseFee }, new { }));
        Assert.Equal($"0x{9:x64}", await Seen(new { to = BaseFee }, new { baseFeePerGas = "0x9" }));
        Assert.Equal($"0x{fee[2..].PadLeft(64, '0')}", await Seen(new { from = chain.User(0).ToString(), to = BaseFee, gasPrice = "0x77359400" }, new { }));

        async Task<string?> Seen(object call, object block) => (await chain.ResultAsync("eth_call", call, "latest", code, block)).GetString();
    }

    [Fact]
    public async Task A_gas_limit_of_zero_is_too_low_and_not_no_limit()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Assert.Contains("intrinsic gas too low", (await chain.ErrorAsync("eth_call", new { to = Somebody, gas = "0x0" }, "latest")).Message, StringComparison.Ordinal);
        object simulation = new { blockStateCalls = new[] { new { calls = new[] { new { from = Somebody, to = Somebody, gas = "0x0" } } } } };
        Assert.Equal(-38013, (await chain.ErrorAsync("eth_simulateV1", simulation, "latest")).Code);
    }

    [Fact]
    public async Task Ranges_beyond_the_head_and_unknown_fields_of_a_filter_are_told()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SealAsync();
        await RefusedAsync("beyond current head block 0x1", new { fromBlock = "0x0", toBlock = "0x2" });
        await RefusedAsync("beyond current head block 0x1", new { fromBlock = "0x3" });
        await RefusedAsync("invalid block range params", new { fromBlock = "0x1", toBlock = "0x0" });
        await RefusedAsync("unknown field \"adress\": fromBlock, toBlock, blockHash, address, topics are taken", new { adress = Somebody });

        // Who has everything up to the head asks for what comes next.
        Assert.Equal(0, (await chain.ResultAsync("eth_getLogs", new { fromBlock = "0x2" })).GetArrayLength());

        async Task RefusedAsync(string words, object filter)
        {
            (int code, string message, _) = await chain.ErrorAsync("eth_getLogs", filter);
            Assert.Equal(-32602, code);
            Assert.Contains(words, message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Tags_name_every_view_of_the_chain()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SealAsync();
        foreach ((string tag, string number) in ((string, string)[])[("latest", "0x1"), ("attested", "0x0"), ("locked", "0x0"), ("safe", "0x0"), ("proven", "0x0"), ("finalized", "0x0"), ("earliest", "0x0")])
        {
            Assert.Equal(number, (await chain.ResultAsync("eth_getBlockByNumber", tag, false)).GetProperty("number").GetString());
            Assert.Equal("0x21e19e0c9bab2400000", (await chain.ResultAsync("eth_getBalance", chain.User(3).ToString(), tag)).GetString());
        }
    }
}
