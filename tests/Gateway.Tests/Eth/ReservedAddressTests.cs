using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>Addresses at which the OP Stack has a contract and this chain has none.</summary>
public sealed class ReservedAddressTests
{
    private static readonly Address Bridge = Address.Parse("0x4200000000000000000000000000000000000010");

    [Fact]
    public async Task On_a_new_rollup_they_revert_and_keep_no_ether()
    {
        await using RisingFeeChain chain = await RisingFeeChain.StartAsync();
        foreach (int last in (int[])[0x00, 0x07, 0x10, 0x11, 0x12, 0x14, 0x15, 0x1a, 0x24])
        {
            object call = new { from = $"{chain.User(0)}", to = $"0x42{last:x38}", value = "0x1" };
            (int code, string message, _) = await chain.ErrorAsync("eth_estimateGas", call);
            Assert.Equal((3, "execution reverted: not on this chain"), (code, message));
        }

        Hash256 hash = await chain.SendAsync(chain.Transfer(0, 0, Bridge, 400, 100_000));
        await chain.SealAsync();
        Assert.Equal(
            "0x0", (await chain.ResultAsync("eth_getTransactionReceipt", $"{hash}")).GetProperty("status").GetString());
        Assert.Equal("0x0", (await chain.ResultAsync("eth_getBalance", $"{Bridge}", "latest")).GetString());
    }

    [Fact]
    public async Task Where_genesis_has_no_code_there_estimates_and_admission_reject_what_would_be_lost()
    {
        await using TestChain chain = await TestChain.StartAsync();
        object payment = new { from = $"{chain.User(0)}", to = $"{Bridge}", value = "0x1" };
        Transaction paying = chain.Transfer(0, 0, Bridge);
        Transaction calling = chain.Transfer(0, 0, Bridge, 0, 100_000, [1, 2, 3, 4]);
        (string Method, object[] Parameters)[] requests =
        [
            ("eth_estimateGas", [payment]),
            ("eth_fillTransaction", [payment]),
            ("eth_sendRawTransaction", [$"{paying.Raw}"]),
            ("eth_sendRawTransaction", [$"{calling.Raw}"]),
            ("eth_sendRawTransactionSync", [$"{paying.Raw}", 100]),
            ("eth_sendRawTransactionConditional", [$"{paying.Raw}", new { }]),
        ];
        foreach ((string method, object[] parameters) in requests)
        {
            Assert.StartsWith(
                $"no contract at {Bridge}", (await chain.ErrorAsync(method, parameters)).Message,
                StringComparison.Ordinal);
        }

        await chain.SendAsync(chain.Transfer(0, 0, Address.Parse("0x4200000000000000000000000000000000010010")));
    }
}
