using Cloud.Protocol.Messages;
using Cloud.Simulation.Doubles;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>What a proposer repeats when it moves to another silo.</summary>
[Trait("Category", "Simulation")]
public sealed class TakeoverScenarios
{
    private const ulong Slot = 2;

    [Fact]
    public void A_proposer_that_moves_repeats_no_flashblock_of_a_slot_that_is_final() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(36);
            await pipeline.UntilSlot(Slot, TimeSpan.FromSeconds(1));
            int silo = pipeline.Replicas.Keys.Single(one => pipeline.Node(one).Proposes(Slot));
            await pipeline.UntilSlot(Slot + 1);
            await pipeline.Until(() => pipeline.Replicas.Values.All(static one => !one.View.HasChunk(Slot, 1)));
            Assert.True(pipeline.Now < pipeline.Timetable.AttestationDeadline(Slot));

            int before = pipeline.Signed.Count;
            pipeline.Kill(silo);
            await pipeline.Delay(pipeline.Setup.Chunk);
            await pipeline.Ask(pipeline.Grains.Validator(pipeline.ProposerOf(Slot)).Wake(Slot));
            await pipeline.Delay(pipeline.Setup.Chunk);
            Assert.Contains(
                pipeline.Log, static line => line.Contains($"Slot {Slot} is abandoned", StringComparison.Ordinal));
            Assert.DoesNotContain(
                pipeline.Signed.Skip(before), static one => one.Duty is { Kind: MessageKind.Flashblock, Slot: Slot });
        },
        PipelineSetup.ForSeeds().On(SimulatedTransport.Clustered) with
        {
            InclusionWindow = 4,
            L1 = new SimulatedL1Options { FinalityDepth = 2, MaxReorgDepth = 1 },
        });
}
