using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>When a chain counts as stalled, and what follows the end of a stall or a veto.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class StallTests(Anvil anvil)
{
    private const ulong Day = 24 * 3600;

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
    public async Task The_chain_is_not_closed_while_an_overruled_proof_can_be_challenged()
    {
        TestRollup rollup =
            await TestRollup.StartAsync(anvil, committee: 1, change: p => p with { ChallengePeriod = Day });
        await rollup.ProposeInAsync(0);
        await rollup.ProveTipAsync();
        await rollup.VetoAsync(2, 1);
        await anvil.WaitAsync(2 * rollup.Parameters.CloseDelay);
        Assert.Null(await rollup.ErrorOfAsync(RollupAbi.AnnounceClose));

        await rollup.GovernAsync(ByName.Rollup("overrule", Anvil.AddressOf(rollup.ProverKeys[2])));
        await anvil.WaitAsync(Day - 100);
        Assert.Equal("ChainAlive", await rollup.ErrorOfAsync(RollupAbi.Close));
        await anvil.WaitAsync(100);
        Assert.Null(await rollup.ErrorOfAsync(RollupAbi.AnnounceClose));
    }

    [Fact]
    public async Task A_chain_can_prove_after_a_long_halt_of_L1_before_a_stranger_ends_it()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        await rollup.ProposeInAsync(0);
        await rollup.ProveTipAsync();
        await anvil.WaitAsync(rollup.Parameters.CloseDelay);
        Assert.Equal("NotAnnounced", await rollup.ErrorOfAsync(RollupAbi.Close));
        await rollup.SendAsync(RollupAbi.AnnounceClose);
        await rollup.SetUpAsync();
        await rollup.ProposeInAsync((ulong)await rollup.NumberAsync("currentSlot") + 1);
        Assert.Equal("NoticeRunning", await rollup.ErrorOfAsync(RollupAbi.Close));
        await rollup.ProveTipAsync();
        await anvil.WaitAsync(2 * rollup.Parameters.ProvingTime);
        Assert.Equal("ChainAlive", await rollup.ErrorOfAsync(RollupAbi.Close));

        // The old announcement does not serve the next time.
        await anvil.WaitAsync(rollup.Parameters.CloseDelay);
        Assert.Equal("NotAnnounced", await rollup.ErrorOfAsync(RollupAbi.Close));
    }

    [Fact]
    public async Task The_notice_of_the_end_does_not_pass_while_L1_makes_no_blocks()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        await anvil.GoToAsync(rollup.Parameters.GenesisTime + rollup.Parameters.CloseDelay);
        await rollup.SendAsync(RollupAbi.AnnounceClose);
        await anvil.WaitAsync(rollup.Parameters.CloseDelay);
        Assert.Equal("NoticeRunning", await rollup.ErrorOfAsync(RollupAbi.Close));
        await anvil.AskAsync("anvil_mine", rollup.Parameters.ProvingTime / 12, 0);
        Assert.Null(await rollup.ErrorOfAsync(RollupAbi.Close));
    }

    [Fact]
    public async Task Nobody_announces_the_end_early_or_puts_it_off_by_announcing_it_again()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        Assert.Equal("ChainAlive", await rollup.ErrorOfAsync(RollupAbi.AnnounceClose));
        await anvil.GoToAsync(rollup.Parameters.GenesisTime + rollup.Parameters.CloseDelay);
        L1Log announced = (await rollup.SendAsync(RollupAbi.AnnounceClose)).LogOf("CloseAnnounced");
        ulong closable = (await anvil.HeadAsync()).Timestamp + (2 * rollup.Parameters.ProvingTime);
        Assert.Equal(closable, new AbiReader(announced.Data.Span).UInt64());

        await anvil.AskAsync("anvil_mine", rollup.Parameters.ProvingTime / 12, 0);
        await anvil.GoToAsync(closable - 1);
        Assert.Equal("AlreadyAnnounced", await rollup.ErrorOfAsync(RollupAbi.AnnounceClose));
        Assert.Equal("NoticeRunning", await rollup.ErrorOfAsync(RollupAbi.Close));
        await anvil.GoToAsync(closable);
        await rollup.SendAsync(RollupAbi.Close);
        Assert.Equal("ChainClosed", await rollup.ErrorOfAsync(RollupAbi.AnnounceClose));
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
        Assert.Null(await rollup.ErrorOfAsync(RollupAbi.AnnounceClose));
    }
}
