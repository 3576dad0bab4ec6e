using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Explorer.Tracing;
using Cloud.Gateway.Tests.Support;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>Each parameter of go-ethereum has its effect here too, or an error names it.</summary>
public sealed class GethParameterTests
{
    private const string Somebody = "0x00000000000000000000000000000000000000cc";
    private const string Nobody = "0x00000000000000000000000000000000000000cd";

    [Fact]
    public async Task A_traced_call_with_txIndex_runs_before_that_transaction()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address counter = await chain.DeployAsync(Contracts.Counter, 0, 0);
        await chain.SealAsync();
        for (ulong nonce = 0; nonce < 3; nonce++)
        {
            await chain.SendAsync(chain.Transfer(1, nonce, counter, 0, 100_000));
        }

        await chain.SealAsync();
        object call = new { to = $"{counter}" };
        foreach ((string? txIndex, int count) in ((string?, int)[])[("0x0", 1), ("0x2", 3), (null, 4)])
        {
            JsonElement trace =
                await chain.ResultAsync("debug_traceCall", call, "0x2", new { tracer = "callTracer", txIndex });
            Assert.Equal($"0x{count:x64}", trace.GetProperty("output").GetString());
        }

        await RefusedAsync(chain, "index 3 out of range", "debug_traceCall", call, "0x2", new { txIndex = "0x3" });
        await RefusedAsync(chain, "txIndex", "debug_traceCall", call, "0x0", new { txIndex = "0x0" });
        await RefusedAsync(chain, "txIndex", "debug_traceCall", call, "0x2", new { txIndex = true });
    }

    [Fact]
    public async Task A_trace_ends_at_the_timeout_of_its_request()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string hash = $"{await chain.SendAsync(chain.Transfer(0, 0))}";
        await chain.SealAsync();
        object[][] requests =
        [
            ["debug_traceTransaction", hash], ["debug_traceBlockByNumber", "0x1"],
            ["debug_traceCall", new { to = Somebody }, "latest"],
        ];
        foreach (object[] request in requests)
        {
            await chain.ResultAsync((string)request[0], With("1m30s"));
            await RefusedAsync(chain, "execution timeout", (string)request[0], With("0s"));
            await RefusedAsync(chain, "timeout: a duration", (string)request[0], With("5"));

            object[] With(string timeout) => [.. request[1..], new { tracer = "callTracer", timeout }];
        }
    }

    [Theory]
    [InlineData("1h2m3.5s", 3_723_500d)]
    [InlineData("300ms", 300d)]
    [InlineData("2000us", 2d)]
    [InlineData("0", 0d)]
    [InlineData("99999999999999999999h", 86_400_000d)]
    [InlineData("-1s", null)]
    [InlineData("1 s", null)]
    [InlineData("", null)]
    public void Durations_are_read_as_Go_writes_them(string text, double? milliseconds) =>
        Assert.Equal(milliseconds, GoDuration.Parse(text)?.TotalMilliseconds);

    [Fact]
    public async Task The_prestate_has_code_hashes_and_delegated_code_and_empty_accounts_on_request()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string counter = $"{await chain.DeployAsync(Contracts.Counter, 0, 0)}";
        Dictionary<string, object> stateOverrides = new() { [Somebody] = new { code = $"0xef0100{counter[2..]}" } };

        JsonElement state = await TraceAsync(new { disableCode = true });
        Assert.False(state.TryGetProperty(Nobody, out _));
        Assert.False(state.GetProperty(counter).TryGetProperty("code", out _));
        Assert.Equal(
            $"{Keccak256.Hash(Convert.FromHexString(Contracts.Counter))}",
            state.GetProperty(counter).GetProperty("codeHash").GetString());
        Assert.True(state.GetProperty(Somebody).TryGetProperty("storage", out _));
        Assert.False((await TraceAsync(new { disableStorage = true })).GetProperty(Somebody)
            .TryGetProperty("storage", out _));
        Assert.True((await TraceAsync(new { includeEmpty = true })).TryGetProperty(Nobody, out _));

        // The outer disableStorage is the opcode logger's.
        Task<JsonElement> TraceAsync(object tracerConfig) => chain.ResultAsync(
            "debug_traceCall", new { from = Nobody, to = Somebody }, "latest",
            new { tracer = "prestateTracer", tracerConfig, stateOverrides, disableStorage = true });
    }

    [Fact]
    public async Task Preimages_are_traced_and_the_input_of_a_precompile_is_no_selector()
    {
        await using TestChain chain = await TestChain.StartAsync();

        // Hashes the byte 0xab, and a zero from beyond the memory.
        Dictionary<string, object> stateOverrides = new() { [Somebody] = new { code = "0x60ab5f526002601f20" } };
        JsonProperty preimage = Assert.Single((await chain.ResultAsync(
            "debug_traceCall", new { to = Somebody }, "latest",
            new { tracer = "keccak256PreimageTracer", stateOverrides })).EnumerateObject());
        Assert.Equal(($"{Keccak256.Hash([0xab, 0])}", "0xab00"), (preimage.Name, preimage.Value.GetString()));

        foreach ((string to, string counts) in ((string, string)[])
            [(Somebody, """{"0x12345678-1":1}"""), ($"0x{4:x40}", "{}")])
        {
            Assert.Equal(counts, (await chain.ResultAsync(
                "debug_traceCall", new { to, data = "0x1234567890" }, "latest", new { tracer = "4byteTracer" }))
                .GetRawText());
        }
    }

    [Fact]
    public async Task A_simulated_block_has_the_beacon_root_that_is_asked_for()
    {
        await using TestChain chain = await TestChain.StartAsync();
        const ulong Time = 4_000_000_000;
        string beaconRoot = $"0x{7:x64}";
        object[] calls = [new { to = "0x000F3df6D732807Ef1319fB7B8bB8522d0Beac02", data = $"0x{Time:x64}" }];
        object blockOverrides = new { beaconRoot, time = $"0x{Time:x}", withdrawals = Array.Empty<int>() };
        JsonElement block = (await chain.ResultAsync(
            "eth_simulateV1", new { blockStateCalls = new[] { new { blockOverrides, calls } } }))[0];
        Assert.Equal(beaconRoot, block.GetProperty("parentBeaconBlockRoot").GetString());
        Assert.Equal(beaconRoot, block.GetProperty("calls")[0].GetProperty("returnData").GetString());
    }

    [Fact]
    public async Task A_tip_needs_no_fee_cap_and_a_block_count_may_be_decimal()
    {
        await using TestChain chain = await TestChain.StartAsync();
        await chain.SealAsync();
        object call = new { from = $"{chain.User(0)}", to = Somebody, maxPriorityFeePerGas = "0x1" };
        JsonElement filled = (await chain.ResultAsync("eth_fillTransaction", call)).GetProperty("tx");
        Assert.Equal("0x1", filled.GetProperty("maxPriorityFeePerGas").GetString());
        Assert.Equal(
            "0x5208", (await chain.ResultAsync("eth_createAccessList", call)).GetProperty("gasUsed").GetString());
        JsonElement history = await chain.ResultAsync("eth_feeHistory", "2", "latest");
        Assert.Equal(2, history.GetProperty("gasUsedRatio").GetArrayLength());
        Assert.Equal(0, (await chain.ResultAsync("eth_pendingTransactions")).GetArrayLength());
    }

    [Fact]
    public async Task An_authorization_or_an_access_list_that_lacks_a_field_is_refused_by_its_name()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string[] fields = ["chainId", "address", "nonce", "yParity", "r", "s"];
        foreach (string lacking in fields)
        {
            object[] authorizationList = [fields.Except([lacking])
                .ToDictionary(static name => name, static name => name == "address" ? $"{Somebody}" : "0x1")];
            await RefusedAsync(
                chain, $" {lacking}: the required", "eth_estimateGas", new { to = Somebody, authorizationList });
        }

        object[] accessList = [new { storageKeys = Array.Empty<string>() }];
        await RefusedAsync(chain, "address: the required", "eth_call", new { to = Somebody, accessList });
    }

    [Fact]
    public async Task The_receipt_of_a_deployment_that_reverts_has_the_address()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Hash256 hash =
            await chain.SendAsync(chain.Transfer(0, 0, gas: 100_000, data: [0x5f, 0x5f, 0xfd], creates: true));
        await chain.SealAsync();
        JsonElement receipt = await chain.ResultAsync("eth_getTransactionReceipt", $"{hash}");
        Assert.Equal(
            ("0x0", $"{Execution.Evm.VirtualMachine.ContractAddress(chain.User(0), 0)}"),
            (receipt.GetProperty("status").GetString(), receipt.GetProperty("contractAddress").GetString()));
    }

    [Fact]
    public async Task Parameters_and_methods_without_an_effect_here_are_refused_by_name()
    {
        await using TestChain chain = await TestChain.StartAsync();
        object call = new { to = Somebody };
        object withdrawals = new { withdrawals = new[] { new { amount = "0x1" } } };
        object[] authorizationList =
            [new { chainId = "0x0", address = Somebody, nonce = "0x0", yParity = "0x0", r = "0x1", s = "0x1" }];
        foreach ((string words, object?[] request) in ((string, object?[])[])
        [
            ("beaconRoot", ["eth_call", call, "latest", null, new { beaconRoot = $"0x{1:x64}" }]),
            ("withdrawals", ["eth_estimateGas", call, "latest", null, withdrawals]),
            ("withdrawals",
                ["eth_simulateV1", new { blockStateCalls = new[] { new { blockOverrides = withdrawals } } }]),
            ("overrides", ["debug_traceCall", call, "latest", new { overrides = new { osakaTime = 0 } }]),
            ("includeEmpty", ["debug_traceCall", call, "latest",
                new { tracer = "prestateTracer", tracerConfig = new { diffMode = true, includeEmpty = true } }]),
            ("authorizationList", ["eth_fillTransaction", new { to = Somebody, gasPrice = "0x1", authorizationList }]),
            ("knownAccounts", ["eth_sendRawTransaction", "0x00", new { knownAccounts = new { } }]),
            ("toBlock", ["eth_newFilter", new { toBlock = "finalized" }]),
            ("fromBlock is above", ["eth_newFilter", new { fromBlock = "0x2", toBlock = "0x1" }]),
            ("debug_storageRangeAt", ["debug_storageRangeAt"]),
            ("eth_sendTransaction", ["eth_sendTransaction", call]),
        ])
        {
            await RefusedAsync(chain, words, (string)request[0]!, request[1..]);
        }

        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        foreach ((string words, string kind, object argument) in ((string, string, object)[])
        [
            ("blockHash", "logs", new { blockHash = $"0x{1:x64}" }),
            ("toBlock", "logs", new { toBlock = "safe" }),
            ("no argument", "newHeads", new { includeTransactions = true }),
            ("hashes", "transactionReceipts", new { hashes = 1 }),
            ("at most 200", "transactionReceipts", new { transactionHashes = Enumerable.Repeat($"0x{1:x64}", 201) }),
        ])
        {
            JsonElement error = (await socket.CallAsync("eth_subscribe", kind, argument)).GetProperty("error");
            Assert.Contains(words, error.GetProperty("message").GetString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Subscriptions_give_receipts_by_block_and_logs_within_their_range()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Address logger = await chain.DeployAsync(Contracts.Logger, 0, 0);
        await chain.SealAsync();
        Transaction[] sent = [.. Enumerable.Range(0, 4).Select(i => chain.Transfer(1, (ulong)i, logger, 0, 50_000))];
        await using TestSocket socket = await TestSocket.OpenAsync(chain.Address);
        string logs = await socket.SubscribeAsync("logs", new { fromBlock = "0x3", toBlock = "0x3" });
        string all = await socket.SubscribeAsync("transactionReceipts");
        string some = await socket.SubscribeAsync(
            "transactionReceipts", new { transactionHashes = new[] { $"{sent[1].Hash}", $"{sent[3].Hash}" } });
        foreach (Transaction[] block in (Transaction[][])[sent[..2], [sent[2]], [sent[3]]])
        {
            foreach (Transaction transaction in block)
            {
                await chain.SendAsync(transaction);
            }

            await chain.SealAsync();
        }

        Assert.True(JsonElement.DeepEquals(
            await chain.ResultAsync("eth_getBlockReceipts", "0x2"), await socket.NextAsync(all)));
        foreach (Transaction wanted in (Transaction[])[sent[1], sent[3]])
        {
            Assert.True(JsonElement.DeepEquals(
                await chain.ResultAsync("eth_getTransactionReceipt", $"{wanted.Hash}"),
                Assert.Single((await socket.NextAsync(some)).EnumerateArray())));
        }

        // The logs of block 4 would have come before its receipts.
        Assert.Equal("0x3", (await socket.NextAsync(logs)).GetProperty("blockNumber").GetString());
        Assert.False(socket.TryNext(logs, out _));
    }

    [Fact]
    public async Task The_block_hash_of_an_early_receipt_never_leads_to_a_later_block()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string first = $"{await chain.SendAsync(chain.Transfer(0, 0))}";
        await chain.FlashblockAsync();
        string blockHash =
            (await chain.ResultAsync("eth_getTransactionReceipt", first)).GetProperty("blockHash").GetString()!;
        await chain.SealAsync();
        await chain.SendAsync(chain.Transfer(0, 1));
        await chain.FlashblockAsync();

        Assert.Equal(JsonValueKind.Null, (await chain.ResultAsync("eth_getBlockByHash", blockHash, false)).ValueKind);
        Assert.Equal(JsonValueKind.Null, (await chain.ResultAsync("eth_getBlockReceipts", blockHash)).ValueKind);
        await RefusedAsync(chain, "unknown block", "eth_getLogs", new { blockHash });
        await RefusedAsync(chain, "header not found", "eth_getBalance", Somebody, new { blockHash });
    }

    private static async Task RefusedAsync(TestChain chain, string words, string method, params object?[] parameters) =>
        Assert.Contains(words, (await chain.ErrorAsync(method, parameters)).Message, StringComparison.Ordinal);
}
