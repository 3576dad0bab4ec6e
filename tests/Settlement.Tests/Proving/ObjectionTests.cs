using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;
using static Cloud.Settlement.Tests.Proving.ProvingScene;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Two of three provers prove, so two can block a proof.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ObjectionTests(Anvil anvil) : IClassFixture<Anvil>
{
    [Fact]
    public async Task Registered_provers_object_to_a_wrong_execution_at_once_and_once_until_they_block_it()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.PostAsync(WithRoot(scene.Build(1), Keccak256.Hash([1])));
        Prover first = scene.Open(0);
        ProverTransaction objection = Assert.Single((await StepAsync(first)).Sent);
        Assert.StartsWith("Objection to checkpoint 2: mined", $"{objection}", StringComparison.Ordinal);
        Assert.Empty((await StepAsync(first)).Sent);
        Assert.Empty((await StepAsync(scene.Open(0))).Sent);
        Assert.Empty((await StepAsync(scene.Open(3))).Sent);
        Assert.False(await scene.IsBlockedAsync(2));

        Assert.Equal([ProverAction.Objection], Mined(await StepAsync(scene.Open(1))));
        Assert.True(await scene.IsBlockedAsync(2));
        Assert.False(await scene.IsBlockedAsync(1));
    }

    [Fact]
    public async Task A_wrong_body_gets_time_for_a_mend_and_a_batch_is_named_by_its_first_checkpoint()
    {
        using ProvingScene scene = await StartAsync(anvil, proofWindow: 16);
        await scene.PostAsync(scene.Build(0));
        await scene.PostBatchAsync([1, 2, 3], packed: static built => built[1..]);
        (Prover first, Prover second) = (scene.Open(0), scene.Open(1));
        ulong due = (await anvil.HeadAsync()).Timestamp + (Objector.MendSlots * SlotDuration);
        await anvil.GoToAsync(due - 100);
        Assert.DoesNotContain(ProverAction.Objection, Mined(await StepAsync(first)));
        Assert.True(first.Follower.Halt!.IsUnreadable);

        await anvil.GoToAsync(due);
        Assert.Contains(ProverAction.Objection, Mined(await StepAsync(first)));
        Assert.Contains(ProverAction.Objection, Mined(await StepAsync(second)));
        Assert.True(await scene.IsBlockedAsync(2));
        DropStatement whole = new(2, await scene.DropStatementAsync(2));
        Assert.All((ulong[])[2, 3, 4], halted => Assert.Equal(
            whole, DropStatement.Of(Anvil.ChainId, scene.Rollup.Address, first.Follower.View!.State, halted)));
    }

    [Fact]
    public async Task A_prover_that_has_objected_endorses_a_mended_checkpoint_once_the_mend_is_settled()
    {
        using ProvingScene scene = await StartAsync(anvil, proofWindow: 16);
        CheckpointData data = scene.Build(0);
        await scene.Rollup.ProposeAsync(data.Header, Sidecars.With(scene.Rollup.Attest(data.Header)));
        await scene.WaitAsync(Objector.MendSlots * SlotDuration);
        Prover prover = scene.Open(0);
        Assert.Equal([ProverAction.Objection], Mined(await StepAsync(prover)));

        Assert.True(data.ToFrame(scene.Rollup.Attest(data.Header)).Encode()
            .TryGet(out ImmutableArray<Bytes> blobs, out _));
        await scene.Rollup.SendAsync(RepairCalls.Mend(1, []), sidecar: Sidecars.Of([.. blobs]));
        await anvil.AskAsync("anvil_mine", 11);
        Assert.Empty((await StepAsync(prover)).Sent);
        Assert.Equal(1UL, prover.Follower.Tip.Posted.Number);
        await anvil.AskAsync("anvil_mine", 1);
        Assert.Equal([ProverAction.Approval], Mined(await StepAsync(prover)));
    }

    [Fact]
    public async Task Missing_data_is_objected_to_after_nine_tenths_of_the_period_and_not_right_after_a_start()
    {
        using ProvingScene scene = await StartAsync(anvil, proofWindow: 16);
        await scene.PostAsync(scene.Build(0));
        scene.WithholdsBlobs = true;
        Prover first = scene.Open(0);
        await StepAsync(first);
        ulong due = first.Follower.Halt!.Checkpoint.Timestamp + Period - (Period / 10);
        await anvil.GoToAsync(due - 1);
        Assert.Empty((await StepAsync(first)).Sent);
        await anvil.GoToAsync(due);
        Assert.Equal([ProverAction.Objection], Mined(await StepAsync(first)));

        Prover late = scene.Open(1);
        Assert.Empty((await StepAsync(late)).Sent);
        await scene.WaitAsync(600);
        Assert.Equal([ProverAction.Objection], Mined(await StepAsync(late)));
        Assert.True(await scene.IsBlockedAsync(1));
    }

    [Theory]
    [InlineData("attestations", 4, HaltCause.Refuted)]
    [InlineData("folder", 4, HaltCause.LocalFault)]
    [InlineData("root", 3, HaltCause.Refuted, Traits = ["Contract", "3"])]
    public async Task Nobody_objects_to_bad_attestations_for_a_local_fault_or_on_version_3(
        string fault, int version, HaltCause cause)
    {
        using ProvingScene scene = await StartAsync(anvil, version, proofWindow: 16);
        CheckpointData data = scene.Build(0);
        await scene.PostAsync(fault == "root" ? WithRoot(data, default) : data, fault == "attestations" ? 1 : null);
        if (fault == "folder")
        {
            RebuiltRollup.OpenWorld(scene.PathOf("prover 0 state"), scene.Genesis with { Accounts = [] }).Dispose();
        }

        Prover prover = scene.Open(0);
        Assert.Empty((await StepAsync(prover)).Sent);
        await scene.WaitAsync(Period);
        Assert.Empty((await StepAsync(prover)).Sent);
        Assert.Equal(cause, prover.Follower.Halt?.Cause);
    }
}
