using System.Text.Json.Nodes;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>L1 blocks that strangers fill.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ForeignBlockTests : IAsyncLifetime
{
    private const string Noisy = "0xe1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1";

    /// <summary>A hash in a JSON array: its digits, 0x, two quotes and a comma.</summary>
    private const int HashLength = 69;

    private Anvil _anvil = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _anvil = await Anvil.StartAsync();

    public ValueTask DisposeAsync() => _anvil.DisposeAsync();

    [Theory]
    [InlineData(null, 0)]
    [InlineData("eth_getHeaderBy", 0)]
    [InlineData("erigon_getHeaderBy", 0)]
    [InlineData("debug_getRawHeader", 0)]
    [InlineData("none", HashLength)]
    public async Task The_bytes_read_for_a_block_without_the_rollups_events_do_not_depend_on_its_size(
        string? headerMethods, int bytesPerTransaction)
    {
        const int More = 40;
        TestRollup rollup = await TestRollup.StartAsync(_anvil);
        await using L1Front front = await L1Front.StartAsync(_anvil.Address);
        front.HeaderMethods = headerMethods;
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([front.Address], TimeProvider.System);
        WatcherOptions options = new() { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash };
        RollupWatcher watcher = new(new L1Client(rpc), options);
        while (watcher.View is null)
        {
            await watcher.PollAsync(Cancel);
        }

        // LOG1 with the gas that is left as the topic, until little is left. Some thousands fill the bloom.
        await _anvil.AskAsync("anvil_setCode", Noisy, "0x5b5a5f5fa16127105a115f5700");
        await _anvil.AskAsync("evm_setAutomine", false);

        long small = await BytesForAsync(transactions: 1);
        long large = await BytesForAsync(transactions: 1 + More);

        // Only the digits of quantities differ.
        Assert.InRange(large - small - (More * bytesPerTransaction), -32, 32);
        Assert.InRange(small, 1, 8_192);

        async Task<long> BytesForAsync(int transactions)
        {
            for (int i = 0; i < transactions; i++)
            {
                await _anvil.QueueAsync(Address.Parse(Noisy), default, i == 0 ? 6_000_000UL : 100_000UL);
            }

            await _anvil.AskAsync("evm_mine");
            long before = front.Bytes;
            await watcher.PollAsync(Cancel);
            Assert.Equal((await _anvil.HeadAsync()).Hash, watcher.View!.Head.Hash);
            Assert.True(watcher.View.Head.LogsBloom.MayContain(rollup.Address.ToArray()));
            return front.Bytes - before;
        }
    }

    [Fact]
    public async Task Receipts_in_the_form_of_a_later_fork_do_not_matter()
    {
        TestRollup rollup = await TestRollup.StartAsync(_anvil);
        LyingRpc forked = new(_anvil.Rpc)
        {
            Lie = (method, _) => method.Contains("Receipt", StringComparison.Ordinal)
                ? new JsonArray(new JsonObject { ["type"] = "0x6", ["frameReceipts"] = new JsonArray() })
                : null,
        };
        await rollup.ProposeInAsync(1);
        WatcherOptions options = new() { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash };
        RollupWatcher watcher = new(new L1Client(forked), options);

        await watcher.PollAsync(Cancel);

        Assert.Equal(1UL, watcher.View!.State.Pending.Number);
    }
}
