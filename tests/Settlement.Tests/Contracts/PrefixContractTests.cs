using System.Collections.Immutable;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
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
    public async Task A_prefix_is_accepted_cannot_be_invalidated_is_derived_and_is_proven()
    {
        using ProvingScene scene = await ProvingScene.StartAsync(anvil, proofWindow: 4);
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
    [InlineData(130, 129, 2)]
    [InlineData(130, 2, 2)]
    [InlineData(127, 127, 0)]
    public async Task A_prefix_with_signatures_of_another_kind_is_invalidated(byte named, byte given, byte fault)
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(1);
        CheckpointHeader header = rollup.Header(1, chunks: 3);
        BlobAttestations signatures = rollup.Attest(1, header.Hash, kind: (AttestationKind)given);
        BlobSidecar sidecar = Sidecars.With(signatures with { Kind = (AttestationKind)named });
        await rollup.ProposeAsync(header, sidecar);

        Assert.Equal(
            new RollupEvent.CheckpointInvalidated(1, header.Hash, fault, rollup.CommitteeOf(1).ProposerAt(1)),
            RollupEvent.Read((await rollup.SendAsync(RollupCalls.Invalidate(rollup.Accuse(1, sidecar)))).Logs[0]));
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

    [Fact]
    public async Task A_proof_takes_no_signatures_that_do_not_vouch_for_execution()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.ProposeInAsync(1);
        BlobAttestations stored = rollup.Attest(1, rollup.Tip.PayloadHash, kind: AttestationKind.Stored);
        Bytes call =
            RollupCalls.SubmitProof(1, rollup.Tip, null, await rollup.ProofAsync(1), rollup.CommitteeOf(1), stored);

        Assert.Equal("NotExecuted(kind: 1)", (await rollup.RevertAsync(call)).ToString());
    }

    [Fact]
    public async Task Two_lengths_are_not_slashable_and_one_length_twice_is()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil);
        Duty two = Duty.CheckpointAttestation(7, PrefixKinds.EndingWith(1));
        Duty three = Duty.CheckpointAttestation(7, PrefixKinds.EndingWith(2));
        foreach (Duty other in (Duty[])[two, Duty.CheckpointAttestation(7, AttestationKind.Executed)])
        {
            Assert.Equal("DifferentSigners", (await rollup.RevertAsync(Accuse(three, other))).Name);
            Assert.Equal("DifferentSigners", (await rollup.RevertAsync(Accuse(other, three))).Name);
        }

        Assert.Single(
            (await rollup.SendAsync(Accuse(three, three))).Logs.Select(RollupEvent.Read)
                .OfType<RollupEvent.ValidatorSlashed>());

        Bytes Accuse(Duty first, Duty second) =>
            RollupCalls.SlashEquivocation(EquivocationPosition.Of(first), Sign(first, 1), Sign(second, 2));

        EquivocatingMessage Sign(Duty duty, byte salt)
        {
            Statement statement = new(duty, Keccak256.Hash([salt]));
            Signature signature = Secp256k1.Sign(rollup.ValidatorKeys[1], rollup.Domains.Digest(statement));
            return new(statement.PayloadHash, CompactSignature.From(signature));
        }
    }

    [Theory]
    [InlineData(2UL, 4U, true)]
    [InlineData(2UL, 2U, true)]
    [InlineData(3UL, 1U, true)]
    [InlineData(1UL, 4U, false)]
    public async Task A_lock_of_its_slot_or_a_later_one_replaces_a_prefix_of_three_chunks(
        ulong slot, uint chunks, bool replaces)
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(2);
        CheckpointHeader prefix = rollup.Header(2, chunks: 3);
        CheckpointHeader locked = rollup.Header(slot, chunks: chunks);
        await rollup.ProposeAsync(prefix, Sidecars.With(rollup.AttestPrefix(prefix)));
        await rollup.GoToSlotAsync(3);
        CheckpointLock votes = CheckpointLock.Of(rollup.Lock(locked), rollup.CommitteeOf(slot)) with
        {
            Replaced = new ReplacedCheckpoint(prefix, rollup.Tip, rollup.Records[0]),
        };
        Bytes call = rollup.ProposeWith(
            locked, Sidecars.One.VersionedHashes, TestRollup.Key("stranger"), votes, parent: rollup.Records[0]);
        if (!replaces)
        {
            Assert.Equal("NotBetter", (await rollup.RevertAsync(call, sidecar: Sidecars.One)).Name);
            return;
        }

        RollupEvent[] events = [.. (await rollup.SendAsync(call, sidecar: Sidecars.One)).Logs.Select(RollupEvent.Read)];
        rollup.Remember(locked, Sidecars.One);
        Assert.Equal(
            [
                new RollupEvent.CheckpointInvalidated(1, prefix.Hash, 3, default),
                new RollupEvent.CheckpointProposed(1, rollup.Tip),
            ],
            events);
    }
}
