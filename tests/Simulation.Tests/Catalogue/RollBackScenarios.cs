using Cloud.Protocol.Messages;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>L1 removes a disputed checkpoint. The invariants time the next block, and check the reports.</summary>
[Trait("Category", "Simulation")]
public sealed class RollBackScenarios
{
    [Theory]
    [InlineData(SimulatedTransport.Local, 4, false)]
    [InlineData(SimulatedTransport.Local, 9, true)]
    [InlineData(SimulatedTransport.Clustered, 4, true)]
    [InlineData(SimulatedTransport.Clustered, 9, false)]
    [InlineData(SimulatedTransport.Peers, 4, false)]
    [InlineData(SimulatedTransport.Peers, 9, true)]
    public void The_chain_goes_on_from_the_checkpoint_below(SimulatedTransport transport, ulong slot, bool isOneDown) =>
        PipelineTest.Run(
            async pipeline =>
            {
                pipeline.Load(2);
                pipeline.Chain.ProversReturn = DateTimeOffset.MaxValue;
                await pipeline.UntilSlot(slot);
                CheckpointHeader disputed = pipeline.Landed().Single(static landed => landed.Number == 3).Header;
                pipeline.Chain.RollBack(3);
                if (isOneDown)
                {
                    pipeline.Kill(0);
                    await pipeline.UntilSlot(slot + 2);
                    await pipeline.Restart(0);
                }

                await pipeline.Until(() => pipeline.L1.PrunedAt is not null, what: "the roll-back");
                await pipeline.UntilSlot(slot + 9);
                CheckpointHeader next = pipeline.Landed().Last(static landed => landed.Number == 3).Header;
                Assert.Equal((disputed.Parent, true), (next.Parent, next.Slot >= slot));
                await pipeline.SettleAsync();
                await pipeline.Until(() => pipeline.Chain.Proven.Contains(next), what: "the next proof");
            },
            new PipelineSetup { EpochSlots = 4, ProofWindowOf = static _ => 30 }.On(transport));

    [Fact]
    public void Nodes_that_build_on_a_rolled_back_checkpoint_are_found() => Assert.Contains(
        "nothing is built from there",
        PipelineSimulation.Run(
            1,
            new PipelineSetup { Defect = PlantedDefect.IgnoresRollBacks }.On(SimulatedTransport.Local),
            static async pipeline =>
            {
                await pipeline.Until(() => pipeline.Chain.Tip?.Number == 3);
                pipeline.Chain.RollBack(3);
                await pipeline.UntilSlot(20);
            }).Describe(),
        StringComparison.Ordinal);
}
