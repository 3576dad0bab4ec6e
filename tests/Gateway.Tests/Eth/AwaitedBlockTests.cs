using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>Which requests keep a resting chain building for a while after a transaction.</summary>
public sealed class AwaitedBlockTests
{
    [Fact]
    public async Task Each_way_to_wait_for_blocks_counts_and_reading_the_past_does_not()
    {
        ManualTime time = new();
        await using TestChain chain = await TestChain.StartAsync(time);
        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        string blocks = $"{await chain.ResultAsync("eth_newBlockFilter")}";
        string transactions = $"{await chain.ResultAsync("eth_newPendingTransactionFilter")}";
        foreach ((bool waits, string method, object[] parameters) in ((bool, string, object[])[])
        [
            (true, "eth_blockNumber", []),
            (true, "eth_getBlockByNumber", ["latest", false]),
            (true, "eth_getBlockByNumber", ["0x1", false]),
            (true, "eth_getHeaderByNumber", ["latest"]),
            (true, "eth_getFilterChanges", [blocks]),
            (true, "eth_subscribe", ["newHeads"]),
            (false, "eth_getBlockByNumber", ["0x0", false]),
            (false, "eth_getBlockByNumber", ["finalized", false]),
            (false, "eth_getFilterChanges", [transactions]),
            (false, "eth_getBalance", [$"{chain.User(0)}", "latest"]),
        ])
        {
            time.Advance(TimeSpan.FromMilliseconds(10));
            DateTimeOffset before = chain.Node.AwaitedAt;
            await socket.CallAsync(method, parameters);
            Assert.True(waits == chain.Node.AwaitedAt > before, $"{method} {string.Join(' ', parameters)}");
        }
    }
}
