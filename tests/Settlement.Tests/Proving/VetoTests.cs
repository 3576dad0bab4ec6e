using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;
using static Cloud.Settlement.Tests.Proving.ProvingScene;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Provers 0 and 1 prove whatever is posted. Prover 2 is honest.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class VetoTests(Anvil anvil) : IClassFixture<Anvil>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("root", 3, 0, Traits = ["Contract", "3"])]
    [InlineData("root", 4, 1)]
    [InlineData("body", 4, 0)]
    [InlineData("attestations", 4, 0)]
    public async Task A_prover_that_has_stopped_at_a_false_checkpoint_vetoes_its_proof_once(
        string fault, int version, int objections)
    {
        using ProvingScene scene = await StartAsync(anvil, version);
        CheckpointData data = scene.Build(0);
        await (fault switch
        {
            "root" => scene.PostAsync(WithRoot(data, Keccak256.Hash([1]))),
            "attestations" => scene.PostAsync(data, signers: 1),
            _ => (Task)scene.Rollup.ProposeAsync(data.Header, Sidecars.With(scene.Rollup.Attest(data.Header))),
        });
        Prover honest = scene.Open(2);
        ProverStep before = await StepAsync(honest);
        Assert.Equal(HaltCause.Refuted, honest.Follower.Halt?.Cause);
        Assert.Equal(Enumerable.Repeat(ProverAction.Objection, objections), Mined(before));

        await scene.ProveBlindlyAsync();
        Assert.Contains("refutes", (await StepAsync(honest)).Warning, StringComparison.Ordinal);
        await AssertVetoAsync(scene, from: 1);

        ProverStep restarted = await StepAsync(scene.Open(2));
        Assert.Empty(restarted.Sent);
        Assert.Contains("Its veto stops payouts from checkpoint 1", restarted.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_veto_needs_no_old_state_and_spares_the_proof_of_another_chain()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(WithRoot(scene.Build(0), Keccak256.Hash([1])));
        await scene.ProveBlindlyAsync();
        string own = $"{scene.Rollup.Tip.Hash()}"[2..];
        LyingRpc endpoint = new(anvil.Rpc)
        {
            LacksOldState = true,
            Lie = (_, answer) => $"{answer}".Replace(own, $"{1:x64}", StringComparison.Ordinal),
        };
        Prover prover = scene.Open(2, reader: new ProofReader(new L1Client(endpoint), scene.Rollup.Address));
        ProverStep step = await prover.StepAsync(Cancel);
        while (prover.Follower.Halt is null)
        {
            step = await prover.StepAsync(Cancel);
        }

        Assert.Empty(step.Sent);
        Assert.NotNull(step.Problem);

        endpoint.Lie = null;
        Assert.Equal([ProverAction.Veto], Mined(await prover.StepAsync(Cancel)));
        await AssertVetoAsync(scene, from: 1);
    }

    [Fact]
    public async Task A_prover_that_comes_after_the_period_of_a_false_proof_vetoes_the_first_that_builds_on_it()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(WithRoot(scene.Build(0), Keccak256.Hash([1])));
        await scene.ProveBlindlyAsync();
        for (ulong slot = 1; slot < 4; slot++)
        {
            await scene.Rollup.ProposeInAsync(slot);
            await scene.ProveBlindlyAsync();
        }

        await anvil.GoToAsync((await scene.ProofOfAsync(2)).PayableAt);
        await StepAsync(scene.Open(2));
        await AssertVetoAsync(scene, from: 3);
    }

    [Fact]
    public async Task Missing_data_is_a_warning_at_once_and_a_veto_in_the_last_tenth_of_the_period()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        scene.WithholdsBlobs = true;
        Prover honest = scene.Open(2);
        Assert.Contains("it vetoes at", (await StepAsync(honest)).Warning, StringComparison.Ordinal);
        ulong moment = (await scene.ProofOfAsync(1)).PayableAt - (Period / 10);
        await anvil.GoToAsync(moment - 1);
        Assert.Empty((await StepAsync(honest)).Sent);
        await anvil.GoToAsync(moment);
        await StepAsync(honest);
        await AssertVetoAsync(scene, from: 1);
    }

    [Fact]
    public async Task A_veto_for_missing_data_is_lifted_once_all_proofs_are_checked_and_one_by_hand_stays()
    {
        using ProvingScene scene = await StartAsync(anvil);
        Prover honest = await WithholdUntilAHoldIsDueAsync(scene);
        await StepAsync(honest);
        await StepAsync(scene.Open(2));
        await AssertVetoAsync(scene, from: 1);

        scene.WithholdsBlobs = false;
        await StepAsync(scene.Open(2));
        Assert.Empty(await scene.Reader.ReadVetoesAsync(Cancel));

        await scene.WaitAsync(1);
        await scene.Rollup.SendAsync(ByName.Rollup("veto", 1), key: scene.Rollup.ProverKeys[2]);
        await StepAsync(scene.Open(2));
        await AssertVetoAsync(scene, from: 1);
    }

    [Fact]
    public async Task A_lift_that_waits_for_another_transaction_of_the_key_says_so_and_follows_it()
    {
        using ProvingScene scene = await StartAsync(anvil);
        Prover honest = await WithholdUntilAHoldIsDueAsync(scene);
        await StepAsync(honest);

        string key = $"{AddressOf(2)}";
        await anvil.AskAsync("anvil_impersonateAccount", key);
        await anvil.AskAsync("evm_setAutomine", false);
        await anvil.AskAsync("eth_sendTransaction", new JsonObject { ["from"] = key, ["to"] = key });
        (scene.WithholdsBlobs, scene.IsImpatient) = (false, true);
        ProverStep waiting = await StepAsync(scene.Open(2));
        scene.IsImpatient = false;
        await scene.WaitAsync(1);
        await anvil.AskAsync("evm_setAutomine", true);

        ProverTransaction lift = Assert.Single(waiting.Sent, static sent => sent.Action == ProverAction.Lift);
        Assert.Contains("is not mined yet", $"{lift}", StringComparison.Ordinal);
        await AssertVetoAsync(scene, from: 1);
        await StepAsync(scene.Open(2));
        Assert.Empty(await scene.Reader.ReadVetoesAsync(Cancel));
    }

    [Fact]
    public async Task A_veto_for_missing_data_is_lifted_although_it_was_mined_while_the_prover_was_down()
    {
        using ProvingScene scene = await StartAsync(anvil);
        Prover honest = await WithholdUntilAHoldIsDueAsync(scene);

        await anvil.AskAsync("evm_setAutomine", false);
        using CancellationTokenSource crash = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        Task<ProverStep> vetoing = honest.StepAsync(crash.Token);
        while ((await anvil.AskAsync("txpool_status")).GetProperty("pending").GetString() == "0x0")
        {
            Assert.False(vetoing.IsCompleted);
        }

        await crash.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => vetoing);
        await scene.WaitAsync(60);
        await anvil.AskAsync("evm_setAutomine", true);
        await AssertVetoAsync(scene, from: 1);

        scene.WithholdsBlobs = false;
        await StepAsync(scene.Open(2));
        Assert.Empty(await scene.Reader.ReadVetoesAsync(Cancel));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(1)]
    public async Task A_proof_gets_its_output_although_the_next_is_vetoed_or_once_its_own_veto_is_lifted(ulong vetoed)
    {
        using ProvingScene scene = await StartAsync(anvil);
        for (ulong slot = 0; slot < 2; slot++)
        {
            await scene.PostAsync(scene.Build(slot));
            await scene.ProveBlindlyAsync();
        }

        await scene.Rollup.SendAsync(ByName.Rollup("veto", vetoed), key: scene.Rollup.ProverKeys[2]);
        Address portal = scene.Rollup.Contracts.Addresses[RollupPart.Portal];
        OutputProposer keeper = new(scene.SenderOf("prover 3"), in portal);
        Follower follower = scene.Open(3).Follower;
        while (follower is { View: null } or { Tip.Posted.Number: < 2 })
        {
            keeper.Learn(follower, await follower.StepAsync(Cancel));
        }

        await keeper.TickAsync(follower.View, Cancel);
        if (vetoed == 1)
        {
            await scene.Rollup.SendAsync(ByName.Rollup("liftVeto"), key: scene.Rollup.ProverKeys[2]);
            await scene.WaitAsync(600);
            await follower.StepAsync(Cancel);
            await keeper.TickAsync(follower, Cancel);
        }

        Assert.NotNull(await new PortalReader(anvil.Client, portal).FindNewestOutputAsync(Cancel));
    }

    [Fact]
    public async Task A_proof_without_new_withdrawals_gets_no_output_whoever_has_proposed_the_last_one()
    {
        using ProvingScene scene = await StartAsync(anvil);
        Address portal = scene.Rollup.Contracts.Addresses[RollupPart.Portal];
        OutputProposer[] keepers =
            [new(scene.SenderOf("prover 2"), in portal), new(scene.SenderOf("prover 3"), in portal)];
        Follower follower = scene.Open(3).Follower;
        for (ulong slot = 0; slot < 3; slot++)
        {
            await scene.PostAsync(scene.Build(slot));
            await scene.ProveBlindlyAsync();
            while (follower.View?.State.Proven.Number != slot + 1 || follower.Tip.Posted.Number <= slot)
            {
                ImmutableArray<FollowerEvent> events = await follower.StepAsync(Cancel);
                Array.ForEach(keepers, keeper => keeper.Learn(follower, events));
            }

            Assert.Equal(slot == 0, await keepers[slot % 2].TickAsync(follower.View, Cancel) is not null);
        }

        Assert.Equal(1UL, await new PortalReader(anvil.Client, portal).CountOutputsAsync(Cancel));
    }

    [Theory]
    [InlineData("nobody")]
    [InlineData("this keeper")]
    [InlineData("another keeper")]
    public async Task An_output_follows_a_proof_that_a_reorganisation_has_moved_although_no_other_comes(string minedBy)
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        ulong before = (await anvil.HeadAsync()).Number;
        await scene.ProveBlindlyAsync();
        Address portal = scene.Rollup.Contracts.Addresses[RollupPart.Portal];
        OutputProposer keeper = new(scene.SenderOf("prover 3"), in portal);
        Prover reader = scene.Open(3);
        await StepAsync(reader);
        if (minedBy is "another keeper")
        {
            await new OutputProposer(scene.SenderOf("prover 2"), in portal).TickAsync(reader.Follower, Cancel);
        }

        if (minedBy is not "nobody")
        {
            await keeper.TickAsync(reader.Follower, Cancel);
        }

        await anvil.AskAsync("anvil_rollback", (await anvil.HeadAsync()).Number - before);
        anvil.ForgetNonce();
        await keeper.TickAsync(reader.Follower, Cancel);
        await scene.ProveBlindlyAsync();
        await anvil.AskAsync("anvil_mine", 70);
        await StepAsync(reader);
        await keeper.TickAsync(reader.Follower, Cancel);

        Assert.NotNull(await new PortalReader(anvil.Client, portal).FindNewestOutputAsync(Cancel));
    }

    [Fact]
    public async Task A_veto_for_missing_data_stays_if_a_later_proof_turns_out_false()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        await scene.PostAsync(WithRoot(scene.Build(1), Keccak256.Hash([1])));
        await scene.ProveBlindlyAsync();
        scene.WithholdsBlobs = true;
        Prover honest = scene.Open(2);
        await StepAsync(honest);
        await anvil.GoToAsync((await scene.ProofOfAsync(1)).PayableAt - (Period / 10));
        await StepAsync(honest);

        scene.WithholdsBlobs = false;
        honest = scene.Open(2);
        Assert.Empty((await StepAsync(honest)).Sent);
        Assert.Equal(HaltCause.Refuted, honest.Follower.Halt?.Cause);
        await AssertVetoAsync(scene, from: 1);

        // So a release that accepted the checkpoint would not lift it either.
        Assert.Empty(Directory.GetFiles(scene.PathOf("prover 2")));
    }

    [Fact]
    public async Task Data_that_is_missing_for_a_moment_or_only_of_an_old_proof_is_no_reason_for_a_veto()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        await scene.Rollup.ProposeInAsync(3);
        await scene.ProveBlindlyAsync();
        scene.WithholdsBlobs = true;
        ulong end = (await scene.ProofOfAsync(1)).PayableAt;
        await anvil.GoToAsync(end - 700);
        Prover honest = scene.Open(2);
        Assert.Empty((await StepAsync(honest)).Sent);
        await anvil.GoToAsync(end);
        ProverStep step = await StepAsync(honest);
        Assert.Empty(step.Sent);
        Assert.Contains("The challenge period is over", step.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_prover_with_the_state_folder_of_another_chain_warns_and_never_vetoes()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        RebuiltRollup.OpenWorld(scene.PathOf("prover 2 state"), WithOtherAccounts(scene)).Dispose();
        Prover damaged = scene.Open(2);
        await StepAsync(damaged);
        await anvil.GoToAsync((await scene.ProofOfAsync(1)).PayableAt - 100);
        ProverStep step = await StepAsync(damaged);
        Assert.Empty(step.Sent);
        Assert.Contains("cannot check. It does not veto", step.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_program_refuses_a_genesis_file_with_which_it_would_veto_honest_proofs()
    {
        using ProvingScene scene = await StartAsync(anvil);
        scene.Genesis = WithOtherAccounts(scene);
        (int code, string output) = await RunAsync(2, scene.ArgumentsOf(2, until: 1));
        Assert.Equal(2, code);
        Assert.Contains("block 0 of the genesis file is not the block", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_operator_vetoes_and_lifts_by_hand_and_a_veto_after_the_period_costs_nothing()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.Rollup.ProposeInAsync(0);
        await scene.ProveBlindlyAsync();
        string[] rollup = ["--l1", $"{anvil.Address}", "--rollup", $"{scene.Rollup.Address}"];
        (int code, string output) = await RunAsync(2, ["veto", "1", .. rollup]);
        Assert.True(code == 0, output);
        await AssertVetoAsync(scene, from: 1);
        (code, output) = await RunAsync(2, ["lift", .. rollup]);
        Assert.True(code == 0, output);
        Assert.Empty(await scene.Reader.ReadVetoesAsync(Cancel));

        await scene.WaitAsync(Period);
        ulong nonce = await scene.NonceAsync(2);
        (code, output) = await RunAsync(2, ["veto", "1", .. rollup]);
        Assert.Equal((2, nonce), (code, await scene.NonceAsync(2)));
        Assert.Contains("challenge period is over: ChallengePeriodOver(number: 1)", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_veto_that_is_mined_after_a_revocation_misses_the_new_proof_of_its_number(bool isByHand)
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(WithRoot(scene.Build(0), Keccak256.Hash([1])));
        await scene.ProveBlindlyAsync();
        await (isByHand
            ? RunAsync(2, ["veto", "1", "--l1", $"{anvil.Address}", "--rollup", $"{scene.Rollup.Address}"])
            : (Task)StepAsync(scene.Open(2)));
        await AssertVetoAsync(scene, from: 1);
        string sent = (await anvil.AskAsync("eth_getBlockByNumber", "latest", true))
            .GetProperty("transactions")[0].GetProperty("input").GetString()!;

        await scene.WaitAsync(Period + CloseDelay);
        await scene.Rollup.ProposeInAsync(await scene.Rollup.RevokeAsync(kept: 0) + 1);
        await scene.ProveBlindlyAsync();
        Bytes late = Bytes.CopyOf(Convert.FromHexString(sent[2..]));
        Assert.Equal("CheckpointMismatch", await scene.Rollup.ErrorOfAsync(late, AddressOf(2)));
    }

    private static GenesisConfig WithOtherAccounts(ProvingScene scene) =>
        scene.Genesis with { Accounts = scene.Genesis.Accounts.RemoveAt(0) };

    private static async Task AssertVetoAsync(ProvingScene scene, ulong from)
    {
        StandingVeto veto = Assert.Single(await scene.Reader.ReadVetoesAsync(Cancel));
        Assert.Equal((AddressOf(2), from), (veto.Prover, veto.From));
    }

    /// <summary>Returns the honest prover, which lacks the blobs of a proof that is nearly payable.</summary>
    private async Task<Prover> WithholdUntilAHoldIsDueAsync(ProvingScene scene)
    {
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        scene.WithholdsBlobs = true;
        Prover honest = scene.Open(2);
        await StepAsync(honest);
        await anvil.GoToAsync((await scene.ProofOfAsync(1)).PayableAt - (Period / 10));
        return honest;
    }
}
