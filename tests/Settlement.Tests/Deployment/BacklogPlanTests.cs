using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.L1.Contracts;
using Cloud.Protocol.Locks;
using Cloud.Silo.Rollups;

namespace Cloud.Settlement.Tests.Deployment;

public sealed class BacklogPlanTests
{
    private static readonly RollupPlan Mainnet = RollupPlan.On(RollupPlan.EthereumSlot).For(1);
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch.AddDays(365);

    [Fact]
    public void On_a_public_L1_the_bound_is_an_hour_and_the_genesis_file_has_it()
    {
        Assert.Equal((50U, 50U, 2U, 58U), PeriodsOf(Mainnet));
        string file = GenesisFile.Write(RollupProvisioner.GenesisOf(Mainnet, default, default, Start));
        Assert.Equal(
            new BacklogRules(50, 58), Assert.IsType<GenesisReading.Read>(GenesisFile.Parse(file)).Genesis.Backlog);
    }

    [Fact]
    public void A_default_bound_yields_to_given_periods_and_default_periods_to_a_given_bound()
    {
        Assert.Equal((6U, 4U, 2U, 8U), PeriodsOf(new RollupPlan()));
        Assert.Equal((0U, 1U, 2U, 8U), PeriodsOf(new RollupPlan { EpochSlots = 1 }));
        Assert.Equal((30U, 4U, 8U, 58U), PeriodsOf(Mainnet with { EpochSlots = 4 }));
        Assert.Equal((8U, 50U, 2U, 10U), PeriodsOf(Mainnet with { ForcedAfter = 10 }));
        Assert.Equal((25U, 25U, 2U, 33U), PeriodsOf(new RollupPlan { MaxBacklog = TimeSpan.FromMinutes(5) }));
        Assert.Equal((0U, 4U, 2U, 8U), PeriodsOf(Mainnet with { MaxBacklog = TimeSpan.Zero }));
    }

    [Fact]
    public void A_bound_that_a_period_does_not_outlast_is_refused_by_name()
    {
        RollupPlan hour = Mainnet with { MaxBacklog = TimeSpan.FromHours(1) };
        Refused("forced inclusion", hour with { ForcedAfter = 51 });
        Refused("proof window of 40 slots", hour with { EpochSlots = 10, ProofWindow = 4 });
        Refused("An epoch needs at least 7 slots", hour with { EpochSlots = 6 });
        Refused("from 1 to 1024", hour with { MaxBacklog = TimeSpan.MaxValue });
        Refused("negative", hour with { MaxBacklog = TimeSpan.FromHours(-1) });

        static void Refused(string cause, RollupPlan plan) =>
            Assert.Contains(plan.Check(), fault => fault.Contains(cause, StringComparison.Ordinal));
    }

    private static (uint Bound, uint Epoch, uint Lag, uint ForcedAfter) PeriodsOf(RollupPlan plan)
    {
        Assert.Empty(plan.Check());
        RollupParameters p = plan.ParametersFrom(Start, default);
        return (p.MaxBacklog, p.EpochSlots, p.CommitteeLag, p.ForcedAfter);
    }
}
