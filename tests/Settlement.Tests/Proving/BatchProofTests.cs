using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;
using static Cloud.Settlement.Tests.Proving.ProvingScene;

namespace Cloud.Settlement.Tests.Proving;

[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class BatchProofTests(Anvil anvil) : IClassFixture<Anvil>
{
    [Fact]
    public async Task Batches_are_executed_from_L1_alone_and_one_proof_covers_several_quiet_epochs()
    {
        using ProvingScene scene = await StartAsync(anvil, proofWindow: 8);
        await scene.PostBatchAsync([0, 1, 2]);
        await scene.Rollup.SetUpAtAsync(EpochSlots);
        Prover first = scene.Open(0);
        Assert.Null((await StepAsync(first)).Statement);

        await scene.PostBatchAsync([3, 4, 5]);
        await scene.Rollup.GoToSlotAsync(9);
        Assert.Equal(6UL, (await StepAsync(first)).Statement?.To);
        Assert.Equal(scene.Rollup.Tip, first.Follower.Tip.Posted.Record);
        Assert.IsType<SenderOutcome.Mined>((await StepAsync(scene.Open(1))).Submitted);
        Assert.Equal(6UL, (await scene.Rollup.TipsAsync()).ProvenNumber);

        // A restart resumes at the end of the batch, and a late prover confirms the same statement.
        await anvil.AskAsync("anvil_mine", 70);
        await StepAsync(first);
        first = scene.Open(0);
        await StepAsync(first);
        Assert.Equal((6UL, null), (first.Follower.Tip.Posted.Number, first.Follower.Halt));
        await StepAsync(scene.Open(2));
        Assert.True((await scene.ProofOfAsync(6)).IsUnanimous);
    }

    [Fact]
    public async Task A_batch_whose_blobs_lack_a_checkpoint_is_not_endorsed()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostBatchAsync([0, 1, 2], static all => all[1..]);
        await scene.Rollup.SetUpAtAsync(EpochSlots);
        Prover prover = scene.Open(0);
        ProverStep step = await StepAsync(prover);
        Assert.Null(step.Statement);
        Assert.Equal(1UL, Assert.Single(step.Events.OfType<FollowerEvent.Unreadable>()).Number);
    }
}
