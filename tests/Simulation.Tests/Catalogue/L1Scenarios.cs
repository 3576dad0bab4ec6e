using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>
/// Numbers 15 to 19 and 47 of building-in-chunks, section 7: bad attestations on L1, as the pipeline takes them. What the contract does about them, signature by signature, is in
/// Settlement.Tests under S15 to S19; what the chain of tips does, in Replica.Tests.
/// </summary>
[Trait("Category", "Simulation")]
public sealed class L1Scenarios
{
    [Theory]
    [InlineData(AttestationVerdict.Insufficient, SkipReason.InsufficientAttestations)]
    [InlineData(AttestationVerdict.Incorrect, SkipReason.IncorrectAttestations)]
    public void Case_15_and_16_A_checkpoint_with_bad_attestations_is_removed_and_lands_again_with_its_lock(
        AttestationVerdict verdict, SkipReason reason) => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(12);
        pipeline.Replaced = publication => publication.Header.Slot == 2 ? verdict : null;
        await pipeline.UntilSlot(3);
        await AssertSkippedAsync(pipeline, (2, reason));

        RollupChange.CheckpointLanded bad = pipeline.Landed().First(static landed => landed.Header.Slot == 2);
        Assert.Equal([new(bad.Number, bad.Header.Hash)], pipeline.Removed());
        Assert.Equal(
            [bad, bad with { Verdict = AttestationVerdict.Valid }],
            pipeline.Landed().Where(landed => landed.Number == bad.Number));
    });

    [Fact]
    public void Case_17_An_invalid_checkpoint_replaced_by_an_invalid_one_goes_by_the_same_number() =>
        PipelineTest.Run(static async pipeline =>
        {
            CheckpointHeader first = await LockUnpostedAsync(pipeline);
            CheckpointHeader second = Forge(first, first.Parent, first.FirstBlock);
            Post(pipeline, first, AttestationVerdict.Incorrect);
            Post(pipeline, second, AttestationVerdict.Incorrect);
            await pipeline.Until(() => pipeline.Chain.Tip?.Slot == 2);
            pipeline.L1.IsUnreachable = false;

            await AssertSkippedAsync(
                pipeline, (2, SkipReason.IncorrectAttestations), (3, SkipReason.IncorrectAttestations));
            Assert.Equal([new(3, first.Hash), new(3, second.Hash)], pipeline.Removed());
        });

    [Theory]
    [InlineData(AttestationVerdict.Insufficient)]
    [InlineData(AttestationVerdict.Valid)]
    public void Case_18_19_and_47_The_child_of_a_bad_checkpoint_is_skipped_once_and_the_earliest_is_removed(
        AttestationVerdict verdict) => PipelineTest.Run(async pipeline =>
    {
        CheckpointHeader bad = await LockUnpostedAsync(pipeline);
        Post(pipeline, bad, AttestationVerdict.Insufficient);
        Post(pipeline, Forge(bad, bad.Hash, bad.FirstBlock + bad.Chunks), verdict);
        await pipeline.Until(() => pipeline.Chain.Tip is { Number: 4, Slot: 3 });
        pipeline.L1.IsUnreachable = false;

        await AssertSkippedAsync(
            pipeline, (2, SkipReason.InsufficientAttestations), (3, SkipReason.DescendantOfSkipped));
        Assert.Equal([new(3, bad.Hash)], pipeline.Removed());
    });

    [Theory]
    [InlineData(AttestationVerdict.Insufficient)]
    [InlineData(AttestationVerdict.Incorrect)]
    [Trait("Contract", "1")]
    public void Case_15_and_16_On_version_1_a_bad_checkpoint_goes_in_the_L1_block_of_the_next_good_one(
        AttestationVerdict verdict) => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(12);
        pipeline.Replaced = publication => publication.Header.Slot == 2 ? verdict : null;
        await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header.Slot == 2), TimeSpan.FromMinutes(2), "the bad checkpoint on L1");
        RollupChange.CheckpointLanded bad = pipeline.Landed().Single(landed => landed.Header.Slot == 2);
        BlockId before = pipeline.Replica(0).View.Tips.Checkpointed;
        await pipeline.Until(() => pipeline.Removed().Any(), TimeSpan.FromMinutes(2), "its removal");

        // Rolled back to where it was, and on from there in the same block: one number for the bad one and for its successor.
        L1Update.Block block = pipeline.L1.Blocks.Single(block => block.Changes.OfType<RollupChange.CheckpointInvalidated>().Any());
        Assert.Equal(new RollupChange.CheckpointInvalidated(bad.Number, bad.Header.Hash), block.Changes.OfType<RollupChange.CheckpointInvalidated>().Single());
        RollupChange.CheckpointLanded good = block.Changes.OfType<RollupChange.CheckpointLanded>().Single();
        Assert.Equal((bad.Number, AttestationVerdict.Valid), (good.Number, good.Verdict));
        Assert.Equal(before.Number + 1, good.Header.FirstBlock);
        await pipeline.UntilSlot(good.Header.Slot + 2);
        for (int silo = 0; silo < 3; silo++)
        {
            Assert.Contains(pipeline.Events(silo), happened => happened is ReplicaEvent.Pruned { Slot: 2 });
            ReplicaEvent.CheckpointLanded told = Assert.Single(pipeline.Events(silo).OfType<ReplicaEvent.CheckpointLanded>(), landed => landed.Header.Slot == 2);
            Assert.Equal(verdict == AttestationVerdict.Insufficient ? SkipReason.InsufficientAttestations : SkipReason.IncorrectAttestations, told.Skipped);
        }

        await pipeline.SettleAsync(slots: 10);
    }, Version1);

    [Fact]
    [Trait("Contract", "1")]
    public void Case_17_On_version_1_two_invalid_checkpoints_go_by_one_number() => PipelineTest.Run(async pipeline =>
    {
        pipeline.Load(12);
        ulong second = ulong.MaxValue;
        pipeline.Replaced = publication =>
        {
            if (publication.Header.Slot > 2 && publication.InvalidateFirst is not null && second == ulong.MaxValue)
            {
                second = publication.Header.Slot;
            }

            return publication.Header.Slot == 2 || publication.Header.Slot == second ? AttestationVerdict.Incorrect : null;
        };
        await pipeline.Until(() => pipeline.Removed().Count() == 2, TimeSpan.FromMinutes(4), "two removals");
        RollupChange.CheckpointInvalidated[] removed = [.. pipeline.Removed()];
        Assert.Equal(removed[0].Number, removed[1].Number);
        Assert.NotEqual(removed[0].PayloadHash, removed[1].PayloadHash);
        ulong number = pipeline.Replica(0).View.Tips.Checkpointed.Number;
        await pipeline.Until(() => pipeline.Replica(0).View.Tips.Checkpointed.Number > number, TimeSpan.FromMinutes(1), "the chain goes on");
        await pipeline.SettleAsync(slots: 10);
    }, Version1);

    [Theory]
    [InlineData(AttestationVerdict.Insufficient)]
    [InlineData(AttestationVerdict.Valid)]
    [Trait("Contract", "1")]
    public void Case_18_19_and_47_On_version_1_the_earliest_bad_checkpoint_is_removed_and_its_slots_are_lost(
        AttestationVerdict verdict) => PipelineTest.Run(async pipeline =>
    {
        // The next proposer posts its checkpoint on the bad one: with too few signatures, or with those of a quorum that misbehaves with it.
        pipeline.Load(12);
        pipeline.Replaced = publication => publication.Header.Slot == 2 ? AttestationVerdict.Insufficient : publication.Header.FeeRecipient == Nobody ? verdict : null;
        await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header.Slot == 2), TimeSpan.FromMinutes(2), "the bad checkpoint on L1");
        RollupChange.CheckpointLanded bad = pipeline.Landed().Single(landed => landed.Header.Slot == 2);
        CheckpointHeader first = bad.Header;
        CheckpointHeader descendant = Forge(first, first.Hash, first.FirstBlock + first.Chunks);
        _ = pipeline.L1.PublishAsync(new CheckpointPublication(descendant, null, [], pipeline.Timetable.SlotStart(3), pipeline.Timetable.SlotStart(4)));
        await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header.Slot == 3), TimeSpan.FromMinutes(2), "its descendant on L1");
        Assert.Equal(bad.Number + 1, pipeline.Landed().Single(landed => landed.Header.Slot == 3).Number);
        BlockId before = pipeline.Replica(0).View.Tips.Checkpointed;
        await pipeline.Until(() => pipeline.Removed().Any(), TimeSpan.FromMinutes(2), "the removal");
        Assert.Equal([bad.Number], pipeline.Removed().Select(removed => removed.Number));
        await pipeline.Until(() => pipeline.Replica(0).View.Tips.Checkpointed.Number > before.Number, TimeSpan.FromMinutes(1), "the chain goes on");
        for (int silo = 0; silo < 3; silo++)
        {
            // Both are remembered, each told of once, and nobody asked for the data of a chain that is none.
            ReplicaEvent.CheckpointLanded[] skipped = [.. pipeline.Events(silo).OfType<ReplicaEvent.CheckpointLanded>().Where(landed => landed.Skipped is not null)];
            Assert.Equal([SkipReason.InsufficientAttestations, SkipReason.DescendantOfSkipped], skipped.Select(landed => landed.Skipped!.Value));
            Assert.Equal([2UL, 3UL], skipped.Select(landed => landed.Header.Slot));
        }

        Assert.Equal(0, pipeline.L1.Reads);
        await pipeline.SettleAsync(slots: 10);
    }, Version1);

    private static PipelineSetup Version1 { get; } = new() { ContractVersion = 1 };

    private static Address Nobody { get; } = Address.Parse(new string('8', 40));

    /// <summary>Keeps the nodes from posting slot 2, and gives its header once it is locked.</summary>
    private static async Task<CheckpointHeader> LockUnpostedAsync(SimulatedPipeline pipeline)
    {
        pipeline.Load(12);
        await pipeline.UntilAllHave(1);
        pipeline.L1.IsUnreachable = true;
        await pipeline.Until(() => !pipeline.Replica(0).View.Locks.IsEmpty);
        return pipeline.Replica(0).View.Locks[0].Checkpoint;
    }

    /// <summary>A checkpoint of slot 3 that nobody has built.</summary>
    private static CheckpointHeader Forge(CheckpointHeader like, Hash256 parent, ulong firstBlock) => new(
        3, parent, firstBlock, 1, like.ChunksHash, like.BlockHash, like.StateRoot, like.InHash, like.OutHash,
        like.Timestamp + 12, Nobody, 0);

    private static void Post(SimulatedPipeline pipeline, CheckpointHeader header, AttestationVerdict verdict) =>
        pipeline.Chain.Send(new CheckpointPublication(header, null, [], default, default), verdict);

    /// <summary>Every silo has reported these slots as skipped once, and no slot is lost.</summary>
    private static async Task AssertSkippedAsync(SimulatedPipeline pipeline, params (ulong, SkipReason?)[] skipped)
    {
        await pipeline.UntilAllHave(3);
        Assert.All(Enumerable.Range(0, pipeline.Setup.Silos), silo => Assert.Equal(
            skipped,
            pipeline.Events(silo).OfType<ReplicaEvent.CheckpointLanded>()
                .Where(static landed => landed.Skipped is not null)
                .Select(static landed => (landed.Header.Slot, landed.Skipped))));
        await pipeline.SettleAsync();
        Assert.Equal<ulong>([0, 1, 2, 3], pipeline.Chain.Proven.Take(4).Select(static header => header.Slot));
        Assert.Equal(0, pipeline.L1.Reads);
        pipeline.AssertKept();
    }
}
