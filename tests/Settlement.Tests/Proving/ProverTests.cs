using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;
using static Cloud.Settlement.Tests.Proving.ProvingScene;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Provers that share nothing but L1 and the blobs.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ProverTests(Anvil anvil) : IClassFixture<Anvil>
{
    [Fact]
    [Trait("Contract", "4")]
    public async Task Two_of_three_prove_and_the_third_shortens_the_period_when_it_comes_and_none_pays_twice()
    {
        using ProvingScene scene = await StartAsync(anvil, version: 4);
        await scene.PostEpochAsync();
        ulong[] before = await NoncesAsync(scene);
        (Prover first, Prover second) = (scene.Open(0), scene.Open(1));
        Assert.Equal([ProverAction.Approval], Mined(await StepAsync(first)));
        Assert.Null((await StepAsync(first)).Submitted);

        // Both see two approvals now, and it is the first one's turn.
        ProverStep waiting = await StepAsync(second);
        Assert.Equal((2, null), (waiting.Shares, waiting.Submitted));
        Assert.IsType<SenderOutcome.Mined>((await StepAsync(first)).Submitted);
        await scene.PostEpochAsync(1);
        await scene.ProveBlindlyAsync();
        AcceptedProof slow = await scene.ProofOfAsync(1);
        Assert.Equal(new AcceptedProof(slow.From, slow.To, slow.PayableAt, slow.Statement, slow.IsVetoed), slow);
        Assert.False(slow.IsUnanimous);

        // The late one finds the statement on its disk: its follower has forgotten what is proven and final.
        await anvil.AskAsync("anvil_mine", 70);
        Prover late = scene.Open(2);
        ProverStep caughtUp = await StepAsync(late);
        Assert.Equal(2UL, late.Follower.Chain[0].Posted.Number);

        // The other two have approved only the first proof. For that one its signature saves an approval.
        Assert.Equal([ProverAction.Approval, ProverAction.Confirmation], Mined(caughtUp));
        Assert.Equal([2UL, 1UL], caughtUp.Sent.Select(static sent => sent.To));
        AcceptedProof quick = await scene.ProofOfAsync(1);
        Assert.True(quick.IsUnanimous);
        Assert.Equal((await anvil.HeadAsync()).Timestamp + ShortPeriod, quick.PayableAt);

        Assert.Empty((await StepAsync(scene.Open(2))).Sent);
        Assert.Equal([2UL, 1UL, 2UL], (await NoncesAsync(scene)).Zip(before, static (now, then) => now - then));
    }

    [Fact]
    public async Task A_proof_waits_for_a_second_prover_whose_key_this_program_does_not_use()
    {
        TestProvers provers = await TestProvers.DeployAsync(anvil, "prover", 3, 2, (1, 1));
        using ProvingScene scene = await StartAsync(anvil, change: usual => usual with { Verifier = provers.Verifier });
        await scene.PostEpochAsync();
        (Prover first, Prover other) = (scene.Open(0), scene.Open(1));
        Assert.Empty((await StepAsync(scene.Open(2))).Sent);
        await StepAsync(other);
        ProverStep waiting = await StepAsync(first);
        Assert.Equal((2, null), (waiting.Shares, waiting.Submitted));

        CancellationToken token = TestContext.Current.CancellationToken;
        await StepAsync(first);
        ProverRoster roster =
            new(anvil.Client, Anvil.ChainId, scene.Rollup.Address, RollupClock.Of(scene.Rollup.Parameters));
        await roster.RefreshAsync(first.Follower.View!, new ProvingStatus(0, first.Terms, null, [], null), token);
        Assert.Equal(
            [(false, 1UL, false), (false, 1UL, false), (true, 0UL, true)],
            roster.All.Select(static one => (one.IsSecond, one.Endorsed, one.BehindSince is not null)));

        Bytes approval = AttestedVerifierAbi.Approve(waiting.Statement!.Hash);
        await anvil.SendAsync(TestRollup.Key("prover 2"), provers.Verifier, approval);
        Assert.IsType<SenderOutcome.Mined>((await StepAsync(first)).Submitted);
    }

    [Fact]
    public async Task After_a_long_stall_a_proof_goes_on_until_it_has_the_messages_that_the_contract_demands()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.Rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 50_000, []), 1);
        const ulong Resumed = 300 * EpochSlots;
        await scene.Rollup.SetUpAtAsync(Resumed);
        await scene.PostAsync(scene.Build(Resumed));
        await scene.Rollup.SetUpAtAsync(Resumed + EpochSlots);
        Bytes early = scene.Rollup.SubmitProof(1, scene.Rollup.Tip, null, await scene.Rollup.ProofAsync(1));
        Assert.Equal("MessageOverdue", await scene.Rollup.ErrorOfAsync(early));
        Prover first = scene.Open(0);
        await StepAsync(first);

        await scene.PostAsync(scene.Build(Resumed + EpochSlots, first.Follower.View!.State.Inbox), deposits: 1);
        await scene.Rollup.SetUpAtAsync(Resumed + (2 * EpochSlots));
        await StepAsync(scene.Open(1));
        await StepAsync(first);
        scene.PassTurn();
        await StepAsync(first);
        Assert.Equal(2UL, (await scene.Rollup.TipsAsync()).ProvenNumber);
    }

    [Fact]
    public async Task A_checkpoint_without_data_holds_back_no_epoch_that_has_ended_below_it()
    {
        using ProvingScene scene = await StartAsync(anvil, proofWindow: 4);
        await scene.PostEpochAsync();
        await scene.PostAsync(scene.Build(EpochSlots));
        (scene.WithholdsBlobs, scene.LastBlockWithBlobs) = (true, (await anvil.HeadAsync()).Number);
        await scene.PostAsync(scene.Build(EpochSlots + 1));
        await scene.Rollup.SetUpAtAsync(2 * EpochSlots);

        Prover first = scene.Open(0);
        await StepAsync(scene.Open(1));
        Assert.IsType<SenderOutcome.Mined>((await StepAsync(first)).Submitted);
        Assert.Equal(1UL, (await scene.Rollup.TipsAsync()).ProvenNumber);

        // Provers that have the data end the next proof elsewhere.
        Assert.Null((await StepAsync(first)).Statement);
        Assert.Equal(HaltCause.DataMissing, first.Follower.Halt?.Cause);
    }

    [Fact]
    public async Task A_prover_submits_when_the_one_ahead_of_it_lets_its_turn_pass()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostEpochAsync();
        await StepAsync(scene.Open(0));
        Prover second = scene.Open(1);
        Assert.Null((await StepAsync(second)).Submitted);
        scene.PassTurn();
        Assert.IsType<SenderOutcome.Mined>((await StepAsync(second)).Submitted);
    }

    [Fact]
    public async Task Of_provers_that_have_all_approved_an_accepted_proof_only_one_confirms_it()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostEpochAsync();
        Bytes approval =
            AttestedVerifierAbi.Approve(new Hash256((await scene.Rollup.QueryAsync("proofStatement", 1)).Span));
        await scene.ProveBlindlyAsync();
        foreach (byte[] key in scene.Rollup.ProverKeys)
        {
            await anvil.SendAsync(key, scene.Rollup.Parameters.Verifier, approval);
        }

        Assert.Empty((await StepAsync(scene.Open(2))).Sent);
        Assert.Equal([ProverAction.Confirmation], Mined(await StepAsync(scene.Open(0))));
    }

    [Fact]
    public async Task A_standby_lets_another_process_with_its_key_go_first()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostEpochAsync();
        Prover standby = scene.Open(0, isStandby: true);
        Assert.Empty((await StepAsync(standby)).Sent);
        scene.PassTurn();
        Assert.Equal([ProverAction.Approval], Mined(await StepAsync(standby)));
    }

    [Fact]
    public async Task Provers_with_a_shared_folder_prove_and_confirm_without_an_approval()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostEpochAsync();
        Assert.Empty((await StepAsync(scene.Open(0, sharesFolder: true))).Sent);
        ProverStep second = await StepAsync(scene.Open(1, sharesFolder: true));
        Assert.Empty(second.Sent);
        Assert.IsType<SenderOutcome.Mined>(second.Submitted);
        Assert.Equal([ProverAction.Confirmation], Mined(await StepAsync(scene.Open(2, sharesFolder: true))));
        Assert.True((await scene.ProofOfAsync(1)).IsUnanimous);
    }

    [Fact]
    public async Task Lost_provers_are_replaced_through_the_governor_and_running_provers_go_on()
    {
        using ProvingScene scene = await StartAsync(anvil);
        var genesis = scene.Chain.Mark();
        await scene.PostEpochAsync();
        (Prover left, Prover fresh) = (scene.Open(0), scene.Open(3));
        Assert.Equal(1, (await StepAsync(left)).Shares);
        ProverStep idle = await StepAsync(fresh);
        Assert.Equal((null, 0), (idle.Statement, idle.Sent.Length));

        Address verifier = await DeployVerifierAsync(anvil, threshold: 2, 0, 3);
        await Governed.ChangeAsync(scene.Rollup, ByName.Rollup("setVerifier", verifier));
        await scene.Rollup.SetUpAsync();
        scene.Rollup.Records.RemoveAt(1);
        scene.Chain.Reset(genesis);
        ulong epoch = (ulong)await scene.Rollup.NumberAsync("currentEpoch") + 1;
        await scene.Rollup.SetUpAtAsync(epoch * EpochSlots);
        await scene.PostEpochAsync(epoch);
        foreach (Prover prover in (Prover[])[left, fresh, left])
        {
            await StepAsync(prover);
        }

        Assert.Equal(1UL, (await scene.Rollup.TipsAsync()).ProvenNumber);
        Assert.True((await scene.ProofOfAsync(1)).IsUnanimous);
    }

    [Fact]
    public async Task An_epoch_is_proven_after_a_restart_when_its_state_is_on_disk_and_its_committee_long_past()
    {
        const uint Epochs = 1026;
        using ProvingScene scene = await StartAsync(
            anvil, change: static usual => usual.WithProofWindow(Epochs + 2) with { CloseDelay = 4 * CloseDelay });
        await scene.PostEpochAsync();
        await scene.PostEpochAsync(1);
        for (ulong epoch = 3; epoch <= Epochs; epoch += 3)
        {
            await scene.Rollup.SetUpAtAsync(epoch * EpochSlots);
        }

        // Each step has drawn three committees, and L1's state keeps 1,024.
        await anvil.AskAsync("anvil_mine", 70);
        await ProveAfterRestartAsync(submitter: 0, other: 1);
        Prover restarted = await ProveAfterRestartAsync(submitter: 1, other: 0);
        Assert.Null(restarted.Follower.Tip.Attestations);
        Assert.False(restarted.Follower.View!.State.Committees.ContainsKey(1));

        async Task<Prover> ProveAfterRestartAsync(int submitter, int other)
        {
            await StepAsync(scene.Open(submitter, maxUnprovenBlocks: 0));
            await StepAsync(scene.Open(other, maxUnprovenBlocks: 0));
            Prover prover = scene.Open(submitter, maxUnprovenBlocks: 0);
            Assert.IsType<SenderOutcome.Mined>((await StepAsync(prover)).Submitted);
            return prover;
        }
    }

    [Fact]
    public async Task A_prover_undoes_pruned_checkpoints_on_disk_and_vetoes_a_false_successor_at_once()
    {
        using ProvingScene scene = await StartAsync(anvil);
        var genesis = scene.Chain.Mark();
        await scene.PostAsync(scene.Build(0));
        await anvil.AskAsync("anvil_mine", 70);
        Prover prover = scene.Open(0, maxUnprovenBlocks: 0);
        await StepAsync(prover);

        await scene.Rollup.SetUpAtAsync(3 * EpochSlots);
        scene.Rollup.Records.RemoveAt(1);
        scene.Chain.Reset(genesis);
        await scene.PostAsync(WithRoot(scene.Build(3 * EpochSlots), default));
        await scene.ProveBlindlyAsync();

        Assert.Equal([ProverAction.Veto], Mined(await StepAsync(prover)));
        Assert.Equal(HaltCause.Refuted, prover.Follower.Halt?.Cause);
    }

    [Fact]
    public async Task A_prover_that_cannot_undo_pruned_checkpoints_endorses_nothing_and_vetoes_at_the_last_moment()
    {
        using ProvingScene scene = await StartAsync(anvil);
        var genesis = scene.Chain.Mark();
        await scene.PostAsync(scene.Build(0));
        await scene.PostAsync(scene.Build(1));
        await anvil.AskAsync("anvil_mine", 70);
        await StepAsync(scene.Open(0, maxUnprovenBlocks: 0));
        scene.DropHistory(0);
        Prover prover = scene.Open(0);

        await scene.Rollup.SetUpAtAsync(3 * EpochSlots);
        scene.Rollup.Records.RemoveRange(1, 2);
        scene.Chain.Reset(genesis);
        await scene.PostAsync(WithRoot(scene.Build(3 * EpochSlots), default));
        await scene.Rollup.GoToSlotAsync(4 * EpochSlots);
        ProverStep step = await StepAsync(prover);
        Assert.Equal((null, 0), (step.Statement, step.Sent.Length));
        Assert.Equal(HaltCause.Obstructed, prover.Follower.Halt?.Cause);

        // A quorum can cause the prune, so that must not disarm the prover.
        await scene.ProveBlindlyAsync();
        Assert.Empty((await StepAsync(prover)).Sent);
        await anvil.GoToAsync((await scene.ProofOfAsync(1)).PayableAt - (Period / 10));
        Assert.Equal([ProverAction.Veto], Mined(await StepAsync(prover)));
    }

    private static async Task<ulong[]> NoncesAsync(ProvingScene scene) =>
        [await scene.NonceAsync(0), await scene.NonceAsync(1), await scene.NonceAsync(2)];
}
