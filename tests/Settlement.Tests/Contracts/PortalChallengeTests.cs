using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>What the portal pays under a challenge period, a pause and a veto.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class PortalChallengeTests(Anvil anvil)
{
    [Fact]
    public async Task The_time_that_clients_compute_is_that_of_the_payment_under_a_challenge_period_and_a_pause()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Withdrawal withdrawal = TestPortal.Of(0, await portal.AccountAsync("receiver"), 10);
        TestPortal.State state = await portal.ProveStateAsync(10, withdrawal);
        ulong provenAt = (await anvil.HeadAsync()).Timestamp;
        await portal.SendAsync(state.Propose());
        await portal.SendAsync(state.Prove(withdrawal, 0));
        await portal.WaitAsync(TestPortal.Delay);
        await AssertWaitsAsync(WithdrawalHold.Challenge, provenAt + TestPortal.Challenge, "InChallengePeriod");

        await portal.Rollup.SendAsync(ByName.Rollup("pause"));
        ulong pausedUntil = (await anvil.HeadAsync()).Timestamp + TestPortal.Pause;
        await portal.WaitAsync(TestPortal.Challenge);
        await AssertWaitsAsync(WithdrawalHold.Pause, pausedUntil, "PayoutsPaused");

        await anvil.GoToAsync(pausedUntil);
        Assert.IsType<WithdrawalStage.Payable>(await portal.StageAsync(withdrawal, 10));
        await portal.SendAsync(PortalCalls.Deliver(withdrawal));

        async Task AssertWaitsAsync(WithdrawalHold hold, ulong until, string error)
        {
            Assert.Equal(
                new WithdrawalStage.Delayed(DateTimeOffset.FromUnixTimeSeconds((long)until)) { Hold = hold },
                await portal.StageAsync(withdrawal, 10));
            UInt256 timestamp = await portal.ReadAsync("provenWithdrawals", new AbiTuple().Add(withdrawal.Hash), 1);
            Assert.Equal(until, timestamp + await portal.ReadAsync("FINALIZATION_PERIOD_SECONDS"));
            Assert.Equal(error, (await portal.ErrorAsync(PortalCalls.Deliver(withdrawal))).Name);
        }
    }

    [Fact]
    public async Task A_withdrawal_that_was_proven_against_a_vetoed_output_is_proven_again_against_a_good_one()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Withdrawal honest = TestPortal.Of(0, await portal.AccountAsync("receiver"), 10);
        Withdrawal forged = TestPortal.Of(1, await portal.AccountAsync("thief"), 900);
        TestPortal.State good = await portal.ProveStateAsync(10, honest);
        TestPortal.State bad = await portal.ProveStateAsync(ulong.MaxValue - 1, honest, forged);
        await portal.SendAsync(bad.Propose());
        await portal.SendAsync(bad.Prove(honest, 0));
        await portal.SendAsync(bad.Prove(forged, 0));
        Assert.Equal("OutputNotNewer", (await portal.ErrorAsync(good.Propose())).Name);

        await portal.AsVerifierAsync(ByName.Rollup("veto", bad.Number));
        Assert.Equal(new WithdrawalStage.Waiting { IsVetoed = true }, await portal.StageAsync(honest, 10));
        Assert.Equal(0UL, await portal.ReadAsync("provenWithdrawals", new AbiTuple().Add(honest.Hash), 1));
        Assert.Equal("OutputVetoed", (await portal.ErrorAsync(bad.Propose())).Name);
        Assert.Equal("OutputMismatch", (await portal.ErrorAsync(bad.Prove(forged, 0))).Name);

        await portal.SendAsync(good.Propose());
        Assert.Equal(new WithdrawalStage.Provable(0), await portal.StageAsync(honest, 10));
        await portal.SendAsync(good.Prove(honest, 0));
        await portal.WaitAsync(TestPortal.Challenge);
        await portal.SendAsync(PortalCalls.Deliver(honest));
        Assert.Equal("RootVetoed", (await portal.ErrorAsync(PortalCalls.Deliver(forged))).Name);
        Assert.Equal("AlreadyProven", (await portal.ErrorAsync(good.Prove(honest, 0))).Name);
        Assert.Equal(990UL, await portal.BalanceAsync(portal.Address));
    }

    [Fact]
    public async Task A_proof_outlives_its_replaced_output_when_the_veto_is_lifted_and_nobody_can_put_it_off()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Withdrawal early = TestPortal.Of(0, await portal.AccountAsync("receiver"), 10);
        Withdrawal late = early with { Nonce = early.Nonce + 1 };
        TestPortal.State first = await portal.ProveStateAsync(10, early);
        TestPortal.State second = await portal.ProveStateAsync(20, early, late);
        await portal.SendAsync(second.Propose());
        await portal.SendAsync(second.Prove(late, 0));
        await portal.AsVerifierAsync(ByName.Rollup("veto", second.Number));
        await portal.SendAsync(first.Propose());
        await portal.SendAsync(first.Prove(early, 0));
        await portal.AsVerifierAsync(ByName.Rollup("liftVeto"));

        await portal.SendAsync(second.Propose());
        Assert.Equal("AlreadyProven", (await portal.ErrorAsync(second.Prove(early, 1))).Name);
        await portal.WaitAsync(TestPortal.Challenge);
        await portal.SendAsync(PortalCalls.Deliver(late));
        await portal.SendAsync(PortalCalls.Deliver(early));
        Assert.Equal(20UL, await portal.BalanceAsync(early.Target));
    }

    [Fact]
    public async Task A_chain_that_ends_under_a_veto_pays_the_last_good_state_and_its_withdrawals_once()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Address receiver = await portal.AccountAsync("receiver");
        Withdrawal inFlight = TestPortal.Of(0, receiver, 10);
        TestPortal.State good = await portal.ProveStateAsync(10, inFlight);
        TestPortal.State bad = await portal.ProveStateAsync(ulong.MaxValue - 1, inFlight);
        await portal.SendAsync(bad.Propose());
        await portal.AsVerifierAsync(ByName.Rollup("veto", bad.Number));
        await portal.WaitAsync(TestPortal.Challenge + (2 * TestPortal.CloseDelay));
        await portal.Rollup.CloseAsync();

        await portal.SendAsync(good.Propose());
        await portal.SendAsync(good.Prove(inFlight, 0));
        await portal.Rollup.SendAsync(ByName.Rollup("pause"));
        Assert.Equal("PayoutsPaused", (await portal.ErrorAsync(good.Claim(receiver))).Name);
        await portal.WaitAsync(TestPortal.Pause);
        Assert.Equal("CheckpointNotProven", (await portal.ErrorAsync(bad.Claim(receiver))).Name);
        foreach (Bytes payment in (Bytes[])[PortalCalls.Deliver(inFlight), good.Claim(receiver)])
        {
            await portal.SendAsync(payment);
            Assert.Equal("AlreadyPaid", (await portal.ErrorAsync(payment)).Name);
        }

        Assert.Equal(410UL, await portal.BalanceAsync(receiver));
    }

    [Fact]
    public async Task Clients_estimate_the_next_output_from_the_proven_tip_where_that_has_none()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Assert.Equal(0UL, await LatestBlockAsync());
        await portal.SendAsync((await portal.ProveStateAsync(3, TestPortal.Of(0, Anvil.Rich, 1))).Propose());
        Assert.Equal(0UL, await portal.ReadAsync("latestOutputIndex"));
        Assert.Equal(3UL, await LatestBlockAsync());

        await portal.ProveStateAsync(4);

        Assert.Equal(3UL + portal.Rollup.Parameters.MaxChunks, await LatestBlockAsync());
        UInt256 interval = await portal.ReadAsync("SUBMISSION_INTERVAL") * await portal.ReadAsync("L2_BLOCK_TIME");
        Assert.InRange((ulong)interval, 3_500UL, 4_000UL);

        async Task<UInt256> LatestBlockAsync() =>
            await portal.ReadAsync("getL2Output", new AbiTuple().Add(await portal.ReadAsync("latestOutputIndex")), 2);
    }
}
