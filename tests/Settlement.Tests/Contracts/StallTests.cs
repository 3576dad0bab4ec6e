using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>When a chain counts as stalled, and what follows the end of a stall or a veto.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class StallTests(Anvil anvil)
{
    private const ulong Day = 24 * 3600;

    // So long that a period has few blocks, which anvil makes slowly.
    private const uint L1BlockTime = 500;

    [Theory]
    [InlineData(20 * Day, 2 * Day)]
    [InlineData(2 * Day, Day)]
    public async Task A_message_may_be_late_by_half_of_the_spare_delay_and_by_two_days_at_most(ulong spare, ulong slack)
    {
        TestRollup rollup = await TestRollup.StartAsync(
            anvil, committee: 1, change: p => p with { GovernanceDelay = p.MinGovernanceDelay + spare });
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []));
        RollupParameters p = rollup.Parameters;
        ulong last = p.GenesisTime + p.SlotDuration + p.ProvingTime + slack;
        await anvil.GoToAsync(last);
        Assert.True(await rollup.IsAsync("usersCanLeave"));
        await anvil.GoToAsync(last + 1);
        Assert.False(await rollup.IsAsync("usersCanLeave"));
    }

    [Fact]
    public async Task The_proof_that_ends_a_stall_starts_a_new_exit_window()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []));
        await rollup.SetUpAtAsync(24);
        Hash256 inHash = new((await rollup.QueryAsync("inHashOf", 1)).Span);
        await rollup.ProposeAsync(rollup.Header(24, inHash: inHash), Sidecars.One, 1);
        await rollup.ProveTipAsync();
        Assert.False(await rollup.IsAsync("council", word: 1));

        ulong last = (await anvil.HeadAsync()).Timestamp + rollup.Parameters.ExitTime + rollup.Parameters.MaxPause;
        await anvil.GoToAsync(last);
        Assert.False(await rollup.IsAsync("usersCanLeave"));
        await anvil.GoToAsync(last + 1);
        Assert.True(await rollup.IsAsync("usersCanLeave"));
    }

    [Fact]
    public async Task A_chain_can_prove_after_a_long_halt_of_L1_before_a_stranger_ends_it()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1, change: CountingBlocks);
        await rollup.ProposeInAsync(0);
        await rollup.ProveTipAsync();
        await anvil.WaitAsync(2 * rollup.Parameters.CloseDelay);
        Assert.Equal("ChainAlive", await rollup.ErrorOfAsync(RollupAbi.Close));

        // Seven of eight blocks are enough, and the wait has made one.
        ulong blocks = rollup.Parameters.CloseDelay * 7 / 8 / L1BlockTime;
        await anvil.AskAsync("anvil_mine", blocks - 2, 0);
        Assert.Equal("ChainAlive", await rollup.ErrorOfAsync(RollupAbi.Close));
        await anvil.AskAsync("anvil_mine", 1, 0);
        Assert.Null(await rollup.ErrorOfAsync(RollupAbi.Close));
    }

    [Fact]
    public async Task A_halt_of_L1_does_not_use_up_a_challenge_period()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1, change: CountingBlocks);
        await rollup.ProposeInAsync(0);
        await rollup.ProveTipAsync();
        await anvil.WaitAsync(Day);
        Bytes payout = ByName.Rollup("releasePayouts", 1);
        Assert.Equal("InChallengePeriod", await rollup.ErrorOfAsync(payout));
        Assert.Null(await rollup.ErrorOfAsync(ByName.Rollup("veto", 1), Anvil.AddressOf(rollup.ProverKeys[2])));

        await anvil.AskAsync("anvil_mine", rollup.Parameters.ChallengePeriod / L1BlockTime, 0);
        Assert.Null(await rollup.ErrorOfAsync(payout));
    }

    [Theory]
    [InlineData(Day)]
    [InlineData(600UL)]
    public async Task A_prover_that_lifts_its_veto_late_leaves_the_chain_time_for_a_new_proof(ulong period)
    {
        TestRollup rollup =
            await TestRollup.StartAsync(anvil, committee: 1, change: p => p with { ChallengePeriod = period });
        await rollup.ProposeInAsync(0);
        await rollup.ProveTipAsync();
        await rollup.VetoAsync(2, 1);
        await anvil.WaitAsync(rollup.Parameters.CloseDelay);
        await rollup.SendAsync(RollupAbi.LiftVeto, key: rollup.ProverKeys[2]);

        await anvil.WaitAsync(Math.Max(period, rollup.Parameters.ProvingTime) - 100);
        Assert.Equal("ChainAlive", await rollup.ErrorOfAsync(RollupAbi.Close));
        await anvil.WaitAsync(100);
        Assert.Null(await rollup.ErrorOfAsync(RollupAbi.Close));
    }

    private static RollupParameters CountingBlocks(RollupParameters p) =>
        p with { L1BlockTime = L1BlockTime, ChallengePeriod = 8_000, CloseDelay = 40_000 };
}
