using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Rollups;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>The contracts of versions 3 and 4, each with its default periods on Ethereum.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class PublicPeriodTests(Anvil anvil) : IClassFixture<Anvil>
{
    private const ulong Hour = 3_600;

    [Fact]
    public async Task Provers_that_are_away_from_Friday_night_to_Monday_can_still_prove()
    {
        TestRollup rollup = await StartAsync();
        await rollup.ProposeInAsync(0);
        await anvil.GoToAsync(rollup.Parameters.GenesisTime + (63 * Hour));

        Bytes proof = rollup.SubmitProof(1, rollup.Tip, null, await rollup.ProofAsync(1));
        Assert.Null(await rollup.ErrorOfAsync(proof));
    }

    [Fact]
    public async Task A_forced_withdrawal_on_the_seventh_day_and_a_pause_end_before_a_change()
    {
        TestRollup rollup = await StartAsync();
        Governing owner = await Governing.OfAsync(rollup);
        ScheduledChange change = await owner.ScheduleAsync(new GovernedChange.SetGuardian(default));
        GovernanceState state = await owner.StateAsync();

        await anvil.GoToAsync(state.Time + (7 * 24 * Hour) + state.ExitTime + state.MaxPause);
        Assert.Equal(
            "TimelockUnexpectedOperationState", await owner.ErrorAsync(owner.Execution(change)));
    }

    [Fact]
    public async Task The_standby_can_take_over_before_a_late_prover_holds_the_owners_changes_back()
    {
        TestProvers standby = await TestProvers.DeployAsync(anvil, "standby");
        TestRollup rollup = await StartAsync(standby.Verifier);
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []), 1UL);
        await rollup.ProposeInAsync(0);

        await anvil.GoToAsync(rollup.Parameters.GenesisTime + (49 * Hour));
        Assert.True(await rollup.IsAsync("usersCanLeave"));
        Assert.Null(await rollup.ErrorOfAsync(await standby.ProofAsync(rollup)));

        await anvil.WaitAsync(rollup.Parameters.ProvingTime);
        Assert.False(await rollup.IsAsync("usersCanLeave"));
    }

    private Task<TestRollup> StartAsync(Address standby = default)
    {
        RollupPlan plan = RollupPlan.On(TimeSpan.FromSeconds(12)) with { CommitteeSize = 1 };
        return TestRollup.StartAsync(anvil, committee: 1, change: Public);

        RollupParameters Public(RollupParameters given) => plan.For(l1ChainId: 1)
            .ParametersFrom(GovernanceText.Instant(given.GenesisTime), given.Verifier) with
        {
            ChainId = given.ChainId,
            Stake = given.Stake,
            Registrar = given.Registrar,
            Owner = given.Owner,
            Standby = standby,
        };
    }
}
