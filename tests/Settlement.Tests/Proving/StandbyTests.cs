using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;
using static Cloud.Settlement.Tests.Proving.ProvingScene;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Provers that run while the verifier changes: by a take-over, by governance, or with an upgrade.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class StandbyTests(Anvil anvil) : IClassFixture<Anvil>
{
    private static readonly ProverAction[] VetoAndRefutation =
        [ProverAction.Veto, ProverAction.Verdict, ProverAction.Judgement];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_sole_prover_is_lost_and_the_standby_proves_once_it_is_due_and_pays_for_no_confirmation()
    {
        using ProvingScene scene = await StartWithAsync(provers: [0], threshold: 2, standby: [2, 3, 4]);
        await scene.PostEpochAsync();
        (Prover first, Prover second) = (scene.Open(2), scene.Open(3));
        await anvil.GoToAsync(DueAt(scene) - 1);
        ProverStep early = await StepAsync(first);
        Assert.Equal((null, 0), (early.Statement, early.Sent.Length));
        ProvingMonitor monitor = new(scene.Reader, AddressOf(2));
        await monitor.RefreshAsync(first.Follower.View!, Cancel);
        Assert.Contains("key of the standby prover", monitor.Describe(), StringComparison.Ordinal);
        Assert.Null(monitor.Present!.Terms.TakeOver);

        await anvil.GoToAsync(DueAt(scene));
        Assert.Equal([ProverAction.Approval], Mined(await StepAsync(first)));
        Assert.Equal([ProverAction.Approval], Mined(await StepAsync(second)));
        Assert.IsType<SenderOutcome.Mined>((await StepAsync(first)).Submitted);
        Assert.Equal(1UL, (await scene.Rollup.TipsAsync()).ProvenNumber);

        // Without the take-over the third would approve and confirm now.
        foreach (Prover prover in (Prover[])[first, second, scene.Open(4), scene.Open(0)])
        {
            Assert.Empty((await StepAsync(prover)).Sent);
            Assert.Contains("have taken over", prover.Terms.TakeOver, StringComparison.Ordinal);
        }

        Assert.Equal(scene.Rollup.Parameters.Standby, first.Terms.Verifier);
    }

    [Fact]
    public async Task The_program_proves_as_the_standby_with_a_key_that_the_verifier_has_too()
    {
        using ProvingScene scene = await StartWithAsync(provers: [0, 3], threshold: 1, standby: [3]);
        await scene.PostEpochAsync();
        await anvil.GoToAsync(DueAt(scene));
        (int code, string output) = await RunAsync(3, scene.ArgumentsOf(3, until: 1));
        Assert.True(code == 0, output);
        Assert.Contains("is a standby prover", output, StringComparison.Ordinal);
        Assert.Contains("Have the owner name the provers again", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_former_prover_vetoes_a_false_proof_of_the_standby()
    {
        using ProvingScene scene = await StartWithAsync(provers: [0], threshold: 1, standby: [3]);
        await scene.PostAsync(WithRoot(scene.Build(0), Keccak256.Hash([1])));
        Prover former = scene.Open(0);
        await StepAsync(former);

        await anvil.GoToAsync(DueAt(scene));
        Bytes approval =
            AttestedVerifierAbi.Approve(new Hash256((await scene.Rollup.QueryAsync("proofStatement", 1)).Span));
        await anvil.SendAsync(TestRollup.Key("prover 3"), scene.Rollup.Parameters.Standby, approval);
        await scene.Rollup.SendAsync(scene.Rollup.SubmitProof(1, scene.Rollup.Tip, null, []));
        Assert.Equal(VetoAndRefutation, Mined(await StepAsync(former)));
        Assert.DoesNotContain(AddressOf(0), former.Terms.Provers);
        Assert.Equal(AddressOf(0), Assert.Single(await scene.Reader.ReadVetoesAsync(Cancel)).Prover);
    }

    [Fact]
    public async Task The_former_prover_vetoes_a_standby_whose_contract_answers_nonsense()
    {
        using ProvingScene scene = await StartWithAsync(provers: [0], threshold: 1, standby: [3]);

        // It returns the word 1 to every call, which accepts any proof and is no list of provers.
        await anvil.AskAsync("anvil_setCode", $"{scene.Rollup.Parameters.Standby}", "0x60015f5260205ff3");
        await scene.PostAsync(WithRoot(scene.Build(0), Keccak256.Hash([1])));
        Prover former = scene.Open(0);
        Assert.Null((await StepAsync(former)).Problem);

        await anvil.GoToAsync(DueAt(scene));
        await scene.Rollup.SendAsync(scene.Rollup.SubmitProof(1, scene.Rollup.Tip, null, []));
        Assert.Equal(VetoAndRefutation, Mined(await StepAsync(former)));
    }

    [Fact]
    public async Task A_former_prover_that_begins_with_a_snapshot_of_the_standbys_proof_says_that_it_cannot_check_it()
    {
        using ProvingScene scene = await StartWithAsync(provers: [0], threshold: 1, standby: [3]);
        await scene.PostEpochAsync();
        await anvil.GoToAsync(DueAt(scene));
        Assert.IsType<SenderOutcome.Mined>((await StepAsync(scene.Open(3))).Submitted);
        await scene.InstallSnapshotAsync(0, source: 1);
        Assert.Contains("cannot check that proof", (await StepAsync(scene.Open(0))).Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_standby_objects_to_a_false_checkpoint_only_once_it_is_due()
    {
        using ProvingScene scene = await StartWithAsync(provers: [0], threshold: 1, standby: [3]);
        await scene.PostAsync(WithRoot(scene.Build(0), Keccak256.Hash([1])));
        Prover standby = scene.Open(3);
        Assert.Empty((await StepAsync(standby)).Sent);
        await anvil.GoToAsync(DueAt(scene));
        Assert.Equal([ProverAction.Objection], Mined(await StepAsync(standby)));
        Assert.True(await scene.IsBlockedAsync(1, scene.Rollup.Parameters.Standby));
    }

    [Fact]
    public async Task The_standby_upholds_a_true_proof_against_a_lone_veto_and_then_sends_nothing()
    {
        using ProvingScene scene = await StartWithAsync(provers: [0, 1], threshold: 2, standby: [3, 4]);
        await scene.PostEpochAsync();
        await scene.ProveBlindlyAsync();
        await scene.Rollup.VetoAsync(0, 1);
        (Prover first, Prover second) = (scene.Open(3), scene.Open(4));
        Assert.Equal([ProverAction.Verdict], Mined(await StepAsync(first)));
        Assert.True((await scene.ProofOfAsync(1)).IsVetoed);
        Assert.Equal([ProverAction.Verdict, ProverAction.Judgement], Mined(await StepAsync(second)));
        Assert.False((await scene.ProofOfAsync(1)).IsVetoed);
        Assert.Empty((await StepAsync(first)).Sent);

        // The veto stays and holds the next proof, which the other prover still signs.
        await scene.PostEpochAsync(1);
        Assert.Equal([ProverAction.Approval], Mined(await StepAsync(scene.Open(1))));
    }

    [Fact]
    public async Task The_standby_refutes_a_false_proof_which_is_then_revoked_at_once()
    {
        using ProvingScene scene = await StartWithAsync(provers: [0, 1], threshold: 1, standby: [3]);
        await scene.PostAsync(WithRoot(scene.Build(0), Keccak256.Hash([1])));
        await scene.ProveBlindlyAsync();
        await scene.Rollup.VetoAsync(0, 1);
        Assert.Equal([ProverAction.Verdict, ProverAction.Judgement], Mined(await StepAsync(scene.Open(3))));
        await scene.Rollup.SendAsync(RollupAbi.RevokeProofs(scene.Rollup.Records[0].ToAbi()));
        Assert.Equal(0UL, (await scene.Rollup.TipsAsync()).ProvenNumber);
    }

    [Fact]
    public async Task A_prover_that_comes_late_joins_the_veto_that_holds_a_false_proof()
    {
        using ProvingScene scene = await StartWithAsync(provers: [0, 1], threshold: 1, standby: [3]);
        await scene.PostAsync(WithRoot(scene.Build(0), Keccak256.Hash([1])));
        await scene.ProveBlindlyAsync();
        await scene.Rollup.VetoAsync(0, 1);
        await scene.WaitAsync(Period);
        Assert.Equal([ProverAction.Veto], Mined(await StepAsync(scene.Open(1))));
    }

    [Theory]
    [InlineData(3, Traits = ["Contract", "3"])]
    [InlineData(4, Traits = ["Contract", "4"])]
    [InlineData(5)]
    public async Task Running_provers_go_on_when_an_upgrade_or_the_owner_changes_the_verifier_in_an_epoch(int version)
    {
        using ProvingScene scene = await StartAsync(anvil, version);
        TestRollup rollup = scene.Rollup;
        Address verifier = await DeployVerifierAsync(anvil, threshold: 2, 0, 1, 2);
        List<Func<Task>> changes = [await Governed.PrepareAsync(rollup, ByName.Rollup("setVerifier", verifier))];
        if (version != TestRollup.Newest)
        {
            changes.Insert(0, await Governed.PrepareAsync(rollup, await DeployUpgradeAsync(rollup)));
        }

        await rollup.SetUpAsync();
        ulong epoch = (ulong)await rollup.NumberAsync("currentEpoch") + 1;
        await rollup.SetUpAtAsync(epoch * EpochSlots);
        await scene.PostEpochAsync(epoch);
        (Prover first, Prover second) = (scene.Open(0, sharesFolder: true), scene.Open(1, sharesFolder: true));
        Assert.Equal(1, (await StepAsync(first)).Shares);
        Assert.Equal(rollup.Parameters.ProofWindow, first.Terms.ProofWindow);
        foreach (Func<Task> execute in changes)
        {
            await execute();
        }

        // A signature for the former verifier neither counts, nor keeps the new one out of the folder.
        Assert.Equal(1, (await StepAsync(second)).Shares);
        Assert.IsType<SenderOutcome.Mined>((await StepAsync(first)).Submitted);
        Assert.Equal((verifier, RollupCalls.Version), (first.Terms.Verifier, first.Terms.Contract.Version));
        Assert.Equal([ProverAction.Confirmation], Mined(await StepAsync(scene.Open(2, sharesFolder: true))));

        await scene.PostAsync(WithRoot(scene.Build((epoch + 1) * EpochSlots), Keccak256.Hash([1])));
        Assert.Equal([ProverAction.Objection], Mined(await StepAsync(first)));
    }

    /// <summary>For a checkpoint of slot 0.</summary>
    private static ulong DueAt(ProvingScene scene) =>
        scene.Rollup.Parameters.GenesisTime + SlotDuration + scene.Rollup.Parameters.StandbyDelay;

    /// <summary>Deploys this release's judges, modules and core, and gives the call that installs them.</summary>
    private async Task<Bytes> DeployUpgradeAsync(TestRollup rollup)
    {
        RollupContracts contracts = rollup.Contracts with { Version = RollupCalls.Version };
        foreach (RollupPart part in RollupContracts.Order.Where(static part => part
            is RollupPart.FaultJudge or RollupPart.AttestationJudge
            or (>= RollupPart.ValidatorModule and <= RollupPart.Core)))
        {
            (Address? to, Bytes data) = contracts.Creation(part, rollup.Parameters);
            contracts = contracts.With(part, await anvil.SendAsync(to, data));
        }

        return new AbiTuple().Add(contracts.Addresses[RollupPart.Core])
            .AddBytes(ByName.Rollup("growRing", rollup.Parameters.RingSize).Span)
            .EncodeCall(ContractArtifact.Rollup.Selector("upgradeCore").Span);
    }

    /// <param name="provers">A proof needs all of them.</param>
    /// <param name="threshold">Of the standby.</param>
    /// <param name="standby">The standby provers.</param>
    private async Task<ProvingScene> StartWithAsync(int[] provers, ulong threshold, int[] standby)
    {
        Address verifier = await DeployVerifierAsync(anvil, (ulong)provers.Length, provers);
        Address reserve = await DeployVerifierAsync(anvil, threshold, standby);
        return await StartAsync(
            anvil,
            proofWindow: 16,
            change: p => p with { Verifier = verifier, Standby = reserve, StandbyDelay = p.ProvingTime + 1 });
    }
}
