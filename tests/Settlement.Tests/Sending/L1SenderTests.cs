using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Settlement.Tests.Publishing;
using Cloud.Settlement.Tests.Support;
using Cloud.Storage;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.Sending;

/// <summary>
/// Anvil behind geth's mempool rules. Time is driven: each poll of a sender takes 12 s and one block.
/// </summary>
[Trait("Category", "EndToEnd")]
public sealed class L1SenderTests : IAsyncLifetime
{
    private const ulong Gwei = 1_000_000_000;
    private const string Send = "eth_sendRawTransaction";
    private static readonly TimeSpan Block = TimeSpan.FromSeconds(12);
    private static readonly Address Receiver = Anvil.AddressOf(TestRollup.Key("receiver"));
    private static readonly L1Request Payment = new(Receiver, default, 5UL);

    private readonly InstantTime _time = new();
    private Anvil _anvil = null!;
    private L1FaultProxy _proxy = null!;
    private HttpJsonRpc _http = null!;
    private MiningRpc _l1 = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _anvil = await Anvil.StartAsync("--no-mining");
        _proxy = await L1FaultProxy.StartAsync(new L1FaultProxyOptions { Target = _anvil.Address }, Cancel);
        _http = new HttpJsonRpc(_proxy.Address, TimeSpan.FromMinutes(1), 1 << 24, TimeProvider.System);
        _l1 = new MiningRpc(_http, _anvil, _proxy);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _proxy.DisposeAsync();
        await _anvil.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_that_a_fee_spike_overtakes_is_replaced_and_lands_once(bool hasBlobs)
    {
        _l1.Spike(afterBlocks: 1, blocks: 20);
        BlobSidecar? blobs = hasBlobs ? BlobSidecarBuilder.Build([new byte[BlobSidecar.BlobLength]], 1) : null;

        SenderOutcome outcome = await Sender().SendAsync(Payment with { Sidecar = blobs }, Cancel);

        Assert.InRange(Assert.IsType<SenderOutcome.Mined>(outcome).Receipt.BlockNumber, 3UL, 4UL);
        await AssertPaidAsync(times: 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_that_waits_out_a_spike_above_its_ceiling_lands_once_afterwards(bool ownsKey)
    {
        _l1.Spike(afterBlocks: 1, blocks: 20);
        L1Sender sender = Sender(ownsKey, ceiling: 50 * Gwei);

        Assert.IsType<SenderOutcome.NotMined>(await sender.SendAsync(Payment, Cancel));
        SenderOutcome outcome = await sender.SendAsync(Payment, Cancel);

        Assert.InRange(Assert.IsType<SenderOutcome.Mined>(outcome).Receipt.BlockNumber, 22UL, 23UL);
        await AssertPaidAsync(times: 1);
    }

    [Fact]
    public async Task After_a_crash_the_owner_of_a_key_replaces_what_it_left_underpriced()
    {
        _l1.Spike(afterBlocks: 1, blocks: 100);
        Assert.IsType<SenderOutcome.NotMined>(await Sender(ownsKey: true, 50 * Gwei).SendAsync(Payment, Cancel));

        Assert.IsType<SenderOutcome.Mined>(await Sender(ownsKey: true).SendAsync(Payment, Cancel));

        await AssertPaidAsync(times: 1);
    }

    [Fact]
    public async Task A_shared_key_sends_nothing_behind_a_transaction_that_is_stuck()
    {
        _l1.Spike(afterBlocks: 1, blocks: 100);
        L1Sender sender = Sender(ceiling: 50 * Gwei);
        SenderOutcome.NotMined stuck = Assert.IsType<SenderOutcome.NotMined>(await sender.SendAsync(Payment, Cancel));

        SenderOutcome next = await sender.SendAsync(Payment with { Value = 7UL }, Cancel);

        Assert.Contains(
            stuck.Hash.ToString(), Assert.IsType<SenderOutcome.NotSent>(next).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(L1Fault.LoseReply)]
    [InlineData(L1Fault.Disconnect)]
    [InlineData(L1Fault.DropTransaction)]
    [InlineData(L1Fault.Duplicate)]
    public async Task A_transaction_lands_once_whatever_becomes_of_its_broadcast(L1Fault fault)
    {
        _proxy.Expect(Send, fault);
        Assert.IsType<SenderOutcome.Mined>(await Sender().SendAsync(Payment, Cancel));
        await AssertPaidAsync(times: 1);
    }

    [Theory]
    [InlineData(-32002, "request timed out", false)]
    [InlineData(-32603, "internal error", false)]
    [InlineData(-32000, "insufficient funds", true)]
    public async Task An_error_for_a_transaction_that_a_node_has_taken_is_not_reported_as_not_sent(
        long code, string words, bool afterTimeout)
    {
        if (afterTimeout)
        {
            _l1.AnswersToSends.Enqueue(new L1Failure.TimedOut("first", Send, Block));
        }

        _l1.AnswersToSends.Enqueue(new L1Failure.Refused("second", Send, code, words, default));
        using FailoverJsonRpc rpc = new([_l1], attempts: 2, Block, Block, _time);
        L1Sender sender = new(new L1Client(rpc), Key, Anvil.ChainId, Block * 12, Block, _time);

        Assert.IsType<SenderOutcome.Mined>(await sender.SendAsync(Payment, Cancel));
        await AssertPaidAsync(times: 1);
    }

    [Fact]
    public async Task While_blobs_of_a_key_are_stuck_in_the_mempool_its_fallback_pays()
    {
        _l1.Spike(afterBlocks: 1, blocks: 100);
        BlobSidecar blobs = BlobSidecarBuilder.Build([new byte[BlobSidecar.BlobLength]], 1);
        L1Sender late = Sender(ownsKey: true, 50 * Gwei);
        Assert.IsType<SenderOutcome.NotMined>(await late.SendAsync(Payment with { Sidecar = blobs }, Cancel));
        IL1Signer other = Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(TestRollup.Key("other"))).Signer;
        await _anvil.AskAsync("anvil_setBalance", other.Address.ToString(), "0xffffffffffffffff");
        L1Sender keeper = new(new L1Client(_l1), Key, Anvil.ChainId, Block * 12, Block, _time)
        {
            OwnsKey = true,
            Journal = late.Journal,
            Fallback = new L1Sender(new L1Client(_l1), other, Anvil.ChainId, Block * 12, Block, _time),
        };

        Assert.IsType<SenderOutcome.Mined>(await keeper.SendAsync(Payment, Cancel));
        Assert.Equal(1UL, await _anvil.Client.GetNonceAsync(other.Address, BlockTag.Latest, Cancel));
    }

    [Fact]
    public async Task A_named_step_is_paid_once_wherever_the_process_dies()
    {
        using TemporaryFolder folder = new();
        string file = Path.Combine(folder.Path, "journal");
        int steps = 0;
        for (bool hasDied = true; hasDied;)
        {
            L1Request step = Payment with { Name = $"step {++steps}" };
            _l1.CallsUntilCrash = steps;
            hasDied =
                await Record.ExceptionAsync(() => Sender(journal: file).SendAsync(step, Cancel)) is CrashException;
            _l1.CallsUntilCrash = null;
            Assert.IsType<SenderOutcome.Mined>(await Sender(journal: file).SendAsync(step, Cancel));
        }

        Assert.InRange(steps, 7, 30);
        await AssertPaidAsync(times: (ulong)steps);
    }

    [Fact]
    public async Task A_named_step_whose_receipt_comes_late_is_not_paid_again()
    {
        using TemporaryFolder folder = new();
        string file = Path.Combine(folder.Path, "journal");
        L1Request step = Payment with { Name = "step" };
        _l1.HidesReceipts = true;
        SenderOutcome lost = await Sender(journal: file).SendAsync(step, Cancel);
        Assert.True(Assert.IsType<SenderOutcome.NotSent>(lost).IsNonceTaken);

        _l1.HidesReceipts = false;
        Assert.IsType<SenderOutcome.Mined>(await Sender(journal: file).SendAsync(step, Cancel));
        await AssertPaidAsync(times: 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_used_nonce_counts_as_lost_without_new_blocks_only_on_a_chain_that_may_rest(bool mayRest)
    {
        _l1.Spike(afterBlocks: 1, blocks: 100);
        L1Sender sender = new(new L1Client(_l1), Key, Anvil.ChainId, Block * 12, Block, _time)
        {
            FeeCap = 50 * Gwei,
            MayRest = mayRest,
        };
        Assert.IsType<SenderOutcome.NotMined>(await sender.SendAsync(Payment, Cancel));
        Assert.IsType<SenderOutcome.Mined>(await Sender(ownsKey: true).SendAsync(Payment, Cancel));

        _l1.Rests = true;

        Assert.Equal(mayRest, await sender.SendAsync(Payment, Cancel) is SenderOutcome.NotSent { IsNonceTaken: true });
    }

    [Fact]
    public async Task A_named_step_whose_nonce_another_transaction_took_is_sent_when_it_is_repeated()
    {
        _l1.Spike(afterBlocks: 1, blocks: 100);
        L1Request step = Payment with { Name = "step" };
        SendJournal journal = new();
        Assert.IsType<SenderOutcome.NotMined>(await SenderOf(journal, 50 * Gwei).SendAsync(step, Cancel));
        Assert.IsType<SenderOutcome.Mined>(await Sender(ownsKey: true).SendAsync(Payment, Cancel));

        Assert.IsType<SenderOutcome.NotSent>(await SenderOf(journal).SendAsync(step, Cancel));
        Assert.IsType<SenderOutcome.Mined>(await SenderOf(journal).SendAsync(step, Cancel));
        await AssertPaidAsync(times: 2);
    }

    [Fact]
    public async Task Senders_that_share_a_turn_finish_what_another_left_pending_before_they_send()
    {
        _l1.Spike(afterBlocks: 1, blocks: 35);
        SendJournal first = new();
        L1Sender second = SenderOf(new SendJournal { Turn = first.Turn });
        Assert.IsType<SenderOutcome.NotMined>(await SenderOf(first, 50 * Gwei).SendAsync(Payment, Cancel));

        Assert.IsType<SenderOutcome.NotSent>(await second.SendAsync(Payment, Cancel));
        Assert.IsType<SenderOutcome.Mined>(await second.SendAsync(Payment, Cancel));
        await AssertPaidAsync(times: 2);
    }

    [Fact]
    public async Task A_sender_that_gives_up_waiting_for_its_turn_lets_nobody_pass()
    {
        SendTurn turn = new();
        TaskCompletionSource<int> held = new();
        Task<int> first = turn.RunAsync(() => held.Task, Cancel);
        Task<int> gone = turn.RunAsync(() => Task.FromResult(2), new CancellationToken(canceled: true));
        Task<bool> third = turn.RunAsync(() => Task.FromResult(held.Task.IsCompleted), Cancel);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gone);
        held.SetResult(1);
        Assert.Equal((1, true), (await first, await third));
    }

    [Fact]
    public void A_damaged_journal_is_refused_with_the_remedy()
    {
        using TemporaryFolder folder = new();
        string file = Path.Combine(folder.Path, "journal");
        File.WriteAllText(file, "damaged");
        Assert.Equal(StorageFault.CorruptFile, Assert.Throws<StorageException>(() => SendJournal.Open(file)).Fault);
    }

    [Theory]
    [InlineData("0x5f5ffd", "would revert")]
    [InlineData("0x5b5f56", "--rpc.gascap")]
    public async Task A_call_that_reverts_or_exceeds_the_estimates_cap_costs_nothing(string code, string words)
    {
        await _anvil.AskAsync("anvil_setCode", Receiver.ToString(), code);

        SenderOutcome outcome = await Sender().SendAsync(Payment with { Data = new byte[] { 1 } }, Cancel);

        Assert.Contains(words, Assert.IsType<SenderOutcome.NotSent>(outcome).Message, StringComparison.Ordinal);
        await AssertPaidAsync(times: 0);
    }

    [Fact]
    public async Task The_alarm_of_a_transaction_that_is_not_mined_in_time_has_the_cause()
    {
        _l1.Spike(afterBlocks: 1, blocks: 100);
        AlarmRegistry alarms = new(_time);
        L1Sender sender = new(new L1Client(_l1), Key, Anvil.ChainId, Block * 4, Block, _time)
        {
            FeeCap = 50 * Gwei,
            Alarms = alarms,
        };

        Assert.IsType<SenderOutcome.NotMined>(await sender.SendAsync(Payment, Cancel));

        Assert.Contains("the limit is 50 gwei", Assert.Single(alarms.Active).Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_lands_although_a_reorganisation_has_lost_the_one_before_it(bool ownsKey)
    {
        L1Sender sender = Sender(ownsKey);
        L1Receipt lost =
            Assert.IsType<SenderOutcome.Mined>(await sender.SendAsync(Payment with { Value = 1UL }, Cancel)).Receipt;
        _l1.Rests = true;
        Assert.IsType<SenderOutcome.NotMined>(await sender.SendAsync(Payment, Cancel));
        await _anvil.AskAsync("anvil_rollback", (await _anvil.HeadAsync()).Number - lost.BlockNumber + 1);
        await _anvil.AskAsync("anvil_dropAllTransactions");
        _l1.Rests = false;
        if (ownsKey)
        {
            Assert.IsType<SenderOutcome.NotSent>(await sender.SendAsync(Payment, Cancel));
        }

        Assert.IsType<SenderOutcome.Mined>(await sender.SendAsync(Payment, Cancel));

        // Only the requests of a key's owner can be repeated without harm.
        UInt256 paid = await _anvil.Client.GetBalanceAsync(Receiver, BlockTag.Latest, Cancel);
        Assert.Equal(Payment.Value * (ownsKey ? 2UL : 1UL), paid);
    }

    [Fact]
    public async Task Blobs_above_their_ceiling_are_not_sent()
    {
        L1Sender sender = new(new L1Client(_l1), Key, Anvil.ChainId, Block, Block, _time)
        {
            Policy = new PublishingPolicy { MinBlobFeeCap = default, MaxBlobFeeCap = default },
        };

        SenderOutcome outcome = await sender.SendAsync(
            Payment with { Sidecar = BlobSidecarBuilder.Build([new byte[BlobSidecar.BlobLength]], 1) }, Cancel);

        Assert.Contains(
            "Blob gas costs", Assert.IsType<SenderOutcome.NotSent>(outcome).Message, StringComparison.Ordinal);
        await AssertPaidAsync(times: 0);
    }

    [Fact]
    public async Task A_spare_endpoint_gets_a_transaction_past_a_higher_bid_that_the_first_keeps_to_itself()
    {
        _proxy.IsMute = true;
        Assert.IsType<SenderOutcome.NotMined>(await Sender(ownsKey: true).SendAsync(Payment, Cancel));
        _l1.HasSpare = true;

        SenderOutcome outcome = await Sender(ownsKey: true, ceiling: 21 * Gwei).SendAsync(Payment, Cancel);

        Assert.IsType<SenderOutcome.Mined>(outcome);
        await AssertPaidAsync(times: 1);
    }

    [Fact]
    public async Task A_sender_that_shares_its_key_names_the_transaction_that_it_waits_for_and_leaves_it_alone()
    {
        _proxy.IsMute = true;
        Assert.IsType<SenderOutcome.NotMined>(await Sender().SendAsync(Payment, Cancel));
        _l1.HasSpare = true;

        string said = Assert.IsType<SenderOutcome.NotMined>(await Sender().SendAsync(Payment, Cancel)).Describe();

        Assert.Contains("with nonce 0 is not mined yet", said, StringComparison.Ordinal);
        Assert.Contains("put another first", said, StringComparison.Ordinal);
        _proxy.IsMute = false;
        await AssertPaidAsync(times: 2);
    }

    [Fact]
    public async Task The_owner_of_a_key_is_settled_only_once_it_has_finished_a_request_that_timed_out()
    {
        L1Sender owner = Sender(ownsKey: true);
        L1Request next = Payment with { Value = 1UL };
        _proxy.IsMute = true;
        Assert.IsType<SenderOutcome.NotMined>(await owner.SendAsync(Payment, Cancel));
        Assert.NotNull(await owner.SettleBeforeAsync(next, Cancel));

        _l1.HasSpare = true;

        Assert.Null(await owner.SettleBeforeAsync(next, Cancel));
        await AssertPaidAsync(times: 1);
    }

    [Fact]
    public async Task A_transaction_that_is_reported_as_not_sent_has_reached_no_spare_endpoint()
    {
        _l1.HasSpare = true;
        _proxy.Expect(Send, L1Fault.Underprice);

        Assert.IsType<SenderOutcome.NotSent>(await Sender().SendAsync(Payment, Cancel));
        await AssertPaidAsync(times: 0);
    }

    [Theory]
    [InlineData(21_000, false, L1Fork.Amsterdam, 21_000)]
    [InlineData(100_000, false, L1Fork.Osaka, 147_100)]
    [InlineData(100_000, false, L1Fork.Unknown, 235_020)]
    [InlineData(20_000_000, true, L1Fork.Amsterdam, 21_000_000)]
    [InlineData(16_000_000, false, L1Fork.Osaka, 16_777_216)]
    [InlineData(59_000_000, false, L1Fork.Amsterdam, 60_000_000)]
    public void The_margin_on_an_estimate_ends_at_the_cap_of_the_fork(
        ulong estimate, bool isCreation, L1Fork fork, ulong limit) =>
        Assert.Equal(limit, GasLimits.WithMargin(estimate, isCreation, fork, 60_000_000));

    private static IL1Signer Key => Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(Anvil.RichKey)).Signer;

    private L1Sender Sender(bool ownsKey = false, ulong? ceiling = null, string? journal = null) =>
        new(new L1Client(_l1), Key, Anvil.ChainId, Block * 12, Block, _time)
        {
            OwnsKey = ownsKey,
            FeeCap = ceiling,
            Journal = journal is null ? new SendJournal() : SendJournal.Open(journal),
        };

    private L1Sender SenderOf(SendJournal journal, ulong? ceiling = null) =>
        new(new L1Client(_l1), Key, Anvil.ChainId, Block * 12, Block, _time) { FeeCap = ceiling, Journal = journal };

    /// <summary>Mines what may still wait at any price, and counts.</summary>
    private async Task AssertPaidAsync(ulong times)
    {
        await _anvil.AskAsync("anvil_setNextBlockBaseFeePerGas", "0x1");
        await _proxy.ReinjectAsync(Cancel);
        await _anvil.AskAsync("evm_mine");
        Assert.Equal(times, await _anvil.Client.GetNonceAsync(Anvil.Rich, BlockTag.Pending, Cancel));
        Assert.Equal(
            Payment.Value * times, await _anvil.Client.GetBalanceAsync(Receiver, BlockTag.Latest, Cancel));
    }

    /// <summary>Mines a block at 10 gwei, or at 100 in a spike, before each question for the newest one.</summary>
    private sealed class MiningRpc(IJsonRpc inner, Anvil anvil, L1FaultProxy proxy) : IJsonRpc
    {
        private int _blocks;
        private (int From, int To) _spike;

        public string Endpoint => inner.Endpoint;

        /// <summary>The process dies when so many more calls have reached the node.</summary>
        public int? CallsUntilCrash { get; set; }

        /// <summary>What the next broadcasts are answered with, although the node takes them.</summary>
        public Queue<L1Failure> AnswersToSends { get; } = [];

        /// <summary>Whether the node's index of receipts lags.</summary>
        public bool HidesReceipts { get; set; }

        /// <summary>Whether it mines nothing, like an L2 without transactions.</summary>
        public bool Rests { get; set; }

        /// <summary>Whether the node itself is a second endpoint, behind the proxy.</summary>
        public bool HasSpare { get; set; }

        public Task TellOthersAsync(
            string method, IEnumerable<JsonArray> calls, CancellationToken cancellationToken = default) =>
            Task.WhenAll(calls.Where(_ => HasSpare)
                .Select(one => anvil.Rpc.CallAsync(method, one, cancellationToken).FailureAsync()));

        public void Spike(int afterBlocks, int blocks) => _spike = (afterBlocks, afterBlocks + blocks);

        public async Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default)
        {
            if (!Rests && method is "eth_getBlockByNumber" or "ots_getBlockDetails")
            {
                UInt256 fee = (_blocks >= _spike.From && _blocks < _spike.To ? 100UL : 10UL) * Gwei;
                _blocks++;
                await anvil.AskAsync("anvil_setNextBlockBaseFeePerGas", fee.ToQuantity());
                await proxy.ReinjectAsync(cancellationToken);
                await anvil.AskAsync("evm_mine");
            }

            if (HidesReceipts && method == "eth_getTransactionReceipt")
            {
                return JsonElement.Parse("null");
            }

            // A fixed tip keeps the bids the same in every version of anvil.
            Task<JsonElement> call = method == "eth_maxPriorityFeePerGas"
                ? Task.FromResult(JsonSerializer.SerializeToElement(((UInt256)Gwei).ToQuantity()))
                : inner.CallAsync(method, parameters, cancellationToken);
            _ = await call.FailureAsync();
            return --CallsUntilCrash == 0 ? throw new CrashException()
                : method == Send && AnswersToSends.TryDequeue(out L1Failure? failure)
                    ? throw new L1Exception(failure)
                : await call;
        }
    }
}
