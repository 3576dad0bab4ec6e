using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Gateway.Tests.Support;
using Cloud.Replica.Events;

namespace Cloud.Gateway.Tests.Limits;

/// <summary>Valid transactions that make much data of little gas.</summary>
public sealed class HeavyBlockTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Logs_beyond_the_budget_leave_the_memory_and_are_still_served()
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 128);
        Transaction first = await chain.SendAsync(HeavyChain.Logger, 10_000);
        await chain.SealAsync();
        string receipt = (await chain.ResultAsync("eth_getTransactionReceipt", $"{first.Hash}")).GetRawText();
        WeakReference logs = WatchLogs(chain);

        for (int block = 0; block < 4; block++)
        {
            await chain.SendAsync(HeavyChain.Logger, 40_000);
            await chain.SendAsync(HeavyChain.Logger, 40_000);
            await chain.SealAsync();
        }

        GC.Collect();
        Assert.False(logs.IsAlive);
        Assert.Equal(receipt, (await chain.ResultAsync("eth_getTransactionReceipt", $"{first.Hash}")).GetRawText());
        Assert.All(
            chain.Node.View.Recent.Skip(1),
            static block => Assert.Equal(block.Header.ReceiptsRoot, Block.ReceiptsRootOf(block.Receipts)));
    }

    [Fact]
    public async Task Blocks_shrink_as_their_memory_runs_out_and_transfers_still_get_in()
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 16);
        await chain.SealAsync();
        List<Transaction> heavy = [];
        for (int block = 0; block < 4; block++)
        {
            heavy.Add(await chain.SendAsync(HeavyChain.Storer, 180));
            heavy.Add(await chain.SendAsync(HeavyChain.Storer, 180));
            Transaction transfer = chain.Transfer(1, (ulong)block);
            await chain.SendAsync(transfer);
            await chain.SealAsync();
            Assert.NotNull(chain.Node.View.FindTransaction(transfer.Hash));
        }

        Assert.InRange(heavy.Count(one => chain.Node.View.FindTransaction(one.Hash) is not null), 1, 6);
        Assert.True(chain.Node.Pool.TryGet(heavy[^1].Hash, out _));
    }

    [Fact]
    public async Task One_block_gives_all_its_logs_and_a_longer_range_is_told_to_ask_for_that_block()
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 1024);
        await chain.SendAsync(HeavyChain.Logger, 10_001);
        await chain.SealAsync();
        await chain.SealAsync();

        JsonElement logs = await chain.ResultAsync("eth_getLogs", new { fromBlock = "0x1", toBlock = "0x1" });
        (_, string refusal, _) = await chain.ErrorAsync("eth_getLogs", new { fromBlock = "0x1", toBlock = "0x2" });

        Assert.Equal(10_001, logs.GetArrayLength());
        Assert.Equal("query returned more than 10000 results. Try with this block range [0x1, 0x1].", refusal);
    }

    [Fact]
    public async Task A_polled_filter_misses_nothing_when_heavy_blocks_push_its_events_out()
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 80, static builder =>
            builder.Configuration["Gateway:Rpc:MaxResponseBytes"] = $"{8 << 20}");
        long start = chain.Node.Events.Newest;
        string logs = (await chain.ResultAsync("eth_newFilter", new { })).GetString()!;
        string blocks = (await chain.ResultAsync("eth_newBlockFilter")).GetString()!;
        for (int block = 0; block < 4; block++)
        {
            await chain.SendAsync(HeavyChain.Logger, 10_000);
            await chain.SealAsync();
        }

        Assert.IsType<Subscribing.TooOld>(chain.Node.Events.Subscribe(start));
        for (int block = 1; block <= 4; block++)
        {
            JsonElement part = await chain.ResultAsync("eth_getFilterChanges", logs);
            Assert.Equal(
                Enumerable.Repeat($"0x{block}", 10_000),
                part.EnumerateArray().Select(static log => log.GetProperty("blockNumber").GetString()));
        }

        await chain.SealAsync();
        Assert.Equal(0, (await chain.ResultAsync("eth_getFilterChanges", logs)).GetArrayLength());
        Assert.Equal(
            chain.Node.View.Recent.Skip(1).Select(static block => $"{block.Hash}"),
            (await chain.ResultAsync("eth_getFilterChanges", blocks)).Deserialize<string[]>()!);
    }

    [Fact]
    public async Task A_subscriber_gets_every_log_of_a_crowded_block()
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 1024);
        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        string id = await socket.SubscribeAsync("logs", new { address = $"{HeavyChain.Logger}" });

        await chain.SendAsync(HeavyChain.Logger, 30_000);
        await chain.SealAsync();

        for (int index = 0; index < 30_000; index++)
        {
            Assert.Equal($"0x{index:x}", (await socket.NextAsync(id)).GetProperty("logIndex").GetString());
        }
    }

    [Fact]
    public async Task A_flashblock_with_more_logs_than_a_queue_takes_closes_no_reader_of_the_stream()
    {
        await using HeavyChain chain = await HeavyChain.StartAsync(mebibytes: 1024, static builder =>
            builder.Configuration["Gateway:Push:MaxQueuedBytes"] = $"{2 << 20}");
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new UriBuilder(chain.Address) { Scheme = "ws", Path = "/flashblocks" }.Uri, Token);
        Transaction heavy = await chain.SendAsync(HeavyChain.Logger, 40_000);
        await chain.SealAsync();

        string frame;
        do
        {
            frame = await TestSocket.ReceiveAsync(socket);
            Assert.Null(socket.CloseStatus);
        }
        while (!frame.Contains($"{heavy.Raw}", StringComparison.Ordinal));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference WatchLogs(TestChain chain) =>
        new(chain.Node.View.Latest.Receipts[0].PackedLogs!.Read());
}
