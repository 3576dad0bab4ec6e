using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Protocol.Messages;
using Cloud.Replica.Ingress;
using Cloud.Replica.Options;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Tests.Node;

public sealed class BundleTests
{
    private readonly NodeRollup _rollup = new();
    private readonly ManualTime _time;
    private readonly Transaction _first;
    private readonly Transaction _second;

    public BundleTests()
    {
        _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));
        (_first, _second) = (_rollup.Send(_rollup.Accounts[0], 0), _rollup.Send(_rollup.Accounts[1], 0));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_bundle_of_a_lost_slot_comes_back_with_its_conditions(bool restartsBefore, bool restartsAfter) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            ulong last = _rollup.Timetable.Consensus.ChunkTimestamp(1, 0);
            Conditions conditions = new() { MaxTimestamp = last, Bundle = BundleOf(_first, _second).Bundle };
            Assert.IsType<SubmitOutcome.Accepted>(await node.Node.SubmitAsync([_first.Raw, _second.Raw], conditions));
            Assert.Equal([_first.Hash, _second.Hash], (await node.BuildAsync(1, 0)).Header.Transactions);
            node = restartsBefore ? await node.RestartAsync() : node;
            await node.Node.L1MovedAsync(NodeRollup.L1(100, 24));
            Assert.Equal(0UL, node.Node.View.Latest.Number);
            node = restartsAfter ? await node.RestartAsync() : node;
            Assert.Empty((await node.BuildAsync(3, 0)).Header.Transactions);
            Assert.EndsWith($"after the last timestamp {last}", ReasonOf(node, _second), StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Copies_and_a_funded_sender_come_back_from_a_lost_slot(bool restartsBefore, bool restartsAfter) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            Address empty = _rollup.Genesis.Validators[0];
            Transaction rescue = _rollup.Send(empty, 0);
            Transaction funds = _rollup.Send(_rollup.Accounts[0], 0, empty, 1_000_000_000_000_000);
            foreach (ulong slot in (ulong[])[4, 1])
            {
                // Each transaction comes alone, as from a peer.
                ulong at = _rollup.Timetable.Consensus.ChunkTimestamp(slot, 0);
                InclusionTerms terms = new(
                    null, new() { MinTimestamp = at, MaxTimestamp = at, Bundle = BundleOf(funds, rescue).Bundle });
                foreach (Bytes raw in (Bytes[])[funds.Raw, rescue.Raw])
                {
                    Assert.IsType<SubmitOutcome.Accepted>(await node.Node.TransactionArrivedAsync(raw.Memory, terms));
                }
            }

            Assert.Equal([funds.Hash, rescue.Hash], (await node.BuildAsync(1, 0)).Header.Transactions);
            node = restartsBefore ? await node.RestartAsync() : node;
            await node.Node.L1MovedAsync(NodeRollup.L1(100, 24));
            Assert.Equal(0UL, node.Node.View.Latest.Number);
            node = restartsAfter ? await node.RestartAsync() : node;
            Assert.Empty((await node.BuildAsync(3, 0)).Header.Transactions);
            Assert.Equal([funds.Hash, rescue.Hash], (await node.BuildAsync(4, 0)).Header.Transactions);
        });

    [Theory]
    [InlineData(TermsOrigin.Trusted)]
    [InlineData(TermsOrigin.Stranger)]
    public void Only_trusted_conditions_after_the_block_hold(TermsOrigin origin) => VirtualRun.Run(_time, async () =>
    {
        TestNode proposer = await TestNode.OpenAsync(_rollup, _time);
        TestNode other = await TestNode.OpenAsync(_rollup, _time);
        InclusionTerms terms = new(null, BundleOf(_first));
        await proposer.Node.TransactionArrivedAsync(_first.Raw.Memory, terms);
        ChunkProposal chunk = await proposer.BuildAsync(1, 0);
        await other.Node.ChunkArrivedAsync(NodeRollup.Valid(_rollup.Propose(chunk.Header, [_first.Raw])));
        await other.Node.WaitForVerdictAsync(chunk.Header.Hash);
        await other.Node.TransactionArrivedAsync(_first.Raw.Memory, terms, origin);
        other = await other.RestartAsync();
        await other.Node.L1MovedAsync(NodeRollup.L1(100, 24));
        Assert.Equal(origin == TermsOrigin.Trusted ? terms : default, other.Node.Pool.TermsOf(_first.Hash));
    });

    [Theory]
    [InlineData(TermsOrigin.Stranger, TermsOrigin.Trusted, 1)]
    [InlineData(TermsOrigin.Stranger, TermsOrigin.Stranger, 0)]
    [InlineData(TermsOrigin.Trusted, TermsOrigin.Trusted, 0)]
    public void A_trusted_plain_copy_lifts_a_strangers_conditions(TermsOrigin first, TermsOrigin then, int built) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            InclusionTerms wrapped = new(null, BundleOf(_first, _second));
            await node.Node.TransactionArrivedAsync(_first.Raw.Memory, wrapped, first);
            await node.Node.SubmitAsync(_first.Raw.Memory);
            await node.Node.TransactionArrivedAsync(_first.Raw.Memory, default, then);
            Assert.Equal(built == 0, node.Node.Pool.HasConditions);
            node = await node.RestartAsync();
            Assert.Equal(built, (await node.BuildAsync(1, 0)).Header.Transactions.Length);
        });

    [Theory]
    [InlineData(TermsOrigin.Trusted)]
    [InlineData(TermsOrigin.Stranger)]
    public void Conditions_get_no_more_time_once_a_peer_has_the_plain_transaction(TermsOrigin peer) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            Assert.IsType<SubmitOutcome.Accepted>(await WrapAsync(1_000));
            await node.Node.TransactionArrivedAsync(_first.Raw.Memory, default, peer);
            await Task.Delay(TimeSpan.FromSeconds(70), _time);
            Assert.IsType<SubmitOutcome.Accepted>(await WrapAsync(1_001));
            await Task.Delay(TimeSpan.FromSeconds(60), _time);
            Assert.False(node.Node.Pool.HasConditions);
            Assert.IsType<PoolRefusal.ConditionFailed>(
                Assert.IsType<SubmitOutcome.Refused>(await WrapAsync(1_002)).Reason);
            Assert.Equal(default(InclusionTerms), node.Node.Pool.TermsOf(_first.Hash));

            Task<SubmitOutcome> WrapAsync(ulong block) => node.Node.SubmitAsync(
                [_first.Raw, _second.Raw],
                new Conditions { MinBlock = block, Bundle = BundleOf(_first, _second).Bundle });
        });

    [Fact]
    public void Known_values_cost_budget_also_when_they_differ() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        KnownValue wrong = new(_rollup.Accounts[1], KnownPart.Nonce, 7UL);
        Conditions conditions = new() { Known = [.. Enumerable.Repeat(wrong, Conditions.MaxKnown)] };

        // The first one, and 29 from the budget for repeats.
        for (int i = 0; i < 30; i++)
        {
            Assert.IsType<PoolRefusal.ConditionFailed>(await RefuseAsync(_first));
        }

        Assert.True(Assert.IsType<PoolRefusal.OverBudget>(await RefuseAsync(_first)).IsForRepeats);
        Assert.IsType<SubmitOutcome.Accepted>(await node.Node.SubmitAsync([_first.Raw], new Conditions()));
        Assert.IsType<PoolRefusal.InsufficientFunds>(await RefuseAsync(_rollup.Send(_rollup.Genesis.Validators[0], 0)));

        async Task<PoolRefusal> RefuseAsync(Transaction transaction) =>
            Assert.IsType<SubmitOutcome.Refused>(await node.Node.SubmitAsync([transaction.Raw], conditions)).Reason;
    });

    [Fact]
    public void Refused_transactions_do_not_make_the_mempool_forget_a_drop() => VirtualRun.Run(_time, async () =>
    {
        ReplicaOptions options = new() { Pool = new PoolOptions { MaxRemembered = 2 } };
        TestNode node = await TestNode.OpenAsync(_rollup, _time, options: options);
        await node.SubmitAsync(_first);
        Assert.True(node.Node.Pool.Remove(_first.Hash));
        Conditions wrong = new() { Known = [new KnownValue(_rollup.Accounts[1], KnownPart.Nonce, 7UL)] };

        for (ulong value = 2; value < 6; value++)
        {
            Transaction variant = _rollup.Send(_rollup.Accounts[1], 0, value: value);
            Assert.IsType<SubmitOutcome.Refused>(await node.Node.SubmitAsync([variant.Raw], wrong));
        }

        Assert.IsType<PoolStatus.Dropped>(node.Node.Pool.Status(_first.Hash));
    });

    [Fact]
    public void A_move_and_a_restart_need_no_budget() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        for (ulong nonce = 0; nonce < 70; nonce++)
        {
            Transaction next = _rollup.Send(_rollup.Accounts[0], nonce);
            Assert.IsType<SubmitOutcome.Accepted>(
                await node.Node.TakeOverAsync(next.Raw.Memory, new InclusionTerms(null, BundleOf(next))));
        }

        node = await node.RestartAsync();
        Assert.Equal(70, (await node.BuildAsync(1, 0)).Header.Transactions.Length);
    });

    [Fact]
    public void A_drop_after_a_move_is_durable_and_spares_what_is_included() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        await node.SubmitAsync(_first);
        await node.BuildAsync(1, 0);
        await node.Node.ReportDroppedAsync(_first.Raw.Memory, default, "refused");
        await node.Node.ReportDroppedAsync(_second.Raw.Memory, default, "refused");
        node = await node.RestartAsync();
        Assert.IsNotType<TransactionStatus.Dropped>(node.StatusOf(_first.Hash));
        Assert.Equal("refused", ReasonOf(node, _second));
        Assert.False(node.Node.Pool.TryGet(_second.Hash, out _));
    });

    [Fact]
    public void Half_a_bundle_is_not_built_and_takes_no_plain_transaction() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        await node.SubmitAsync(_second);
        await node.Node.TransactionArrivedAsync(_first.Raw.Memory, new InclusionTerms(null, BundleOf(_first, _second)));
        Assert.Equal([_second.Hash], (await node.BuildAsync(1, 0)).Header.Transactions);
        await Task.Delay(Conditions.Lifetime + TimeSpan.FromSeconds(10), _time);
        Assert.Equal("bundle failed: not included within 00:02:00", ReasonOf(node, _first));
    });

    [Fact]
    public void A_bundle_has_the_priority_of_its_lowest_tip() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Transaction high = _rollup.Send(_rollup.Accounts[2], 0, tip: 3_000);
        Transaction plain = _rollup.Send(_rollup.Accounts[3], 0, tip: 2_000);
        await node.Node.SubmitAsync([high.Raw, _first.Raw], BundleOf(high, _first));
        await node.SubmitAsync(plain);
        Assert.Equal([plain.Hash, high.Hash, _first.Hash], (await node.BuildAsync(1, 0)).Header.Transactions);
    });

    [Fact]
    public void A_bundle_goes_with_any_of_its_transactions() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        await node.Node.SubmitAsync([_first.Raw, _second.Raw], BundleOf(_first, _second));
        Assert.True(node.Node.Pool.Remove(_first.Hash));
        Assert.Empty((await node.BuildAsync(1, 0)).Header.Transactions);
        Assert.Contains($"{_first.Hash} was dropped", ReasonOf(node, _second), StringComparison.Ordinal);
    });

    [Fact]
    public void A_node_that_does_not_build_finds_the_reason_and_refuses_a_rebroadcast() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            Conditions conditions = new() { PaysCoinbase = ulong.MaxValue };
            await node.Node.SubmitAsync([_first.Raw], conditions);
            await Task.Delay(TimeSpan.FromSeconds(11), _time);
            Assert.StartsWith("condition failed: the fee recipient", ReasonOf(node, _first), StringComparison.Ordinal);
            Assert.IsType<SubmitOutcome.Refused>(
                await node.Node.TransactionArrivedAsync(_first.Raw.Memory, new InclusionTerms(null, conditions)));
            Assert.IsType<SubmitOutcome.Accepted>(
                await node.Node.SubmitAsync([_first.Raw], new Conditions { Stamp = 1, PaysCoinbase = ulong.MaxValue }));
        });

    [Fact]
    public void Only_failures_use_the_budget_of_a_sender_and_it_returns_with_time() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        for (ulong nonce = 0; nonce < 60; nonce++)
        {
            Assert.IsType<SubmitOutcome.Accepted>(await SendAsync(nonce));
        }

        Assert.IsType<PoolRefusal.OverBudget>(Assert.IsType<SubmitOutcome.Refused>(await SendAsync(60)).Reason);
        Assert.Equal(60, (await node.BuildAsync(1, 0)).Header.Transactions.Length);
        Transaction next = _rollup.Send(_rollup.Accounts[0], 60);
        for (int failure = 0; failure < 60; failure++)
        {
            Transaction failing = _rollup.Send(_rollup.Accounts[0], 60, value: 2 + (ulong)failure);
            Assert.IsType<SubmitOutcome.Accepted>(await node.Node.SubmitAsync([failing.Raw], new Conditions()));
            Assert.True(node.Node.Pool.Remove(failing.Hash));
        }

        Assert.IsType<SubmitOutcome.Refused>(await SendAsync(60));
        await node.SubmitAsync(next);
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.IsType<SubmitOutcome.Accepted>(await SendAsync(61));

        Task<SubmitOutcome> SendAsync(ulong nonce) =>
            node.Node.SubmitAsync([_rollup.Send(_rollup.Accounts[0], nonce).Raw], new Conditions());
    });

    private static Conditions BundleOf(params Transaction[] transactions) =>
        new() { Bundle = [.. transactions.Select(static one => new BundleMember(one.Hash, MayRevert: false))] };

    private static string ReasonOf(TestNode node, Transaction transaction) =>
        Assert.IsType<TransactionStatus.Dropped>(node.StatusOf(transaction.Hash)).Reason;
}
