using Cloud.Simulation.Pipeline;

namespace Cloud.Simulation.Tests.Seeds;

/// <summary>A few short seeds. They have no category, so that the quick tier runs them.</summary>
public sealed class QuickSeedTests
{
    [Theory]
    [InlineData(SimulatedTransport.Local, 101, 4)]
    [InlineData(SimulatedTransport.Clustered, 105, 4)]
    [InlineData(SimulatedTransport.Peers, 109, 2)]
    public void No_invariant_breaks_with_all_faults(SimulatedTransport transport, ulong first, ulong count)
    {
        PipelineSetup setup = PipelineSetup.ForSeeds().On(transport).WithAllFaults();
        for (ulong seed = first; seed < first + count; seed++)
        {
            SimulationOutcome outcome = PipelineSimulation.Run(seed, setup, PipelineSimulation.Soak(8, 1));
            Assert.True(outcome.HasPassed, $"seed {seed}: {outcome.Describe()}");
        }
    }
}
