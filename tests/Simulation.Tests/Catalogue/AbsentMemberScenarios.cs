using Cloud.Protocol.Locks;
using Cloud.Replica.Events;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>One of four installations is killed or cut off past a slot's deadlines, with the local timing.</summary>
[Trait("Category", "Simulation")]
public sealed class AbsentMemberScenarios
{
    private static readonly PipelineSetup Four = Installations.Of(new PeerLayout()) with
    {
        Slot = TimeSpan.FromSeconds(12),
        Grace = TimeSpan.FromSeconds(14),
        Backlog = new BacklogRules(20, 22),
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_has_missed_the_end_of_a_slot_reports_no_broken_promise(bool isKilled) =>
        PipelineTest.Run(
            async pipeline =>
            {
                int away = Enumerable.Range(0, 4).Except([pipeline.ProposerHome(0), pipeline.ProposerHome(1)]).First();
                pipeline.Load(24);
                await pipeline.UntilSlot(1, TimeSpan.FromSeconds(5.5));

                // Otherwise L1 would tell it of the checkpoint.
                pipeline.Chain.IsCongested = true;
                await StayAway(pipeline, away, isKilled, TimeSpan.FromSeconds(36));
                await pipeline.Delay(TimeSpan.FromSeconds(10));
                await AssertKept(pipeline, 1);
            },
            Four);

    [Theory]
    [InlineData(true, 5.5, 45)]
    [InlineData(true, 6.05, 45)]
    [InlineData(false, 1.5, 45)]
    [InlineData(false, 5.5, 21)]
    public void The_others_close_the_slot_of_an_absent_proposer_with_all_that_was_attested(
        bool isKilled, double after, int seconds) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(48);
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(after));
            await StayAway(pipeline, pipeline.ProposerHome(1), isKilled, TimeSpan.FromSeconds(seconds));
            await AssertKept(pipeline, 1);
        },
        Four);

    [Fact]
    public void A_slot_is_locked_although_its_proposer_is_cut_off_at_its_end_and_no_member_is_spare() =>
        PipelineTest.Run(
            static async pipeline =>
            {
                // The lock needs the proposer, which alone has its signature of the last chunk.
                int proposer = pipeline.ProposerHome(1);
                int[] others = [.. Enumerable.Range(0, 4).Except([proposer])];
                await pipeline.UntilSlot(1, TimeSpan.FromSeconds(4.5));
                pipeline.Kill(others[0]);
                await pipeline.Submit(user: 0, proposer);
                await pipeline.UntilSlot(1, TimeSpan.FromSeconds(5.5));
                pipeline.Links.Separate(TimeSpan.FromSeconds(4), proposer);
                await pipeline.UntilSlot(2, TimeSpan.FromSeconds(3.4));

                await pipeline.Until(
                    () => pipeline.Events(others[1])
                        .Any(static seen => seen is ReplicaEvent.CheckpointLocked { Certificate.Checkpoint.Slot: 1 }),
                    pipeline.Setup.Slot * 2,
                    "the lock");
            },
            Installations.Of(new PeerLayout()));

    [Fact]
    public void A_member_that_is_left_alone_keeps_its_promises_until_the_others_return() => PipelineTest.Run(
        async pipeline =>
        {
            int cut = Enumerable.Range(0, 4).First(silo => silo != pipeline.ProposerHome(1));
            pipeline.Load(12);
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(5.5));
            Enumerable.Range(0, 4).Except([cut]).ToList().ForEach(pipeline.Kill);
            await pipeline.UntilSlot(12);
            Assert.Equal(0, pipeline.AttestedPromises(cut).Broken);

            await AssertKept(pipeline, 1);
        },
        Four);

    private static async Task StayAway(SimulatedPipeline pipeline, int silo, bool isKilled, TimeSpan time)
    {
        if (isKilled)
        {
            pipeline.Kill(silo);
        }

        // A process that starts again needs a while for its links.
        pipeline.Links.Separate(isKilled ? time + TimeSpan.FromSeconds(5) : time, silo);
        await pipeline.Delay(time);
        await (isKilled ? pipeline.Restart(silo) : Task.CompletedTask);
    }

    private static async Task AssertKept(SimulatedPipeline pipeline, ulong slot)
    {
        await pipeline.SettleAsync();
        Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot == slot);
        Assert.All(Enumerable.Range(0, 4), silo =>
        {
            Assert.NotEqual(0, pipeline.AttestedPromises(silo).Given);
            Assert.Equal(0, pipeline.AttestedPromises(silo).Broken);
            Assert.DoesNotContain(pipeline.Events(silo), static seen => seen is ReplicaEvent.EvidenceFound);
        });
    }
}
