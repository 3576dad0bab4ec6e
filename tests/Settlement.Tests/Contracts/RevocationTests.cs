using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>After a veto that stands, the chain goes on from the last good proof.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RevocationTests(Anvil anvil)
{
    [Fact]
    public async Task A_forged_withdrawal_is_never_paid_although_a_good_checkpoint_gets_its_number()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Withdrawal early = TestPortal.Of(0, await portal.AccountAsync("receiver"), 10);
        Withdrawal forged = TestPortal.Of(1, await portal.AccountAsync("thief"), 900);
        Withdrawal late = TestPortal.Of(1, early.Target, 20);
        TestPortal.State good = await portal.ProveStateAsync(10, early);
        TestPortal.State bad = await portal.ProveStateAsync(20, early, forged, late);
        Bytes[] proofs =
            [good.Propose(), good.Prove(early, 0), bad.Propose(), bad.Prove(forged, 1), bad.Prove(late, 1)];
        foreach (Bytes call in proofs)
        {
            await portal.SendAsync(call);
        }

        await VetoAsync(portal, bad);
        await portal.RevokeAsync(good.Number);
        TestPortal.State next = await portal.ProveStateAsync(11, early, late);
        await portal.WaitAsync(TestPortal.Challenge);

        Assert.Equal(bad.Number, next.Number);
        Assert.Equal("WithdrawalNotProven", (await portal.ErrorAsync(PortalCalls.Deliver(forged))).Name);
        Assert.Equal("OutputMismatch", (await portal.ErrorAsync(bad.Prove(forged, 1))).Name);
        Assert.Equal("CheckpointNotProven", (await portal.ErrorAsync(bad.Propose())).Name);
        await portal.SendAsync(PortalCalls.Deliver(early));
        await portal.SendAsync(next.Propose());
        Assert.Equal(new WithdrawalStage.Provable(1), await portal.StageAsync(late, 11));
        await portal.SendAsync(next.Prove(late, 1));
        await portal.WaitAsync(TestPortal.Delay);
        await portal.SendAsync(PortalCalls.Deliver(late));
        Assert.Equal(970UL, await portal.BalanceAsync(portal.Address));
    }

    [Fact]
    public async Task Without_a_standby_it_needs_a_proof_that_is_held_for_the_close_delay_and_comes_before_the_close()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        (TestPortal.State good, TestRollup rollup) = (await portal.ProveStateAsync(10), portal.Rollup);
        TestPortal.State bad = await portal.ProveStateAsync(20);
        Bytes revoke = RollupAbi.RevokeProofs(good.Record.ToAbi());
        Assert.Equal("NothingToRevoke", await rollup.ErrorOfAsync(revoke));
        ulong due = (await anvil.HeadAsync()).Timestamp + TestPortal.Challenge + TestPortal.CloseDelay;
        await portal.AsVerifierAsync(ByName.Rollup("veto", bad.Number));
        await anvil.GoToAsync(due - 1);
        Assert.Equal("ChainAlive", await rollup.ErrorOfAsync(revoke));

        await portal.WaitAsync(1);
        Assert.Equal("ChainAlive", await rollup.ErrorOfAsync(RollupAbi.Close));
        Assert.Equal("CheckpointMismatch", await rollup.ErrorOfAsync(RollupAbi.RevokeProofs(bad.Record.ToAbi())));
        Assert.Equal("OnlyRollup", (await portal.ErrorAsync(ByName.Portal("deleteVetoedOutputs"))).Name);
        Assert.Null(await rollup.ErrorOfAsync(revoke));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task False_proofs_cannot_put_a_forced_withdrawal_off_twice(bool provesOne)
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        TestPortal.State good = await portal.ProveStateAsync(10);
        await VetoAsync(portal, await portal.ProveStateAsync(20));
        await portal.Rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []));
        await portal.RevokeAsync(good.Number);
        good = provesOne ? await portal.ProveStateAsync(11) : good;
        await VetoAsync(portal, await portal.ProveStateAsync(30));

        Assert.Null(await portal.Rollup.ErrorOfAsync(RollupAbi.Close));
        Assert.Equal(
            "NoSecondRevocation", await portal.Rollup.ErrorOfAsync(RollupAbi.RevokeProofs(good.Record.ToAbi())));
        await portal.WaitAsync(1);
        await portal.Rollup.CloseAsync();
        await portal.SendAsync(good.Claim(await portal.AccountAsync("receiver")));
    }

    [Fact]
    public async Task A_good_proof_with_all_queued_messages_allows_a_second_one()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        await VetoAsync(portal, await portal.ProveStateAsync(10));
        await portal.RevokeAsync(0);
        TestPortal.State good = await portal.ProveStateAsync(11);
        await VetoAsync(portal, await portal.ProveStateAsync(20));

        Assert.Equal("ChainAlive", await portal.Rollup.ErrorOfAsync(RollupAbi.Close));
        Assert.Null(await portal.Rollup.ErrorOfAsync(RollupAbi.RevokeProofs(good.Record.ToAbi())));
    }

    [Fact]
    public async Task A_keeper_is_silent_while_none_is_due_and_gives_the_cause_of_a_refusal()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        TestPortal.State good = await portal.ProveStateAsync(10);
        TestPortal.State bad = await portal.ProveStateAsync(20);
        L1Sender sender = new(
            anvil.Client, TestKeys.Signer("keeper"), Anvil.ChainId, TimeSpan.FromSeconds(30),
            TimeSpan.FromMilliseconds(2), TimeProvider.System);
        await anvil.AskAsync("anvil_setBalance", $"{sender.Address}", "0x56bc75e2d63100000");
        Assert.Null(await TryAsync(good));
        await portal.AsVerifierAsync(ByName.Rollup("veto", bad.Number));
        Assert.Null(await TryAsync(good));

        await portal.WaitAsync(TestPortal.Challenge + TestPortal.CloseDelay);
        Assert.Contains("CheckpointMismatch", await TryAsync(bad), StringComparison.Ordinal);
        await portal.RevokeAsync(good.Number);
        await VetoAsync(portal, await portal.ProveStateAsync(30));
        Assert.Contains("NoSecondRevocation", await TryAsync(good), StringComparison.Ordinal);

        async Task<string?> TryAsync(TestPortal.State last)
        {
            Keeper keeper = new(sender, portal.Rollup.Address, RollupClock.Of(portal.Rollup.Parameters));
            WatcherView view = new(RollupState.Genesis(default), [await anvil.HeadAsync()], 0);
            return (await keeper.RevokeAsync(_ => last.Record, view, TestContext.Current.CancellationToken))
                ?.Outcome.Describe();
        }
    }

    [Fact]
    public async Task No_proof_shares_its_time_by_which_the_portal_tells_old_withdrawals_from_new_ones()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        TestRollup rollup = portal.Rollup;
        await VetoAsync(portal, await portal.ProveStateAsync(10));
        ulong slot = (await rollup.NumberAsync("currentSlot")).U0 + 1;
        await rollup.SetUpAtAsync(slot);
        rollup.Records.RemoveAt(1);
        CheckpointHeader header = rollup.Header(slot);
        Bytes[] calls = [RollupAbi.RevokeProofs(rollup.Tip.ToAbi()), rollup.ProposeData(header, Sidecars.One)];
        rollup.Remember(header, Sidecars.One);

        Bytes all = RollupAbi.Multicall([.. calls, rollup.SubmitProof(1, rollup.Tip, null, [])]);
        Assert.Equal("JustRevoked", (await rollup.RevertAsync(all, sidecar: Sidecars.One)).Name);
    }

    [Fact]
    public async Task Users_get_the_whole_governance_delay_again()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        TestPortal.State good = await portal.ProveStateAsync(10);
        await VetoAsync(portal, await portal.ProveStateAsync(20));
        await portal.Rollup.SendAsync(RollupAbi.RevokeProofs(good.Record.ToAbi()));
        await portal.WaitAsync(portal.Rollup.Parameters.GovernanceDelay);
        Assert.False(await portal.Rollup.IsAsync("usersCanLeave"));
        await portal.WaitAsync(1);
        Assert.True(await portal.Rollup.IsAsync("usersCanLeave"));
    }

    private static async Task VetoAsync(TestPortal portal, TestPortal.State state)
    {
        await portal.AsVerifierAsync(ByName.Rollup("veto", state.Number));
        await portal.WaitAsync(TestPortal.Challenge + TestPortal.CloseDelay);
    }
}
