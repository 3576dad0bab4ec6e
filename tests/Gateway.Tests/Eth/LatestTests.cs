using System.Diagnostics;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>What a client reads at latest works together, also between a receipt and the seal of its block.</summary>
public sealed class LatestTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_proof_after_a_receipt_has_the_balance_and_the_state_root_of_latest()
    {
        await using TestChain chain = await StartWithReceiptAsync();
        string user = $"{chain.User(0)}";
        string? balance = (await chain.ResultAsync("eth_getBalance", user, "latest")).GetString();
        Task<JsonElement> proof = chain.ResultAsync("eth_getProof", user, Array.Empty<string>(), "latest");
        await chain.SealAsync();
        Assert.Equal(balance, (await proof).GetProperty("balance").GetString());
        Assert.Equal(chain.Node.View.Latest.Header.StateRoot, RootOf(await proof));
    }

    [Fact]
    public async Task A_header_a_balance_and_a_proof_in_one_batch_are_of_one_block()
    {
        await using TestChain chain = await StartWithReceiptAsync();
        string user = $"{chain.User(0)}";
        object[] batch =
        [
            new { id = 1, method = "eth_getBlockByNumber", @params = (object[])["latest", false] },
            new { id = 2, method = "eth_getBalance", @params = (object[])[user, "latest"] },
            new { id = 3, method = "eth_getProof", @params = (object[])[user, Array.Empty<string>(), "latest"] },
        ];
        Task<HttpResponseMessage> asked = chain.Http.PostAsJsonAsync("/", batch, Token);
        await chain.ResultAsync("eth_getBalance", $"{chain.User(5)}");
        await chain.SealAsync();
        using HttpResponseMessage response = await asked;
        JsonElement[] results =
        [
            .. (await response.Content.ReadFromJsonAsync<JsonElement[]>(Token))!
                .Select(static answer => answer.GetProperty("result")),
        ];
        Assert.Equal(results[1].GetString(), results[2].GetProperty("balance").GetString());
        Assert.Equal(results[0].GetProperty("stateRoot").GetString(), $"{RootOf(results[2])}");
    }

    [Fact]
    public async Task A_proof_has_the_receipt_of_its_own_batch()
    {
        await using TestChain chain = await TestChain.StartPatientAsync();
        Transaction sent = chain.Transfer(0, 0);
        object[] batch =
        [
            new { id = 1, method = "eth_sendRawTransactionSync", @params = (object[])[$"{sent.Raw}"] },
            new { id = 2, method = "eth_getProof", @params = (object[])[$"{chain.User(0)}", Array.Empty<string>()] },
        ];
        Task<HttpResponseMessage> asked = chain.Http.PostAsJsonAsync("/", batch, Token);
        await TestChain.UntilAsync(() => chain.Node.FindReport(sent.Hash) is not null);
        await chain.FlashblockAsync();
        await chain.ResultAsync("eth_getBalance", $"{chain.User(5)}");
        await chain.SealAsync();
        using HttpResponseMessage response = await asked;
        JsonElement[] answers = (await response.Content.ReadFromJsonAsync<JsonElement[]>(Token))!;
        Assert.Equal("0x1", answers[1].GetProperty("result").GetProperty("nonce").GetString());
    }

    [Fact]
    public async Task A_simulation_after_a_receipt_follows_the_latest_header_and_has_the_transaction()
    {
        await using TestChain chain = await StartWithReceiptAsync();
        object[] calls = [new { from = $"{chain.User(0)}", to = $"{chain.User(1)}" }];
        object[] blockStateCalls = [new { blockOverrides = new { number = "0x2" }, calls }];
        JsonElement block = (await chain.ResultAsync(
            "eth_simulateV1", new { blockStateCalls, returnFullTransactions = true }, "latest"))[0];
        Assert.Equal($"{chain.Node.View.Latest.Hash}", block.GetProperty("parentHash").GetString());
        Assert.Equal($"0x{chain.Node.View.Pending!.Header.Timestamp:x}", block.GetProperty("timestamp").GetString());
        Assert.Equal("0x1", block.GetProperty("transactions")[0].GetProperty("nonce").GetString());
    }

    [Theory]
    [InlineData("eth_blockNumber", "[]", "\"0x2\"")]
    [InlineData("eth_getBlockByNumber", """["latest",false]""", "\"number\":\"0x2\"")]
    [InlineData("eth_feeHistory", """["0x1","latest"]""", "\"oldestBlock\":\"0x2\"")]
    [InlineData("eth_getBlockReceipts", """["unsafe"]""", "\"blockNumber\":\"0x2\"")]
    [InlineData("eth_getLogs", """[{"fromBlock":"0x2","toBlock":"pending"}]""", "[]")]
    [InlineData("trace_filter", "[{}]", "\"blockNumber\":2")]
    public async Task No_answer_after_a_read_is_about_an_older_block(string method, string arguments, string part)
    {
        WatchedTime time = new();
        await using TestChain chain = await StartWithReceiptAsync(time);
        await chain.ResultAsync("eth_getBalance", $"{chain.User(0)}");
        object?[] parameters = JsonSerializer.Deserialize<object?[]>(arguments)!;
        Task<JsonElement> asked = await time.HeldAsync(() => chain.ResultAsync(method, parameters));
        await chain.SealAsync();
        Assert.Contains(part, (await asked).GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wallet_prepares_its_next_transaction_without_waiting_for_a_seal()
    {
        // The gateway's clock stands, so a request that waits never ends.
        await using TestChain chain = await StartWithReceiptAsync(new WatchedTime());
        string user = $"{chain.User(0)}";
        Assert.Equal("0x1", (await chain.ResultAsync("eth_getTransactionCount", user, "pending")).GetString());
        await chain.ResultAsync("eth_estimateGas", new { from = user, to = user });
        JsonElement header = await chain.ResultAsync("eth_getBlockByNumber", "latest", false);
        Assert.Equal("0x1", header.GetProperty("number").GetString());
        Assert.Equal("0x1", (await chain.ResultAsync("eth_blockNumber")).GetString());
        await chain.ResultAsync("eth_feeHistory", "0x1", "latest");
    }

    [Fact]
    public async Task A_block_that_is_not_sealed_in_time_is_waited_for_once_and_its_receipts_still_count()
    {
        WatchedTime time = new();
        await using TestChain chain = await StartWithReceiptAsync(time);
        object[] batch =
        [
            new { id = 1, method = "eth_blockNumber" },
            new { id = 2, method = "eth_getTransactionCount", @params = (object[])[$"{chain.User(0)}"] },
        ];
        Task<string[]> asked = await time.HeldAsync(() => AskAsync(chain, batch));
        Assert.False(asked.IsCompleted);
        time.Clock.Advance(2 * chain.Genesis.Timing.Chunk);
        Assert.Equal(["0x1", "0x1"], await asked);
        Assert.Equal(["0x1", "0x1"], await AskAsync(chain, batch));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_batch_stays_at_its_block_while_the_chain_moves(bool hasHeader)
    {
        WatchedTime time = new();
        await using TestChain chain = await StartWithReceiptAsync(time);
        await chain.SealAsync();
        object nonce = new { id = 1, method = "eth_getTransactionCount", @params = (object[])[$"{chain.User(0)}"] };
        object number = new { id = 2, method = "eth_call", @params = (object[])[new { data = "0x435f526001601ff3" }] };
        object last = hasHeader ? new { id = 3, method = "eth_blockNumber" } : number;

        // A call sets a timer for its limit, and there the batch stands still.
        TaskCompletionSource moved = time.StopAtNextTimer();
        Task<string[]> asked = await time.HeldAsync(() => AskAsync(chain, [nonce, number, nonce, last]));
        await chain.SendAsync(chain.Transfer(0, 1));
        await chain.SealAsync();
        moved.SetResult();
        Assert.Equal(["0x1", "0x02", "0x1", hasHeader ? "0x2" : "0x02"], await asked);
    }

    [Fact]
    public async Task Explorers_searchers_and_filters_get_the_block_of_a_receipt()
    {
        await using TestChain chain = await TestChain.StartPatientAsync();
        string filter = (await chain.ResultAsync("eth_newFilter", new { fromBlock = "0x0" })).GetString()!;
        byte[] logs = Convert.FromHexString(Contracts.Logger);
        await chain.SendAsync(chain.Transfer(0, 0, gas: 100_000, data: logs, creates: true));
        await chain.FlashblockAsync();
        string[] txs = [$"{chain.Transfer(0, 1).Raw}"];
        Task<JsonElement>[] asked =
        [
            chain.ResultAsync("eth_getFilterLogs", filter),
            chain.ResultAsync("ots_getBlockDetails", 1),
            chain.ResultAsync("ots_getBlockTransactions", 1, 0, 25),
            chain.ResultAsync("ots_hasCode", $"{chain.User(0)}", 1),
            chain.ResultAsync("erigon_getHeaderByNumber", 1),
            chain.ResultAsync("eth_callBundle", new { txs, stateBlockNumber = "0x1" }),
        ];

        // The block that a bundle pretends to be in is not waited for.
        await chain.ResultAsync("eth_callBundle", new { txs, blockNumber = "0x1" });
        await chain.SealAsync();
        JsonElement[] answers = await Task.WhenAll(asked);
        Assert.Equal(1, answers[0].GetArrayLength());
        Assert.DoesNotContain(answers, static answer => answer.ValueKind == JsonValueKind.Null);
    }

    private static async Task<TestChain> StartWithReceiptAsync(TimeProvider? gateways = null)
    {
        TestChain chain = await TestChain.StartAsync(
            configure: builder => builder.Services.AddSingleton<TimeProvider>(gateways ?? new ManualTime()));
        await chain.SealAsync();
        await chain.SendAsync(chain.Transfer(0, 0));
        await chain.FlashblockAsync();
        return chain;
    }

    private static async Task<string[]> AskAsync(TestChain chain, object[] batch)
    {
        using HttpResponseMessage response = await chain.Http.PostAsJsonAsync("/", batch, Token);
        JsonElement[] answers = (await response.Content.ReadFromJsonAsync<JsonElement[]>(Token))!;
        return [.. answers.Select(static answer => answer.GetProperty("result").GetString()!)];
    }

    private static Hash256 RootOf(JsonElement proof) =>
        Keccak256.Hash(Convert.FromHexString(proof.GetProperty("accountProof")[0].GetString()![2..]));

    /// <summary>A gateway's clock that stands, and tells when a request sets a timer.</summary>
    private sealed class WatchedTime : TimeProvider
    {
        private TaskCompletionSource? _set;
        private TaskCompletionSource? _stop;

        public ManualTime Clock { get; } = new();

        public override long TimestampFrequency => Clock.TimestampFrequency;

        public override long GetTimestamp() => Clock.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = Clock.CreateTimer(callback, state, dueTime, period);

            // The gateway's background work sets timers too.
            if (new StackTrace().ToString().Contains(nameof(JsonRpcServer), StringComparison.Ordinal))
            {
                _set?.TrySetResult();
                Interlocked.Exchange(ref _stop, null)?.Task.Wait(TimeSpan.FromMinutes(1), Token);
            }

            return timer;
        }

        /// <summary>Starts a request, and returns it once it has set a timer or is answered.</summary>
        public async Task<Task<T>> HeldAsync<T>(Func<Task<T>> ask)
        {
            _set = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Task<T> asked = ask();
            await Task.WhenAny(asked, _set.Task);
            return asked;
        }

        /// <summary>Blocks the request that sets the next timer, until the result is set.</summary>
        public TaskCompletionSource StopAtNextTimer() => _stop = new TaskCompletionSource();
    }
}
