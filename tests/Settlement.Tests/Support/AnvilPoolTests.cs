using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;

namespace Cloud.Settlement.Tests.Support;

[Trait("Category", "EndToEnd")]
[Collection(OwnAnvilCollection.Name)]
public sealed class AnvilPoolTests
{
    private const string Planted = "0x1111111111111111111111111111111111111111";

    // No other test has these arguments, so the first process is new and the second is the same one.
    private static readonly string[] Arguments = ["--chain-id", $"{Anvil.ChainId}"];

    private static readonly string[] Fields = ["number", "baseFeePerGas", "excessBlobGas", "gasUsed"];

    [Fact]
    public async Task A_used_anvil_begins_like_a_new_one()
    {
        Anvil first = await Anvil.StartAsync(Arguments);
        Uri address = first.Address;
        string[] expected = await FirstBlocksAsync(first);
        L1Receipt blobs = await first.SendAsync(Anvil.Rich, default, sidecar: Sidecars.Three);
        await first.GoToAsync((await first.HeadAsync()).Timestamp + 1_000_000);
        await first.AskAsync("anvil_setCode", Planted, "0x00");
        await first.AskAsync("anvil_setBlockTimestampInterval", 1_000);
        await first.AskAsync("evm_setAutomine", false);
        await first.QueueAsync(Anvil.Rich, default, 21_000);
        await first.AskAsync("anvil_setNextBlockBaseFeePerGas", "0xffffffffff");
        await first.DisposeAsync();

        long before = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        await using Anvil second = await Anvil.StartAsync(Arguments);

        Assert.Equal(address, second.Address);
        Assert.Equal(expected, await FirstBlocksAsync(second));
        long after = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        Assert.InRange((long)(await second.HeadAsync()).Timestamp, before - 2, after + 2);
        JsonElement receipt = await second.AskAsync("eth_getTransactionReceipt", blobs.TransactionHash.ToString());
        Assert.Equal(JsonValueKind.Null, receipt.ValueKind);
    }

    private static Task<JsonElement> LatestAsync(Anvil anvil) =>
        anvil.AskAsync("eth_getBlockByNumber", "latest", false);

    // State roots are not compared: the state holds block hashes, which depend on the time.
    private static async Task<string[]> FirstBlocksAsync(Anvil anvil)
    {
        JsonElement genesis = await LatestAsync(anvil);
        string deployer = $"{await anvil.AskAsync("eth_getCode", AnvilPool.Create2Deployer, "latest")}";
        string planted = $"{await anvil.AskAsync("eth_getCode", Planted, "latest")}";
        await anvil.SendAsync(Anvil.Rich, default, UInt256.One);
        JsonElement block = await LatestAsync(anvil);
        return
        [
            deployer, planted, $"{await anvil.AskAsync("eth_getBalance", Anvil.Rich.ToString(), "latest")}",
            .. Fields.Select(field => $"{field} {genesis.GetProperty(field)} {block.GetProperty(field)}"),
        ];
    }
}
