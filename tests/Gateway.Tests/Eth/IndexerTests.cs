using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Tests.Status;
using Cloud.Gateway.Tests.Support;
using Cloud.Protocol.Deposits;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>What indexers read: traces of every transaction, and filters that follow reorganisations.</summary>
public sealed class IndexerTests
{
    private static readonly Address Sender = Address.Parse("0x00000000000000000000000000000000000000a1");
    private static readonly Address Receiver = Address.Parse("0x00000000000000000000000000000000000000a2");

    [Theory]
    [InlineData(9, 30_000, "insufficient balance for transfer")]
    [InlineData(1, 20_000, "out of gas")]
    public async Task A_deposit_that_cannot_begin_has_a_whole_trace_in_every_tracer(ulong sent, ulong gas, string error)
    {
        await using StatusChain chain = await StatusChain.StartAsync();

        // It mints 5 wei. The high half of the value is one more than what it sends.
        UInt256 value = ((UInt256)(sent + 1) << 128) + 5;
        chain.Inbox = Inbox.Empty.Add(new InboxMessage(1, Sender, Receiver, value, gas, new byte[] { 0xab }));
        for (int i = 0; i < 3; i++)
        {
            await chain.L1BlockAsync();
        }

        await chain.SealAsync();
        JsonElement deposit = await chain.ResultAsync("eth_getTransactionByBlockNumberAndIndex", "0x1", "0x0");
        Assert.False(deposit.TryGetProperty("isSystemTx", out _));
        string hash = deposit.GetProperty("hash").GetString()!;

        (string from, string to, string wei, string limit) = ($"{Sender}", $"{Receiver}", $"0x{sent:x}", $"0x{gas:x}");
        Same(
            new { type = "CALL", from, to, value = wei, gas = limit, gasUsed = limit, input = "0xab", error },
            await chain.ResultAsync("debug_traceTransaction", hash, new { tracer = "callTracer" }));
        JsonElement flat = Assert.Single((await chain.ResultAsync(
            "debug_traceTransaction", hash, new { tracer = "flatCallTracer" })).EnumerateArray());
        Same(
            new { callType = "call", from, to, value = wei, gas = limit, input = "0xab" },
            flat.GetProperty("action"));
        Assert.Equal(error, flat.GetProperty("error").GetString());
        Same(
            new { gas, failed = true, returnValue = "0x", structLogs = Array.Empty<int>() },
            await chain.ResultAsync("debug_traceTransaction", hash));

        JsonElement touched = await chain.ResultAsync(
            "debug_traceTransaction", hash,
            new { tracer = "prestateTracer", tracerConfig = new { includeEmpty = true } });
        Assert.All([Sender, Receiver], account => Same(new { balance = "0x0" }, touched.GetProperty($"{account}")));
        JsonElement diff = await chain.ResultAsync(
            "debug_traceTransaction", hash, new { tracer = "prestateTracer", tracerConfig = new { diffMode = true } });
        Dictionary<string, object> post = new() { [from] = new { balance = "0x5", nonce = 1 } };
        Same(new { pre = new { }, post }, diff);

        Same(
            new[] { new { type = "CALL", depth = 0, from, to, value = wei, input = "0xab", output = "0x" } },
            await chain.ResultAsync("ots_traceTransaction", hash));
        Assert.Equal(0, (await chain.ResultAsync("ots_getInternalOperations", hash)).GetArrayLength());
        JsonElement replayed =
            (await chain.ResultAsync("trace_replayBlockTransactions", "0x1", (string[])["trace", "stateDiff"]))[0];
        Assert.Equal(1, replayed.GetProperty("trace").GetArrayLength());
        JsonElement balance = replayed.GetProperty("stateDiff").GetProperty(from).GetProperty("balance");
        Same(new { from = "0x0", to = "0x5" }, balance.GetProperty("*"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Subscribers_learn_of_a_broken_promise_and_its_pending_logs_are_taken_back(bool isSealed)
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        string logs = await socket.SubscribeAsync("pendingLogs", new { });
        string broken = await socket.SubscribeAsync("brokenPromises");
        Hash256 sent = await chain.SendAsync(chain.Transfer(
            0, 0, gas: 100_000, value: 0, data: Convert.FromHexString(Contracts.Logger), creates: true));
        await chain.FlashblockAsync();
        await (isSealed ? chain.SealAsync() : chain.AbandonAsync());
        Assert.Equal(($"{sent}", false), Summary(await socket.NextAsync(logs)));

        // Its slot never gets to L1, and a later one builds the same height.
        chain.Manual!.Advance(TimeSpan.FromSeconds(60));
        await chain.L1BlockAsync();
        await chain.FlashblockAsync();

        Assert.Equal(($"{sent}", true), Summary(await socket.NextAsync(logs)));
        JsonElement pushed = await socket.NextAsync(broken);
        JsonElement report = (await chain.GetUntilAsync(
                $"/api/v1/transactions/{sent}", static status => status.GetProperty("broken").GetArrayLength() > 0))
            .GetProperty("broken")[0];
        Assert.Equal($"{sent}", pushed.GetProperty("transaction").GetString());
        Assert.True(JsonElement.DeepEquals(report.GetProperty("reason"), pushed.GetProperty("reason")));

        static (string, bool) Summary(JsonElement log) =>
            (log.GetProperty("transactionHash").GetString()!, log.GetProperty("removed").GetBoolean());
    }

    [Fact]
    public async Task A_reorganisation_removes_logs_before_they_come_again_in_filters_and_subscriptions_alike()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        string subscription = await socket.SubscribeAsync("logs", new { });
        string eager = (await chain.ResultAsync("eth_newFilter", new { })).GetString()!;
        string late = (await chain.ResultAsync("eth_newFilter", new { })).GetString()!;
        string blocks = (await chain.ResultAsync("eth_newBlockFilter")).GetString()!;
        await chain.SendAsync(chain.Transfer(
            0, 0, gas: 100_000, value: 0, data: Convert.FromHexString(Contracts.Logger), creates: true));
        await chain.SealAsync();
        string lost = chain.Node.View.Latest.Hash.ToString();
        Assert.Equal((lost, false), Summary(await socket.NextAsync(subscription)));
        Assert.Equal([(lost, false)], await PollAsync(eager));

        // Its slot never gets to L1.
        chain.Manual!.Advance(TimeSpan.FromSeconds(60));
        await chain.L1BlockAsync();
        Assert.Equal((lost, true), Summary(await socket.NextAsync(subscription)));
        Assert.Equal([(lost, true)], await PollAsync(eager));

        await chain.SealAsync();
        string kept = chain.Node.View.Latest.Hash.ToString();
        Assert.Equal((kept, false), Summary(await socket.NextAsync(subscription)));
        Assert.Equal([(kept, false)], await PollAsync(eager));
        Assert.Equal([(lost, false), (lost, true), (kept, false)], await PollAsync(late));
        Same((string[])[lost, kept], await chain.ResultAsync("eth_getFilterChanges", blocks));

        async Task<List<(string, bool)>> PollAsync(string filter) =>
            [.. (await chain.ResultAsync("eth_getFilterChanges", filter)).EnumerateArray().Select(Summary)];

        static (string, bool) Summary(JsonElement log) =>
            (log.GetProperty("blockHash").GetString()!, log.GetProperty("removed").GetBoolean());
    }

    [Fact]
    public async Task A_filter_of_pending_transactions_gives_them_whole_on_request()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string whole = (await chain.ResultAsync("eth_newPendingTransactionFilter", true)).GetString()!;
        string hashes = (await chain.ResultAsync("eth_newPendingTransactionFilter")).GetString()!;
        string hash = (await chain.SendAsync(chain.Transfer(0, 0))).ToString();
        JsonElement pending = await chain.ResultAsync("eth_getTransactionByHash", hash);
        await chain.SealAsync();
        Same(new[] { pending }, await chain.ResultAsync("eth_getFilterChanges", whole));
        Same(new[] { hash }, await chain.ResultAsync("eth_getFilterChanges", hashes));
        Assert.Equal(-32602, (await chain.ErrorAsync("eth_newPendingTransactionFilter", "yes")).Code);
    }

    [Fact]
    public async Task The_trace_methods_give_flat_calls_state_diffs_and_filtered_pages()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address counter = await chain.DeployAsync(Contracts.Counter, 0, 0);
        Address forwarder = await chain.DeployAsync(Contracts.Forwarder, 0, 1);
        await chain.SealAsync();
        byte[] target = [.. new byte[12], .. counter.ToArray()];
        string hash = (await chain.SendAsync(chain.Transfer(1, 0, forwarder, 0, 200_000, target))).ToString();
        await chain.SealAsync();

        JsonElement calls = await chain.ResultAsync("trace_transaction", hash);
        Assert.Equal([$"{forwarder}", $"{counter}"],
            calls.EnumerateArray().Select(call => call.GetProperty("action").GetProperty("to").GetString()));

        // Only in go-ethereum's tracer does the first call have the intrinsic gas.
        JsonElement geth = await chain.ResultAsync("debug_traceTransaction", hash, new { tracer = "flatCallTracer" });
        Assert.Equal($"0x{200_000:x}", geth[0].GetProperty("action").GetProperty("gas").GetString());
        Same(geth[1], calls[1]);
        Same(calls, await chain.ResultAsync("trace_block", "0x2"));
        Assert.Equal(0, (await chain.ResultAsync("trace_block", "0x0")).GetArrayLength());
        Assert.Equal(JsonValueKind.Null, (await chain.ResultAsync("trace_transaction", $"0x{7:x64}")).ValueKind);

        Assert.Equal(4, (await chain.ResultAsync("trace_filter", new { fromBlock = "0x0" })).GetArrayLength());
        Same(new[] { calls[0] },
            await chain.ResultAsync("trace_filter", new { fromBlock = "0x0", after = 2, count = 1 }));
        (string[] fromAddress, string[] toAddress) = ([$"{forwarder}"], [$"{counter}"]);
        Same(new[] { calls[1] },
            await chain.ResultAsync("trace_filter", new { fromBlock = "0x0", fromAddress, toAddress }));
        Assert.Equal(2, (await chain.ResultAsync(
            "trace_filter", new { fromBlock = "0x0", fromAddress, toAddress, mode = "union" })).GetArrayLength());

        JsonElement replayed = await chain.ResultAsync("trace_replayTransaction", hash, (string[])["stateDiff"]);
        Same(new[] { replayed },
            await chain.ResultAsync("trace_replayBlockTransactions", "0x2", (string[])["stateDiff"]));
        Assert.Equal(($"0x{1:x64}", 0),
            (replayed.GetProperty("output").GetString(), replayed.GetProperty("trace").GetArrayLength()));
        Dictionary<string, object> slot = new() { ["*"] = new { from = $"0x{0:x64}", to = $"0x{1:x64}" } };
        Dictionary<string, object> storage = new() { [$"0x{5:x64}"] = slot };
        Same(
            new { balance = "=", code = "=", nonce = "=", storage },
            replayed.GetProperty("stateDiff").GetProperty($"{counter}"));
    }

    [Fact]
    public async Task What_the_trace_methods_cannot_do_is_refused_by_name()
    {
        await using TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Configuration["Gateway:Rpc:MaxTraceBlocks"] = "1");
        await chain.SealAsync();
        foreach ((string words, object[] request) in ((string, object[])[])
        [
            ("max block range 1 (MaxTraceBlocks)", ["trace_filter", new { fromBlock = "0x0" }]),
            ("block not found: 0x9", ["trace_filter", new { toBlock = "0x9" }]),
            ("fromBlock is above toBlock", ["trace_filter", new { fromBlock = "0x1", toBlock = "0x0" }]),
            ("topics", ["trace_filter", new { topics = 1 }]),
            ("count", ["trace_filter", new { count = -1 }]),
            ("mode", ["trace_filter", new { mode = 1 }]),
            ("toAddress", ["trace_filter", new { toAddress = "0x12" }]),
            ("vmTrace", ["trace_replayBlockTransactions", "0x1", (string[])["steps"]]),
            ("\"nothing\" not found", ["debug_traceBlockByNumber", "0x1",
                new { tracer = "muxTracer", tracerConfig = new { nothing = new { } } }]),
            ("once at most", ["debug_traceBlockByNumber", "0x1",
                new { tracer = "muxTracer", tracerConfig = new { muxTracer = new { } } }]),
        ])
        {
            Assert.Contains(
                words, (await chain.ErrorAsync((string)request[0], request[1..])).Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_mux_tracer_gives_what_each_tracer_gives_alone()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address counter = await chain.DeployAsync(Contracts.Counter, 0, 0);
        object call = new { from = $"{chain.User(1)}", to = $"{counter}", data = "0x12345678" };
        Dictionary<string, object?> tracers = new()
        {
            ["callTracer"] = new { withLog = true },
            ["prestateTracer"] = new { diffMode = true },
            ["4byteTracer"] = null,
        };
        JsonElement all = await chain.ResultAsync(
            "debug_traceCall", call, "latest", new { tracer = "muxTracer", tracerConfig = tracers });
        Assert.Equal(tracers.Keys, all.EnumerateObject().Select(result => result.Name));
        foreach ((string tracer, object? tracerConfig) in tracers)
        {
            Same(await chain.ResultAsync("debug_traceCall", call, "latest", new { tracer, tracerConfig }),
                all.GetProperty(tracer));
        }
    }

    [Fact]
    public async Task The_tracer_of_bundlers_gives_each_frames_opcodes_slots_and_code_reads()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address counter = await chain.DeployAsync(Contracts.Counter, 0, 0);

        // TIMESTAMP; GAS alone; a hash of one byte; a test for code at 0xb1; the code hash of 0xb2; TSTORE; a call.
        string code = $"0x42505a5060015f205060b13b155060b23f505f5f5d5f5f5f5f5f73{$"{counter}"[2..]}5af1";
        Dictionary<string, object> stateOverrides = new() { [$"{Receiver}"] = new { code } };
        object call = new { to = $"{Receiver}" };
        JsonElement root = await chain.ResultAsync(
            "debug_traceCall", call, "latest", new { tracer = "erc7562Tracer", stateOverrides });
        Dictionary<string, int> used = ((string[])["0x42", "0x5a", "0x20", "0x3b", "0x3f", "0x5d", "0xf1", "0x0"])
            .ToDictionary(opcode => opcode, _ => 1);
        Same(used, root.GetProperty("usedOpcodes"));
        Same((string[])[$"0x{0xb2:x40}"], root.GetProperty("extCodeAccessInfo"));
        Same((string[])["0x00"], root.GetProperty("keccak"));
        Same(new { contractSize = Contracts.Counter.Length / 2, opcode = 0xf1 },
            root.GetProperty("contractSize").GetProperty($"{counter}"));
        Same(Slot(0, 1), root.GetProperty("accessedSlots").GetProperty("transientWrites"));
        Same(
            new { reads = Slot(5, (string[])[$"0x{0:x64}"]), writes = Slot(5, 1), transientReads = new { },
                transientWrites = new { } },
            root.GetProperty("calls")[0].GetProperty("accessedSlots"));
        Assert.False(root.GetProperty("outOfGas").GetBoolean());

        object tracerConfig = new { ignoredOpcodes = (string[])["0x42"] };
        JsonElement counted = (await chain.ResultAsync(
            "debug_traceCall", call, "latest", new { tracer = "erc7562Tracer", stateOverrides, tracerConfig }))
            .GetProperty("usedOpcodes");
        Assert.Equal((false, 5), (counted.TryGetProperty("0x42", out _), counted.GetProperty("0x50").GetInt32()));

        static Dictionary<string, object> Slot(int slot, object value) => new() { [$"0x{slot:x64}"] = value };
    }

    private static void Same(object expected, JsonElement actual)
    {
        JsonElement wanted = JsonSerializer.SerializeToElement(expected);
        Assert.True(JsonElement.DeepEquals(wanted, actual), $"expected {wanted}\nactual {actual}");
    }
}
