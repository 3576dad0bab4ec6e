using Cloud.Simulation.Pipeline;

namespace Cloud.Simulation.Tests.Catalogue;

[Trait("Category", "Simulation")]
public sealed class BuilderScenarios
{
    [Fact]
    public void The_invariants_hold_with_a_builder_that_leads_fails_and_leads_again()
    {
        SimulationOutcome outcome = PipelineSimulation.Run(1, new PipelineSetup { HasBuilder = true }, async pipeline =>
        {
            await PipelineSimulation.Soak(slots: 8, transactionsPerSlot: 48)(pipeline);
            Assert.Contains("chunks built by Builder", pipeline.BuilderCounts.Keys);
            Assert.Contains("chunks built by Both", pipeline.BuilderCounts.Keys);
        });
        Assert.True(outcome.HasPassed, outcome.Describe());
    }
}
