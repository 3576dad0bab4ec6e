using Cloud.Settlement.L1Events;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>A proof is late, and L1 removes what is not proven. The invariants time the next block.</summary>
[Trait("Category", "Simulation")]
public sealed class PruneScenarios
{
    // The window of slots 0 to 3 ends with slot 11.
    private static readonly PipelineSetup Setup = new() { EpochSlots = 4, ProofWindowOf = static _ => 2 };

    [Theory]
    [InlineData(SimulatedTransport.Clustered)]
    [InlineData(SimulatedTransport.Peers)]
    public void A_running_chain_goes_on_from_the_proven_checkpoint(SimulatedTransport transport) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(2);
            await StopProversAsync(pipeline);
            await pipeline.Until(() => pipeline.L1.PrunedAt is not null, TimeSpan.FromMinutes(3), "the prune");
            await AssertGoesOnAsync(pipeline);
        },
        Setup.On(transport));

    [Fact]
    public void A_running_chain_builds_within_two_slots_of_the_prune_itself() =>
        PipelineTest.Run(
            static async pipeline =>
            {
                pipeline.Load(2);
                await StopProversAsync(pipeline);
                await pipeline.Until(() => pipeline.L1.PrunedAt is not null, TimeSpan.FromMinutes(3), "the prune");
                await pipeline.Delay(pipeline.Setup.L1Slot);
                await pipeline.Until(
                    () => pipeline.Replica(0).View.Latest.Slot > 12,
                    (pipeline.Setup.Slot * 2) - pipeline.Setup.L1Slot,
                    "a block after the prune");
            },
            Setup.On(SimulatedTransport.Local));

    [Fact]
    public void A_node_that_was_down_for_the_proof_window_goes_on_from_the_proven_checkpoint() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(2);
            await StopProversAsync(pipeline);
            await pipeline.UntilSlot(7, pipeline.Setup.Slot / 2);
            pipeline.Kill(0);
            await pipeline.UntilSlot(15);
            await pipeline.Restart(0);
            await pipeline.Until(() => pipeline.L1.PrunedAt is not null, pipeline.Setup.Slot, "the prune");
            await AssertGoesOnAsync(pipeline);
        },
        Setup.On(SimulatedTransport.Local));

    [Fact]
    public void A_proof_in_the_last_block_of_its_window_costs_nothing() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(2);
            await StopProversAsync(pipeline);
            pipeline.Chain.ProversReturn = pipeline.Timetable.SlotStart(12) - pipeline.Setup.L1Slot;
            await pipeline.UntilSlot(14);
            await pipeline.SettleAsync();

            Assert.Null(pipeline.L1.PrunedAt);
            Assert.Equal(0, pipeline.Invariants.Broken);
        },
        Setup.On(SimulatedTransport.Local));

    /// <summary>Slots 0 and 1 are proven, and nothing after them.</summary>
    private static async Task StopProversAsync(SimulatedPipeline pipeline)
    {
        await pipeline.Until(() => pipeline.Chain.Proven.Any());
        pipeline.Chain.ProversReturn = DateTimeOffset.MaxValue;
    }

    private static async Task AssertGoesOnAsync(SimulatedPipeline pipeline)
    {
        Assert.True(pipeline.L1.PrunedAt >= pipeline.Timetable.SlotStart(12));
        Assert.Equal(1UL, pipeline.Chain.Tip?.Slot);
        Hash256 proven = pipeline.Chain.Tip!.Value.PayloadHash;
        await pipeline.SettleAsync();

        RollupChange.CheckpointLanded next = pipeline.Landed().Last(landed => landed.Header.Parent == proven);
        Assert.Equal(pipeline.Setup.Silos, pipeline.Restores.Rebuilds);
        Assert.True(next is { Number: 3, Header.Slot: > 12 });
        await pipeline.Until(() => pipeline.Chain.Proven.Contains(next.Header), what: "the next proof");
    }
}
