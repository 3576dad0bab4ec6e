using System.Buffers;
using System.Net;
using System.Text.Json;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Gateway.Addresses;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Tests.Status;
using Cloud.Gateway.Tests.Support;
using Cloud.L1.Abi;
using Cloud.Replica.Options;
using Cloud.Replica.Views;
using Cloud.Storage.Lmdb;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>A chain of 72 blocks whose first one has a log and whose second one has a withdrawal.</summary>
public sealed class HistoryTests
{
    private const int Blocks = 72;
    private const int Pruned = 4444;
    private static readonly WorldStateOptions ShortState = new() { HistoryBlocks = 64 };

    [Fact]
    public async Task Blocks_receipts_and_logs_outlast_the_state_by_default()
    {
        await using StatusChain chain = await StartAsync(new ReplicaOptions { State = ShortState });
        (string logged, _) = await GrowAsync(chain);

        Assert.Equal(
            "0x1", (await chain.ResultAsync("eth_getTransactionReceipt", logged)).GetProperty("status").GetString());
        Assert.Equal(2, (await chain.ResultAsync("eth_getLogs", new { fromBlock = "0x0" })).GetArrayLength());
        (int code, string message, _) = await chain.ErrorAsync("eth_getBalance", chain.User(0).ToString(), "0x1");
        Assert.Equal(Pruned, code);
        Assert.Contains("the oldest block is 8", message, StringComparison.Ordinal);
        Assert.Equal(Pruned, (await chain.ErrorAsync("trace_transaction", logged)).Code);
        Assert.Equal(
            Pruned, (await chain.ErrorAsync("ots_getTransactionBySenderAndNonce", chain.User(0).ToString(), 0)).Code);

        JsonElement capabilities = await chain.ResultAsync("eth_capabilities");
        Assert.Equal("""{"disabled":false,"oldestBlock":"0x0"}""", capabilities.GetProperty("logs").GetRawText());
        Assert.Equal("0x8", capabilities.GetProperty("state").GetProperty("oldestBlock").GetString());
    }

    [Fact]
    public async Task A_history_says_from_which_block_on_a_rebuilt_index_has_internal_calls()
    {
        await using StatusChain chain = await StartAsync(new ReplicaOptions { State = ShortState });
        (string logged, _) = await GrowAsync(chain);
        ulong block = chain.Node.View.FindTransaction(Hash256.Parse(logged))!.Block.Number;
        AddressIndexer indexer = chain.Services.GetRequiredService<AddressIndexer>();

        // An index of another chain is built again.
        indexer.Index?.Add([], new IndexedRange(0, 2, default), 0);
        do
        {
            JsonElement page = await chain.ResultAsync("ots_searchTransactionsBefore", $"{chain.User(0)}", 0, 100);
            Assert.InRange(Convert.ToUInt64($"{page.GetProperty("internalCallsFrom")}", 16), block + 1, 9UL);
        }
        while (indexer.Step(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Without_the_blocks_before_a_snapshot_no_method_says_that_a_block_hash_is_unknown()
    {
        await using StatusChain chain = await StartAsync(new ReplicaOptions { State = ShortState });
        await GrowAsync(chain);
        BlockView[] blocks = [.. Enumerable.Range(0, Blocks + 1).Select(at => chain.Node.View.FindBlock((ulong)at)!)];
        await chain.RestartAsync(node =>
        {
            string folder = Directory.GetDirectories(node, "blocks", SearchOption.AllDirectories).Single();
            Directory.Delete(folder, recursive: true);
            using BlockStore kept = BlockStore.Open(folder, LmdbSyncMode.None);
            Array.ForEach(blocks[3..], one => kept.Append(new Block(one.Header, one.Transactions), one.Receipts));
        });

        (string hash, string user) = ($"{blocks[1].Hash}", $"{chain.User(0)}");
        foreach (object[] request in (object[][])
        [
            ["eth_getBlockByHash", hash, false], ["eth_getLogs", new { blockHash = hash }],
            ["eth_getBalance", user, hash], ["eth_getProof", user, Array.Empty<string>(), hash],
            ["eth_call", new { }, hash], ["eth_feeHistory", 1, hash],
            ["trace_block", hash], ["trace_filter", new { fromBlock = hash }],
        ])
        {
            Assert.Equal(
                (request[0], Pruned), (request[0], (await chain.ErrorAsync((string)request[0], request[1..])).Code));
        }
    }

    [Fact]
    public async Task What_is_pruned_is_error_4444_and_headers_and_withdrawals_stay()
    {
        WorldStateOptions archive = new() { HistoryBlocks = WorldStateOptions.AllBlocks };
        await using StatusChain chain = await StartAsync(new ReplicaOptions { BlockHistory = 64, State = archive });
        (string logged, string withdrawn) = await GrowAsync(chain);
        await TestChain.UntilAsync(() => chain.Node.View.Oldest == Blocks - 64);

        string first = (await chain.ResultAsync("eth_getHeaderByNumber", "0x1")).GetProperty("hash").GetString()!;
        string user = chain.User(0).ToString();
        foreach (object[] request in (object[][])
        [
            ["eth_getBlockByNumber", "0x1", false], ["eth_getBlockByHash", first, true],
            ["eth_getBlockReceipts", "0x1"],
            ["eth_getBlockTransactionCountByHash", first], ["eth_getTransactionByBlockNumberAndIndex", "0x1", "0x0"],
            ["eth_getTransactionByHash", logged], ["eth_getRawTransactionByHash", logged],
            ["eth_getTransactionReceipt", logged], ["eth_feeHistory", 1, "0x1"],
            ["eth_getLogs", new { fromBlock = "0x1" }], ["eth_getLogs", new { blockHash = first }],
            ["debug_getRawBlock", "0x1"], ["debug_traceTransaction", logged], ["debug_traceBlockByHash", first],
            ["trace_transaction", logged], ["trace_block", "0x1"], ["trace_filter", new { fromBlock = "0x1" }],
            ["ots_getBlockDetails", 1], ["ots_searchTransactionsAfter", user, 0, 10],
            ["ots_searchTransactionsBefore", user, 0, 10], ["base_transactionStatus", logged],
        ])
        {
            Assert.Equal(
                (request[0], Pruned), (request[0], (await chain.ErrorAsync((string)request[0], request[1..])).Code));
        }

        (int code, string message, _) = await chain.ErrorAsync("trace_filter", new { });
        Assert.Equal(Pruned, code);
        Assert.EndsWith("give fromBlock, which is 0 by default", message, StringComparison.Ordinal);
        await chain.GetAsync($"/api/v1/transactions/{logged}/withdrawals", HttpStatusCode.Gone);

        JsonElement genesis = await chain.ResultAsync("eth_getBlockByNumber", "0x0", true);
        string genesisHash = genesis.GetProperty("hash").GetString()!;
        Assert.Equal($"{genesis}", $"{await chain.ResultAsync("eth_getBlockByHash", genesisHash, true)}");
        Assert.Equal(0, (await chain.ResultAsync("eth_getBlockReceipts", "0x0")).GetArrayLength());

        // What never existed is no error: clients poll for receipts.
        Assert.Equal(
            JsonValueKind.Null, (await chain.ResultAsync("eth_getTransactionReceipt", $"0x{7:x64}")).ValueKind);
        Assert.Equal(JsonValueKind.Null, (await chain.ResultAsync("eth_getBlockByNumber", "0xfff", false)).ValueKind);
        Assert.Equal(0, (await chain.ResultAsync("eth_getLogs", new { fromBlock = "earliest" })).GetArrayLength());

        Assert.Equal("0x2",
            (await chain.ResultAsync("eth_getTransactionReceipt", withdrawn)).GetProperty("blockNumber").GetString());
        JsonElement passed = await chain.ResultAsync(
            "eth_getLogs", new { fromBlock = "0x0", address = Withdrawal.MessagePasser.ToString() });
        Assert.Equal(withdrawn, Assert.Single(passed.EnumerateArray()).GetProperty("transactionHash").GetString());

        // BLOCKHASH of block 1, and the state after it.
        Assert.Equal(
            first, (await chain.ResultAsync("eth_call", new { data = "0x6001405f5260205ff3" }, "latest")).GetString());
        Assert.Equal("0x1", (await chain.ResultAsync("eth_getTransactionCount", user, first)).GetString());
    }

    [Fact]
    public async Task A_fee_history_is_error_4444_if_its_block_is_pruned_during_the_request()
    {
        await using StatusChain chain = await StartAsync(new ReplicaOptions { BlockHistory = 64, State = ShortState });
        await chain.SendAsync(chain.Transfer(0, 0));
        await SettleUpToAsync(chain, Blocks / 2);
        using Utf8JsonWriter result = new(new HeldOutput(async () =>
        {
            await SettleUpToAsync(chain, Blocks);
            await TestChain.UntilAsync(() => chain.Node.View.Oldest > 1);
        }));
        RpcCall call = new(
            new RpcParameters(JsonElement.Parse("""[1, "0x1", [50]]""")), result, null!, new(chain.Node.View, null),
            TimeProvider.System, TestContext.Current.CancellationToken);

        RpcMethodTable methods = chain.Services.GetRequiredService<RpcMethodTable>();
        RpcError? error = await methods.Find("eth_feeHistory")!.Handler(call);

        Assert.True(chain.Node.View.Oldest > 1);
        Assert.Equal(Pruned, error?.Code);
    }

    private static Task<StatusChain> StartAsync(ReplicaOptions options) => StatusChain.StartAsync(
        options: options,
        change: genesis => genesis with
        {
            Accounts =
            [
                .. genesis.Accounts,
                new GenesisAccount(Withdrawal.MessagePasser, UInt256.Zero, 1, ContractArtifact.MessagePasser.Code),
            ],
        });

    private static async Task<(string Logged, string Withdrawn)> GrowAsync(StatusChain chain)
    {
        Hash256 logged = await chain.SendAsync(
            chain.Transfer(0, 0, gas: 100_000, value: 0, data: Convert.FromHexString(Contracts.Logger), creates: true));
        await chain.SealAsync();
        Hash256 withdrawn = await chain.SendAsync(chain.Transfer(1, 0, Withdrawal.MessagePasser, gas: 200_000));

        // A commit keeps the state of the commit before it, so none may be longer than the history.
        await SettleUpToAsync(chain, Blocks / 2);
        await SettleUpToAsync(chain, Blocks);
        return (logged.ToString(), withdrawn.ToString());
    }

    private static async Task SettleUpToAsync(StatusChain chain, ulong height)
    {
        while (chain.Node.View.Latest.Number < height)
        {
            await chain.SealAsync();
            if (chain.Node.View.Latest.Proposal!.Header.IsLast)
            {
                await chain.LandAsync(await chain.ProposeCheckpointAsync());
            }
        }

        await chain.FinalizeAsync();
        await TestChain.UntilAsync(() => chain.Node.View.Recent[0].Number == height, () => $"{chain.Node.View.Tips}");
    }

    /// <summary>Holds a method up when it begins to write its answer, until some work is done.</summary>
    private sealed class HeldOutput(Func<Task> meanwhile) : IBufferWriter<byte>
    {
        private readonly ArrayBufferWriter<byte> _bytes = new();
        private readonly Lazy<Task> _work = new(() => Task.Run(meanwhile));

        public void Advance(int count) => _bytes.Advance(count);

        public Span<byte> GetSpan(int sizeHint) => GetMemory(sizeHint).Span;

        public Memory<byte> GetMemory(int sizeHint)
        {
            _work.Value.GetAwaiter().GetResult();
            return _bytes.GetMemory(sizeHint);
        }
    }
}
