using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;
using Cloud.Simulation.Doubles;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>The proposer of slot 2 posts blobs that do not hold its checkpoint, which is number 3 on L1.</summary>
[Trait("Category", "Simulation")]
public sealed class WrongBodyScenarios
{
    private const ulong Number = 3;

    private static readonly PipelineSetup Local = PipelineSetup.ForSeeds().On(SimulatedTransport.Local);

    [Theory]
    [InlineData(SimulatedTransport.Local, false)]
    [InlineData(SimulatedTransport.Clustered, true)]
    [InlineData(SimulatedTransport.Peers, true)]
    public void A_mend_keeps_the_checkpoint_and_all_above_it(SimulatedTransport transport, bool isBuried) =>
        PipelineTest.Run(
            async pipeline =>
            {
                CheckpointHeader wrong = await PostWrongBodyAsync(pipeline, isBuried);
                await pipeline.UntilSlot(6);
                Assert.All(pipeline.Replicas, replica =>
                {
                    Assert.Equal(1UL, replica.Value.View.CheckpointedSlot);
                    Assert.Contains(replica.Value.View.Locks, static held => held.Checkpoint.Slot == 4);
                    Assert.Contains(
                        pipeline.Events(replica.Key),
                        static one => one is ReplicaEvent.CheckpointLanded { Skipped: SkipReason.UnreadableData });
                });

                await AssertMendedAsync(pipeline, wrong);
                pipeline.AssertKept();
            },
            PipelineSetup.ForSeeds().On(transport));

    [Fact]
    public void A_mend_that_a_reorganisation_takes_back_costs_no_block() => PipelineTest.Run(
        static async pipeline =>
        {
            CheckpointHeader wrong = await PostWrongBodyAsync(pipeline, isBuried: true);
            pipeline.L1.KeepersReturn = default;
            await pipeline.UntilAllHave(3);
            pipeline.Chain.IsCongested = true;
            pipeline.L1.Rewrite(depth: 1);
            await pipeline.Until(() => pipeline.Replica(0).View.CheckpointedSlot == 1);
            pipeline.Kill(0);
            await pipeline.Restart(0);

            await AssertMendedAsync(pipeline, wrong);
            Assert.DoesNotContain(pipeline.Events(0), static happened => happened is ReplicaEvent.Pruned);
        },
        Local);

    [Fact]
    public void A_node_without_a_disk_derives_the_chain_through_a_mend() => PipelineTest.Run(
        static async pipeline =>
        {
            CheckpointHeader wrong = await PostWrongBodyAsync(pipeline, isBuried: true);
            pipeline.L1.KeepersReturn = default;
            await pipeline.UntilAllHave(3);
            await pipeline.Restores.MoveAsync();
            await AssertMendedAsync(pipeline, wrong);
        },
        Local);

    [Theory]
    [InlineData(SimulatedTransport.Local, false)]
    [InlineData(SimulatedTransport.Local, true)]
    [InlineData(SimulatedTransport.Peers, true)]
    public void If_the_data_is_lost_a_rivals_lock_drops_the_checkpoint(
        SimulatedTransport transport, bool isBuried) => PipelineTest.Run(
        async pipeline =>
        {
            CheckpointHeader wrong = await PostWrongBodyAsync(pipeline, isBuried);
            await pipeline.Restores.MoveAsync();
            await pipeline.SettleAsync();

            Assert.Equal([new(Number, wrong.Hash)], pipeline.Removed());
            Assert.Equal((0, 1), (pipeline.Chain.Mends, pipeline.Chain.Drops));
            CheckpointHeader rival = pipeline.Chain.Proven.ElementAt((int)Number - 1);
            Assert.Equal((wrong.Parent, true), (rival.Parent, rival.Slot > wrong.Slot));
        },
        PipelineSetup.ForSeeds().On(transport));

    [Fact]
    public void No_drop_comes_before_the_provers_object() => PipelineTest.Run(
        static async pipeline =>
        {
            await PostWrongBodyAsync(pipeline, isBuried: true);
            await pipeline.Restores.MoveAsync();
            (pipeline.Chain.ProversReturn, pipeline.L1.KeepersReturn) = (DateTimeOffset.MaxValue, default);
            await pipeline.UntilSlot(8 + SimulatedL1.ObjectionSlots);
            Assert.NotEmpty(pipeline.Replica(0).View.Locks);
            Assert.Empty(pipeline.Removed());

            await pipeline.SettleAsync();
            Assert.Equal(1, pipeline.Chain.Drops);
        },
        Local);

    [Fact]
    public void Nodes_that_accept_a_wrong_body_are_found() => Assert.Contains(
        "checkpointed, and L1 lacks its data",
        PipelineSimulation.Run(
            1,
            Local with { Defect = PlantedDefect.AcceptsWrongBodies },
            static pipeline => PostWrongBodyAsync(pipeline, isBuried: true)).Describe(),
        StringComparison.Ordinal);

    /// <summary>The keepers are away from then on. An outsider may post the child on top.</summary>
    private static async Task<CheckpointHeader> PostWrongBodyAsync(SimulatedPipeline pipeline, bool isBuried)
    {
        pipeline.Load(2);
        pipeline.L1.KeepersReturn = DateTimeOffset.MaxValue;
        pipeline.Replaced = static publication => publication.Header.Slot == 2 ? AttestationVerdict.Unreadable : null;
        await pipeline.Until(() => pipeline.Chain.FirstWrongBody == Number);
        if (isBuried)
        {
            await pipeline.Until(pipeline.Mishaps.Wrong.Bury, what: "the child's lock");
            await pipeline.Until(() => pipeline.Chain.Tip?.Number > Number, what: "the child on L1");
        }

        return pipeline.Landed().Single(static landed => landed.Number == Number).Header;
    }

    private static async Task AssertMendedAsync(SimulatedPipeline pipeline, CheckpointHeader wrong)
    {
        await pipeline.SettleAsync();
        await pipeline.Until(() => pipeline.Chain.Proven.Contains(wrong), what: "its proof");
        Assert.Equal(1, pipeline.Chain.Mends);
        Assert.Empty(pipeline.Removed());
    }
}
