using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Upgrades;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.L1.Contracts;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Rollups;

namespace Cloud.Settlement.Tests.Deployment;

public sealed class SafeguardTests
{
    private const ulong Hour = 3600;
    private const ulong Day = 24 * Hour;

    private static readonly RollupPlan Mainnet = RollupPlan.On(RollupPlan.EthereumSlot).For(1);
    private static readonly Address First = Anvil.AddressOf(TestRollup.Key("first"));
    private static readonly Address Second = Anvil.AddressOf(TestRollup.Key("second"));
    private static readonly Address Third = Anvil.AddressOf(TestRollup.Key("third"));
    private static readonly Address Fourth = Anvil.AddressOf(TestRollup.Key("fourth"));

    public static TheoryData<string> Faults => [.. Broken.Keys];

    private static Dictionary<string, RollupSafeguards> Broken => new()
    {
        ["threshold is 3; it is from 1 to the number of provers, 2"] =
            new() { Provers = [First, Second], Threshold = 3 },
        ["threshold is 2; it is from 1 to the number of provers, 1"] = new() { Threshold = 2 },
        ["different addresses"] = new() { Provers = [First, First] },
        ["none of them zero"] = new() { Provers = [First], SecondProvers = [First] },
        ["second threshold is 2"] = new() { SecondProvers = [First], SecondThreshold = 2 },
        ["number of second provers is 0"] = new() { SecondThreshold = 1 },
        ["standby has no second provers"] = new() { SecondProvers = [First], StandbyProvers = [Second] },
        ["second provers need --standby-provers"] = new() { StandbySecondProvers = [First] },
        ["users could not leave"] = new() { GovernanceDelay = TimeSpan.FromDays(6) },
        ["at most 14 days"] = new() { Guardian = First, MaxPause = TimeSpan.FromDays(365) },
        ["at most the close delay"] = new() { ChallengePeriod = TimeSpan.FromDays(31) },
        ["smallest committee is 5"] = new() { MinCommittee = 5 },
        ["stake must be above 0"] = new() { Stake = UInt256.Zero },
        ["absence window"] = new() { AbsenceWindow = TimeSpan.FromMilliseconds(200) },
        ["shares the key"] = new() { Provers = [First, Second], StandbyProvers = [Second] },
        ["standby's threshold is 2"] = new() { StandbyProvers = [First], StandbyThreshold = 2 },
        ["shorter than the proof window"] = new() { StandbyProvers = [First], StandbyDelay = TimeSpan.FromDays(7) },
        ["need --standby-provers"] = new() { StandbyDelay = TimeSpan.FromDays(3) },
        ["is a prover"] = new() { Provers = [First], Council = First },
        ["from 0 to 136 years"] = new() { GovernanceDelay = TimeSpan.MaxValue },
    };

    [Fact]
    public void On_a_public_L1_the_periods_are_days_and_a_remedy_fits_into_the_close_delay_with_a_week_to_spare()
    {
        Assert.Empty(Mainnet.Check());
        RollupParameters p = ParametersOf(Mainnet);
        Assert.Equal((7 * Day, 2 * Day), (p.ProofTime, p.StandbyDelay));
        Assert.InRange(Mainnet.SecondsToReact()!.Value, 7 * Day, 8 * Day);
        Assert.Equal(4 * Hour, (ulong)p.CallWindow * p.SlotDuration);
        Assert.Equal(
            (3 * Day, Hour, 3 * Day, 16 * Day, 30 * Day, 4 * Day),
            (p.ChallengePeriod, p.ShortChallengePeriod, p.MaxPause, p.GovernanceDelay, p.CloseDelay, p.AbsenceWindow));
        Assert.Equal((2U, false), (p.MinCommittee, p.OpenRegistration));
    }

    [Fact]
    [Trait("Contract", "3")]
    public void A_deployment_of_version_3_keeps_its_periods_and_has_no_council()
    {
        RollupPlan begun = Mainnet with { Version = 3 };
        RollupParameters p = ParametersOf(begun);
        Assert.Equal((2 * Day, 10 * Day, 14 * Day), (p.ProofTime, p.GovernanceDelay, p.CloseDelay));
        Assert.InRange(begun.SecondsToReact()!.Value, 45 * Hour, 46 * Hour);
        string fault = Assert.Single((begun with { Safeguards = new() { Council = First } }).Check());
        Assert.Contains("began with contracts of version 3", fault, StringComparison.Ordinal);
    }

    [Fact]
    public void On_a_development_chain_the_periods_are_seconds()
    {
        RollupParameters p = ParametersOf(new RollupPlan { WithdrawalDelay = TimeSpan.FromSeconds(10) }.For(31_337));
        Assert.Equal(
            (10UL, 10UL, 30UL, 363UL), (p.ChallengePeriod, p.ShortChallengePeriod, p.MaxPause, p.GovernanceDelay));
    }

    [Fact]
    public void A_period_that_is_given_holds_on_every_L1_and_the_governance_delay_grows_with_it()
    {
        RollupPlan plan = RollupPlan.On(RollupPlan.EthereumSlot) with
        {
            ProofWindow = 30,
            Safeguards = new() { ChallengePeriod = TimeSpan.FromDays(9) },
        };
        RollupParameters p = ParametersOf(plan.For(1));
        Assert.Equal((30U, 9 * Day), (p.ProofWindow, p.ChallengePeriod));
        Assert.InRange(p.GovernanceDelay, 21 * Day, 22 * Day);
    }

    [Fact]
    public void Chosen_periods_and_rates_that_endanger_real_money_are_named_on_a_public_L1_only()
    {
        RollupPlan safe = Guarded(
            new() { Provers = [First, Second], Threshold = 1, SecondProvers = [Third, Fourth], SecondThreshold = 1 });
        Assert.Empty(safe.Risks());
        Assert.Empty(Mainnet.Risks());
        Assert.Empty(Mainnet.For(31_337).Risks());
        AssertRisk("gas target is above", safe with { Capacity = new() { MegagasPerSecond = 150 } });
        AssertRisk("fill the inbox", safe with { Slot = RollupPlan.EthereumSlot * 8 });
        AssertRisk("only 1.8 days to react", Guarded(safe.Safeguards with { GovernanceDelay = TimeSpan.FromDays(10) }));

        static RollupPlan Guarded(RollupSafeguards safeguards) => Mainnet with { Safeguards = safeguards };

        static void AssertRisk(string risk, RollupPlan plan) =>
            Assert.Contains(risk, Assert.Single(plan.Risks()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, null, 1)]
    [InlineData(false, 2, 3)]
    [InlineData(true, 6, 1)]
    [InlineData(true, 1, 6)]
    [InlineData(true, null, 1)]
    public void Blocks_take_a_second_unless_the_gas_target_leaves_no_room(bool hasSecond, int? megagas, int seconds)
    {
        RollupPlan plan = Mainnet with
        {
            Capacity = new RollupCapacity().With(megagas, null, null),
            Safeguards = new() { SecondProvers = hasSecond ? [First] : [] },
        };

        Assert.Equal(TimeSpan.FromSeconds(seconds), plan.Chunk);
        Assert.InRange(2 * seconds * plan.Capacity.MegagasPerSecond, 12, int.MaxValue);
        Assert.Empty(plan.Check());
    }

    [Fact]
    public void Second_provers_lower_the_gas_target_unless_one_is_chosen()
    {
        RollupPlan plan = Mainnet with { Capacity = Mainnet.Capacity.With(null, 100, null) };
        Assert.Equal(150, plan.Capacity.MegagasPerSecond);
        plan = plan with { Safeguards = new() { SecondProvers = [First] } };
        Assert.Equal(RollupCapacity.SecondProverMegagas, plan.Capacity.MegagasPerSecond);
        Assert.True(plan.WeighsProverGas);
        Assert.InRange(
            2e6 * plan.Capacity.MegagasPerSecond * plan.Chunk.TotalSeconds,
            DepositLimits.Default.Gas + TransactionFields.MaxGasLimit,
            double.MaxValue);
        Assert.Equal(150, (plan with { Capacity = plan.Capacity.With(150, null, null) }).Capacity.MegagasPerSecond);
    }

    [Fact]
    public void A_deployment_that_began_without_prover_gas_keeps_its_blocks_and_its_gas_target()
    {
        RollupPlan plan = (Mainnet with { Safeguards = new() { SecondProvers = [First] } }).Unweighed();
        Assert.Equal((6, 1, false), (plan.Chunk.TotalSeconds, plan.Capacity.MegagasPerSecond, plan.WeighsProverGas));
    }

    [Theory]
    [InlineData("gas-15", false, true)]
    [InlineData("gas-15-again", false, true)]
    [InlineData("gas-1", false, false)]
    [InlineData("gas-15-weighed", false, true)]
    [InlineData("weighed-data-15", false, false)]
    [InlineData("weighed-gas-15", true, false)]
    [InlineData("weighed-gas-15-again", true, false)]
    public void A_fork_weighs_prover_gas_by_its_name_and_a_higher_target_without_it_gets_a_warning(
        string name, bool isWeighed, bool warns)
    {
        L2Fork fork = new(L2Fork.IdOf(name)!.Value, 10);
        L2Fork later = new(L2Fork.IdOf("gas-30")!.Value, 20);
        GenesisConfig genesis = new()
        {
            Chain = new() { ChainId = 1 },
            Rollup = First,
            Timing = Mainnet.TimingFrom(DateTimeOffset.UnixEpoch.AddDays(365)),
        };
        ForkSchedule schedule = new(genesis.Chain, [fork, later], ulong.MaxValue);
        Assert.Equal([false, isWeighed, isWeighed], ((ulong[])[9, 10, 20]).Select(IsWeighedAt));
        Assert.Equal(warns, WarnsOf(fork));
        Assert.Equal(!isWeighed, WarnsOf(later, fork));

        // Through the file, which must keep it.
        bool IsWeighedAt(ulong time) => Assert.IsType<GenesisReading.Read>(
            GenesisFile.Parse(GenesisFile.Write(schedule.LimitsAt(genesis, time)))).Genesis.WeighsProverGas;

        static bool WarnsOf(L2Fork next, params L2Fork[] known) => PartyRules.FindUnweighed(
            new GovernedChange.SetFork(next),
            new() { Calls = null!, Forks = [.. known] },
            new(null!, Second, ProverSet.Of([First], 1, [Second], 1), [], true)) is not null;
    }

    [Fact]
    public void A_change_that_waits_counts_when_the_standby_would_lack_second_provers()
    {
        GovernedChange grouped = new GovernedChange.SetVerifier(First, ProverSet.Of([First], 1, [Second], 1));
        GovernedChange weak = new GovernedChange.SetStandby(Third, new([Third], 1));
        GovernedChange strong = new GovernedChange.SetStandby(Third, ProverSet.Of([Third], 1, [Fourth], 1));
        Assert.StartsWith(GuardingParties.WeakerStandby, FaultOf(weak, grouped), StringComparison.Ordinal);
        Assert.StartsWith(GuardingParties.WeakerStandby, FaultOf(grouped, weak), StringComparison.Ordinal);
        Assert.Null(FaultOf(strong, grouped));

        static string? FaultOf(GovernedChange waiting, GovernedChange next) => PartyRules.Check(
            next,
            new() { Calls = null!, Scheduled = [new(default, null!, default, 0, [waiting])] },
            new(null!, Second, new([First], 1), [], true),
            isPublic: false).Fault;
    }

    [Fact]
    public void A_council_that_waits_cannot_become_the_owner_too()
    {
        GovernedChange council = new GovernedChange.SetCouncil(Third);
        (string? fault, _) = PartyRules.Check(
            new GovernedChange.SetOwner(Third),
            new() { Calls = null!, Scheduled = [new(default, null!, default, 0, [council])] },
            new(null!, Second, new([First], 1), [], true),
            isPublic: false);
        Assert.Contains("is the owner", fault, StringComparison.Ordinal);
    }

    [Fact]
    public void A_block_without_room_for_the_deposits_of_a_slot_is_refused()
    {
        RollupPlan plan = Mainnet with { Chunk = TimeSpan.FromSeconds(1), Capacity = new() { MegagasPerSecond = 3 } };
        Assert.Contains("A block needs 8000000 gas", Assert.Single(plan.Check()), StringComparison.Ordinal);
        Assert.Empty((plan with { Capacity = new() { MegagasPerSecond = 4 } }).Check());
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void What_the_contracts_would_refuse_is_named_by_the_plan(string fault) =>
        Assert.Contains(
            fault, Assert.Single((Mainnet with { Safeguards = Broken[fault] }).Check()), StringComparison.Ordinal);

    private static RollupParameters ParametersOf(RollupPlan plan) =>
        plan.ParametersFrom(DateTimeOffset.UnixEpoch.AddYears(57), default);
}
