using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Proving;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>Checkpoints with a prefix certificate, on the real contract and with real blobs.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class PrefixContractTests(Anvil anvil) : IClassFixture<Anvil>
{
    [Fact]
    [Trait("Contract", "4")]
    public async Task On_version_4_a_prefix_is_accepted_cannot_be_invalidated_is_derived_and_is_proven()
    {
        using ProvingScene scene = await ProvingScene.StartAsync(anvil, version: 4, proofWindow: 4);
        TestRollup rollup = scene.Rollup;
        CheckpointData data =
            scene.Chain.Build(1, default, rollup.CommitteeOf(1).ProposerAt(1), chunks: 3, transfers: 2, default, []);
        Assert.True(
            data.ToFrame(rollup.AttestPrefix(data.Header)).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        BlobSidecar sidecar = BlobSidecarBuilder.Build(blobs);
        await rollup.GoToSlotAsync(1);
        await rollup.ProposeAsync(data.Header, sidecar);

        Accusation accusation = rollup.Accuse(1, sidecar, new AttestationFault.BadSignature(0, 0));
        Assert.Equal("AttestationIsGood", (await rollup.RevertAsync(RollupCalls.Invalidate(accusation))).Name);

        Prover[] provers = [scene.Open(0, sharesFolder: true), scene.Open(1, sharesFolder: true)];
        await rollup.SetUpAtAsync(ProvingScene.EpochSlots + 2);
        for (int turn = 0; turn < 6 && (await rollup.TipsAsync()).ProvenNumber == 0; turn++)
        {
            await ProvingScene.StepAsync(provers[turn % 2]);
            scene.PassTurn();
        }

        Assert.Equal(data.Header.BlockHash, provers[0].Follower.Tip.BlockHash);
        Assert.Equal(1UL, (await rollup.TipsAsync()).ProvenNumber);
    }

    [Theory]
    [InlineData(130, 130, 0)]
    [InlineData(2, 130, 2)]
    public async Task A_quorum_cannot_sign_a_rival_off_as_a_prefix(byte named, byte given, byte fault)
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(1);
        CheckpointHeader header = rollup.Header(1, chunks: 3);
        BlobAttestations signatures = rollup.Attest(1, header.Hash, kind: (AttestationKind)given);
        BlobSidecar sidecar = Sidecars.With(signatures with { Kind = (AttestationKind)named });
        await rollup.ProposeAsync(header, sidecar);

        Accusation accusation = rollup.Accuse(1, sidecar, new AttestationFault.BadSignature(0, 0));
        Assert.Equal(
            new RollupEvent.CheckpointInvalidated(1, header.Hash, fault, rollup.CommitteeOf(1).ProposerAt(1)),
            RollupEvent.Read((await rollup.SendAsync(RollupCalls.Invalidate(accusation))).Logs[0]));
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task Version_2_invalidates_a_forged_prefix_on_the_same_accusation()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, version: 2);
        await rollup.GoToSlotAsync(1);
        CheckpointHeader header = rollup.Header(1);
        BlobSidecar sidecar = Sidecars.With(rollup.Attest(header) with { Kind = PrefixKinds.EndingWith(5) });
        await rollup.ProposeAsync(header, sidecar);
        await rollup.SendAsync(RollupCalls.Invalidate(rollup.Accuse(1, sidecar)));

        Assert.Equal(0UL, (await rollup.TipsAsync()).PendingNumber);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(133)]
    public async Task A_proof_takes_no_signatures_that_do_not_vouch_for_the_whole_slot(byte kind)
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.ProposeInAsync(1);
        BlobAttestations stored = rollup.Attest(1, rollup.Tip.PayloadHash, kind: (AttestationKind)kind);
        Bytes call =
            RollupCalls.SubmitProof(1, rollup.Tip, null, await rollup.ProofAsync(1), rollup.CommitteeOf(1), stored);

        Assert.Equal($"NotExecuted(kind: {kind})", (await rollup.RevertAsync(call)).ToString());
    }
}
