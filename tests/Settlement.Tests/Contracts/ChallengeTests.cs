using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>Approvals, challenge periods and vetoes. Each checkpoint has a proof of its own, by two of three.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ChallengeTests(Anvil anvil) : IClassFixture<Anvil>
{
    private const ulong Period = 20_000;
    private const ulong Short = 600;
    private const ulong CloseDelay = 50_000;

    private TestRollup _rollup = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private ProofReader Reader => new(anvil.Client, _rollup.Address);

    [Fact]
    public async Task A_state_pays_from_the_end_of_its_challenge_period_and_cannot_be_vetoed_from_then_on()
    {
        await StartAsync(proofs: 1);
        ulong end = (await anvil.HeadAsync()).Timestamp + Period;
        await anvil.GoToAsync(end - 1);
        Assert.Equal($"InChallengePeriod(number: 1, payableAt: {end})", await ErrorAsync(Release(1)));
        await anvil.CallAsync(
            new L1Call(_rollup.Address, ByName.Rollup("veto", 1), Anvil.AddressOf(_rollup.ProverKeys[2])));
        await anvil.GoToAsync(end);
        Assert.Equal("ChallengePeriodOver(number: 1)", await ErrorAsync(ByName.Rollup("veto", 1), prover: 2));
        await _rollup.SendAsync(Release(1));
    }

    [Fact]
    public async Task Only_a_proven_checkpoint_pays_or_can_be_vetoed_or_confirmed()
    {
        await StartAsync(proofs: 1);
        await _rollup.ProposeInAsync(1);
        Assert.Equal("NotProven(number: 2)", await ErrorAsync(Release(2)));
        Assert.Equal("NotProven(number: 2)", await ErrorAsync(ByName.Rollup("veto", 2), prover: 0));
        Assert.Equal("NotProven(number: 0)", await ErrorAsync(ByName.Rollup("veto", 0), prover: 0));
        Assert.Equal("NotProven(number: 2)", await ErrorAsync(RollupAbi.ConfirmProof(2, default)));
        Assert.Null(await Reader.FindProofAsync(2, Cancel));
    }

    [Fact]
    public async Task Approvals_and_signatures_count_together_and_only_provers_approve()
    {
        await StartAsync(proofs: 0);
        await _rollup.ProposeInAsync(0);
        Bytes approval = AttestedVerifierAbi.Approve(new Hash256((await _rollup.QueryAsync("proofStatement", 1)).Span));
        CallOutcome stranger = await anvil.Client.CallAsync(
            new L1Call(_rollup.Parameters.Verifier, approval, Anvil.Rich), BlockTag.Latest, Cancel);
        Bytes reason = Assert.IsType<CallOutcome.Reverted>(stranger).Data;
        Assert.Equal("NotAProver", ContractArtifact.AttestedVerifier.Explain(reason)?.Name);

        for (int repeat = 0; repeat < 2; repeat++)
        {
            await anvil.SendAsync(_rollup.ProverKeys[2], _rollup.Parameters.Verifier, approval);
            Bytes call = _rollup.SubmitProof(1, _rollup.Tip, null, []);
            Assert.Equal("ProofRefused", (await _rollup.RevertAsync(call)).Name);
        }

        await _rollup.SendAsync(_rollup.SubmitProof(1, _rollup.Tip, null, await _rollup.ProofAsync(1, signers: 1)));
        Assert.False((await ProofOfAsync(1)).IsUnanimous);
    }

    [Fact]
    public async Task A_certificate_must_be_of_the_epochs_committee_and_of_the_last_checkpoint()
    {
        await StartAsync(proofs: 0);
        await _rollup.ProposeInAsync(0);
        byte[] proof = await _rollup.ProofAsync(1);
        Bytes otherHeader = RollupCalls.SubmitProof(
            1, _rollup.Tip, null, proof, _rollup.CommitteeOf(0), _rollup.Attest(_rollup.Header(0, salt: 1)));
        Assert.Equal("BadVote(member: 0)", await ErrorAsync(otherHeader));
        Bytes otherEpoch = RollupCalls.SubmitProof(
            1, _rollup.Tip, null, proof, _rollup.CommitteeOf(4), _rollup.Attest(0, _rollup.Tip.PayloadHash));
        Assert.StartsWith("WrongCommittee", await ErrorAsync(otherEpoch), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_period_is_short_once_all_provers_have_signed_and_a_confirmation_never_extends_it()
    {
        await StartAsync(proofs: 0, hasSecondProvers: true);
        byte[] first = await ProveAsync(0);
        byte[] second = await ProveAsync(1);
        Assert.StartsWith(
            "ProofRefused", await ErrorAsync(RollupAbi.ConfirmProof(1, second)), StringComparison.Ordinal);
        await _rollup.SendAsync(RollupAbi.ConfirmProof(1, first));
        Assert.Equal((await anvil.HeadAsync()).Timestamp + Short, (await ProofOfAsync(1)).PayableAt);
        Assert.Equal("AlreadyConfirmed(number: 1)", await ErrorAsync(RollupAbi.ConfirmProof(1, first)));

        ulong end = (await ProofOfAsync(2)).PayableAt;
        await anvil.GoToAsync(end - 100);
        await _rollup.SendAsync(RollupAbi.ConfirmProof(2, second));
        Assert.Equal(end, (await ProofOfAsync(2)).PayableAt);
    }

    [Fact]
    public async Task All_provers_of_one_implementation_earn_no_short_period()
    {
        await StartAsync(proofs: 0);
        await ProveAsync(0, signers: 3);
        Assert.Equal((await anvil.HeadAsync()).Timestamp + Period, (await ProofOfAsync(1)).PayableAt);
    }

    [Fact]
    public async Task A_proof_cannot_be_vetoed_once_a_later_one_has_paid()
    {
        await StartAsync(proofs: 1, hasSecondProvers: true);
        await ProveAsync(1, signers: 3);
        await WaitAsync(Short);
        await _rollup.SendAsync(Release(2));
        Assert.Equal("ChallengePeriodOver(number: 1)", await ErrorAsync(ByName.Rollup("veto", 1), prover: 2));
    }

    [Fact]
    public async Task A_veto_stops_its_proof_and_all_later_ones_until_each_prover_has_lifted_its_own()
    {
        await StartAsync(proofs: 3);
        Assert.Equal("NotAVerifier", (await _rollup.RevertAsync(ByName.Rollup("veto", 2))).Name);
        await SendAsync(ByName.Rollup("veto", 3), prover: 2);
        Assert.Equal("AlreadyVetoed(number: 3)", await ErrorAsync(ByName.Rollup("veto", 3), prover: 2));
        await SendAsync(ByName.Rollup("veto", 2), prover: 2);
        Assert.Equal("AlreadyVetoed(number: 3)", await ErrorAsync(ByName.Rollup("veto", 3), prover: 2));
        await SendAsync(ByName.Rollup("veto", 3), prover: 1);
        Assert.Equal([2UL, 3UL], (await Reader.ReadVetoesAsync(Cancel)).Select(veto => veto.From));
        Assert.Equal(3UL, (await _rollup.TipsAsync()).ProvenNumber);

        await WaitAsync(Period);
        await _rollup.SendAsync(Release(1));
        Assert.Equal("RootVetoed(number: 2)", await ErrorAsync(Release(2)));
        Assert.StartsWith("NoVeto", await ErrorAsync(RollupAbi.LiftVeto, prover: 0), StringComparison.Ordinal);
        await SendAsync(RollupAbi.LiftVeto, prover: 2);
        await _rollup.SendAsync(Release(2));
        Assert.Equal("RootVetoed(number: 3)", await ErrorAsync(Release(3)));
        await SendAsync(RollupAbi.LiftVeto, prover: 1);
        await _rollup.SendAsync(Release(3));
    }

    [Fact]
    public async Task A_veto_whose_proof_nobody_revokes_ends_the_chain_at_the_proof_before_it()
    {
        await StartAsync(proofs: 2);
        await SendAsync(ByName.Rollup("veto", 2), prover: 2);
        ulong heldFrom = (await ProofOfAsync(2)).PayableAt;

        // Further proofs do not put the end off.
        await ProveAsync(3);
        ulong closable = heldFrom + (2 * CloseDelay);
        await anvil.GoToAsync(closable - 1);
        Assert.Equal($"ChainAlive(provenAt: {heldFrom}, closable: {closable})", await ErrorAsync(RollupAbi.Close));
        Assert.Null(await Reader.FindEndAsync(Cancel));
        await anvil.GoToAsync(closable);
        await _rollup.CloseAsync();

        Assert.Equal(1UL, await Reader.FindEndAsync(Cancel));
        Assert.Equal(_rollup.Records[1].Hash(), new Hash256((await _rollup.QueryAsync("provenHash", 1)).Span));
        Assert.Equal(UInt256.Zero, await _rollup.NumberAsync("provenHash", 2));
        Assert.Equal("RootVetoed(number: 2)", await ErrorAsync(Release(2)));
        foreach (Bytes call in (Bytes[])[RollupAbi.LiftVeto, ByName.Rollup("veto", 1), RollupAbi.Close])
        {
            Assert.StartsWith("ChainClosed", await ErrorAsync(call, prover: 2), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_veto_of_the_first_proof_ends_the_chain_at_genesis()
    {
        await StartAsync(proofs: 1);
        await SendAsync(ByName.Rollup("veto", 1), prover: 0);
        await WaitAsync(Period + (2 * CloseDelay));
        await _rollup.CloseAsync();
        Assert.Equal(0UL, await Reader.FindEndAsync(Cancel));
        Assert.Equal(_rollup.Records[0].Hash(), new Hash256((await _rollup.QueryAsync("provenHash", 0)).Span));
    }

    [Fact]
    public async Task Nothing_pays_during_a_pause()
    {
        await StartAsync(proofs: 1);
        await WaitAsync(Period);
        await _rollup.SendAsync(ByName.Rollup("pause"));
        Assert.Equal("PayoutsPaused", (await _rollup.RevertAsync(Release(1))).Name);
        await WaitAsync(_rollup.Parameters.MaxPause);
        await _rollup.SendAsync(Release(1));
    }

    [Fact]
    public async Task No_proof_is_accepted_that_leaves_a_message_waiting_for_longer_than_the_close_delay()
    {
        await StartAsync(proofs: 0);
        await _rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 100_000, []), 1UL);
        ulong slot = (CloseDelay + _rollup.Parameters.ExitTime) / _rollup.Parameters.SlotDuration;
        await _rollup.SetUpAtAsync(slot);
        await _rollup.ProposeInAsync(slot);
        Bytes call = _rollup.SubmitProof(1, _rollup.Tip, null, await _rollup.ProofAsync(1));
        Assert.Equal("MessageOverdue(index: 1)", await ErrorAsync(call));
    }

    private static Bytes Release(ulong number) => ByName.Rollup("releasePayouts", number);

    private async Task StartAsync(ulong proofs, bool hasSecondProvers = false)
    {
        Address? grouped = hasSecondProvers ? await TestProvers.DeployGroupedAsync(anvil) : null;
        _rollup = await TestRollup.StartAsync(anvil, change: p => p with
        {
            Verifier = grouped ?? p.Verifier,
            ChallengePeriod = Period,
            ShortChallengePeriod = Short,
            CloseDelay = CloseDelay,
            Guardian = Anvil.Rich,
        });
        foreach (byte[] key in _rollup.ProverKeys)
        {
            await anvil.AskAsync("anvil_setBalance", Anvil.AddressOf(key).ToString(), "0x56bc75e2d63100000");
        }

        for (ulong slot = 0; slot < proofs; slot++)
        {
            await ProveAsync(slot);
        }
    }

    /// <returns>The signatures of all three provers.</returns>
    private async Task<byte[]> ProveAsync(ulong slot, int signers = 2)
    {
        await _rollup.ProposeInAsync(slot);
        ulong number = _rollup.TipNumber;
        byte[] all = await _rollup.ProofAsync(number, signers: 3);
        byte[] proof = await _rollup.ProofAsync(number, signers);
        await _rollup.SendAsync(_rollup.SubmitProof(number, _rollup.Tip, null, proof));
        return all;
    }

    private async Task<AcceptedProof> ProofOfAsync(ulong number) => (await Reader.FindProofAsync(number, Cancel))!;

    private Task<L1Receipt> SendAsync(Bytes call, int prover) =>
        _rollup.SendAsync(call, key: _rollup.ProverKeys[prover]);

    private async Task<string> ErrorAsync(Bytes call, int? prover = null) =>
        (await _rollup.RevertAsync(call, key: prover is { } place ? _rollup.ProverKeys[place] : null)).ToString();

    private async Task WaitAsync(ulong seconds) => await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + seconds);
}
