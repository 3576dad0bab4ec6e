using Cloud.Protocol.Batches;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Seeds;

[Trait("Category", "Simulation")]
public sealed class SeededRunTests
{
    private const int Slots = 8;

    private static readonly PipelineSetup Setup = new();

    [Theory]
    [InlineData(5, 1, 78)]
    [InlineData(3, 79, 84, Traits = ["Contract", "3"])]
    [InlineData(2, 85, 96, Traits = ["Contract", "2"])]
    [InlineData(1, 97, 100, Traits = ["Contract", "1"])]
    public void No_invariant_breaks_in_a_hundred_seeds_with_all_faults(int version, ulong from, ulong through) =>
        Assert.Empty(Failures(from, through, Setup.WithAllFaults() with { ContractVersion = version }, 1));

    [Fact]
    [Trait("Contract", "3")]
    public void No_invariant_breaks_on_version_3_where_sign_offs_wait_for_another_operators_posting()
    {
        PipelineSetup setup = PipelineSetup.ForSeeds().On(SimulatedTransport.Peers).WithAllFaults();
        Assert.Empty(Failures(1, 2, setup with { ContractVersion = 3 }, 1, 12));
    }

    [Fact]
    public void No_invariant_breaks_where_silos_take_over_what_the_signing_ledger_kept()
    {
        PipelineSetup setup =
            Setup with { Options = Setup.Options with { ResendTransactionsAfter = TimeSpan.FromSeconds(3) } };
        Assert.Empty(Failures(1, 25, setup.WithAllFaults(), transactionsPerSlot: 1));
    }

    [Fact]
    public void No_invariant_breaks_with_certified_batches_and_all_faults() =>
        Assert.Empty(Failures(1, 25, Setup.WithAllFaults() with { Batches = new BatchRules() }, 6));

    [Theory]
    [InlineData(SimulatedTransport.Local)]
    [InlineData(SimulatedTransport.Clustered)]
    public void No_invariant_breaks_on_a_transport_with_the_faults_that_fit_it(SimulatedTransport transport) =>
        Assert.Empty(Failures(1, 6, PipelineSetup.ForSeeds().On(transport).WithAllFaults(), 1, slots: 25));

    [Fact]
    public void No_invariant_breaks_in_seeds_that_choose_each_way_in_which_L1_changes_its_chain()
    {
        PipelineSetup setup = PipelineSetup.ForSeeds().On(SimulatedTransport.Local).WithAllFaults();
        HashSet<string> unseen = ["prunes", "rebuilds", "displacing reorganisations", "mends", "drops", "roll-backs"];

        // Every fourth seed has a proof window that ends within the run, and so hardly ever leaves time for a drop.
        for (ulong seed = 1; seed <= 120 && unseen.Count > 0; seed++)
        {
            PipelineTest.Run(SoakAsync, setup, seed);
        }

        Assert.Empty(unseen);

        async Task SoakAsync(SimulatedPipeline pipeline)
        {
            await PipelineSimulation.Soak(slots: 40, transactionsPerSlot: 1)(pipeline);
            unseen.ExceptWith(
                pipeline.Mishaps.Count().Where(static one => one.Count > 0).Select(static one => one.Name));
        }
    }

    [Fact]
    public void No_invariant_breaks_between_installations_with_cuts_and_a_member_that_signs_anything() =>
        Assert.Empty(Failures(1, 4, PipelineSetup.ForSeeds().On(SimulatedTransport.Peers).WithAllFaults(), 1, 12));

    [Fact]
    public void No_invariant_breaks_between_installations_with_certified_batches_and_all_faults()
    {
        PipelineSetup setup = PipelineSetup.ForSeeds().On(SimulatedTransport.Peers).WithAllFaults();
        Assert.Empty(Failures(1, 4, setup with { Batches = new BatchRules { Lifetime = setup.Slot * 3 } }, 4, 12));
    }

    [Fact]
    public void A_displaced_deposit_voids_a_lock_that_came_after_all_keys_were_restored() =>
        Assert.Empty(Failures(46, 46, PipelineSetup.ForSeeds().On(SimulatedTransport.Local).WithAllFaults(), 1, 50));

    [Theory]
    [InlineData(669)] // The keys have forgotten different slots.
    [InlineData(747)] // A lock arrives after its blocks are lost.
    public void The_chain_goes_on_after_the_loss_of_all_machines(ulong seed) => Assert.Empty(
        Failures(seed, seed, PipelineSetup.ForSeeds().On(SimulatedTransport.Clustered).WithAllFaults(), 1, 50));

    [Fact]
    public void The_chain_goes_on_after_a_prune_between_installations_with_all_faults() =>
        Assert.Empty(Failures(8, 8, PipelineSetup.ForSeeds().On(SimulatedTransport.Peers).WithAllFaults(), 1, 50));

    [Theory]
    [InlineData(SimulatedTransport.Local, 1057)]
    [InlineData(SimulatedTransport.Local, 1532)]
    [InlineData(SimulatedTransport.Local, 1598)]
    [InlineData(SimulatedTransport.Local, 1931)]
    [InlineData(SimulatedTransport.Clustered, 345)]
    [InlineData(SimulatedTransport.Clustered, 3215)]
    [InlineData(SimulatedTransport.Peers, 203)]
    [InlineData(SimulatedTransport.Peers, 31303)]
    [InlineData(SimulatedTransport.Peers, 42119)]
    [InlineData(SimulatedTransport.Peers, 42412)]
    public void No_invariant_breaks_with_long_outages(SimulatedTransport transport, ulong seed) => Assert.Empty(
        Failures(seed, seed, PipelineSetup.ForSeeds().On(transport).WithAllFaults().WithLongOutages(), 1, 50));

    [Theory]
    [InlineData(129)]
    [InlineData(207)]
    [InlineData(605)]
    public void No_invariant_breaks_between_installations_with_a_window_of_one_slot(ulong seed)
    {
        PipelineSetup setup = PipelineSetup.ForSeeds() with { InclusionWindow = 1 };
        Assert.Empty(Failures(seed, seed, setup.On(SimulatedTransport.Peers).WithAllFaults(), 1, 12));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(SimulatedTransport.Peers)]
    [InlineData(SimulatedTransport.Local)]
    [InlineData(SimulatedTransport.Clustered)]
    public void The_same_seed_gives_the_same_run(SimulatedTransport? transport)
    {
        PipelineSetup setup = new();
        setup = (transport is { } chosen ? setup.On(chosen) : setup).WithAllFaults();
        SimulationReport first = PipelineSimulation.Run(7, setup, PipelineSimulation.Soak(6)).Report;
        SimulationReport second = PipelineSimulation.Run(7, setup, PipelineSimulation.Soak(6)).Report;
        Assert.Equal((first.RunHash, first.Steps), (second.RunHash, second.Steps));
        Assert.NotEqual(first.RunHash, PipelineSimulation.Run(8, setup, PipelineSimulation.Soak(6)).Report.RunHash);
    }

    [Fact]
    public void Signatures_that_leave_before_they_are_recorded_are_found() =>
        Assert.Contains(
            "signed two things",
            FirstFailure(PlantedDefect.SignBeforeStoring, transactionsPerSlot: 1, "signed two things", likely: 21),
            StringComparison.Ordinal);

    [Fact]
    public void A_certificate_that_is_one_short_of_the_quorum_is_found() =>
        Assert.Contains("without a quorum", FirstFailure(PlantedDefect.QuorumOneShort, transactionsPerSlot: 1), StringComparison.Ordinal);

    [Fact]
    public void A_reorganisation_that_loses_transactions_is_found() =>
        Assert.Contains("is lost", FirstFailure(PlantedDefect.ReorgLosesTransactions, transactionsPerSlot: 3, "is lost"), StringComparison.Ordinal);

    /// <summary>The first failure with some words. A defect can also end a run before an invariant finds it.</summary>
    /// <remarks>The likely seed only saves time: all are tried if a change of the schedule makes it pass.</remarks>
    private static string FirstFailure(PlantedDefect defect, int transactionsPerSlot, string words = "", int likely = 1)
    {
        PipelineSetup setup = Setup.WithAllFaults() with { Defect = defect };
        return Enumerable.Range(1, 40).Prepend(likely).Distinct()
            .SelectMany(seed => Failures((ulong)seed, (ulong)seed, setup, transactionsPerSlot, slots: 30))
            .FirstOrDefault(failure => failure.Contains(words, StringComparison.Ordinal), "");
    }

    private static List<string> Failures(ulong from, ulong through, PipelineSetup setup, int transactionsPerSlot, int slots = Slots)
    {
        List<string> failures = [];
        Parallel.For((long)from, (long)through + 1, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, seed =>
        {
            SimulationOutcome outcome = PipelineSimulation.Run((ulong)seed, setup, PipelineSimulation.Soak(slots, transactionsPerSlot));
            if (!outcome.HasPassed)
            {
                lock (failures)
                {
                    failures.Add($"seed {seed}: {outcome.Describe()}");
                }
            }
        });
        return failures;
    }
}
