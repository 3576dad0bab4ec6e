using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.Bench.Settlement;

/// <summary>What it costs to hold a committee to its promises: late publication, and each kind of evidence.</summary>
/// <param name="context">The rollup.</param>
/// <param name="keys">The validators' keys.</param>
/// <param name="committees">Committees by epoch.</param>
/// <param name="callWindow">The deployment's <see cref="RollupParameters.CallWindow"/>.</param>
/// <param name="amsterdam">Is told of each transaction.</param>
internal sealed class GuaranteeGas(
    SigningContext context, IReadOnlyDictionary<Address, byte[]> keys, IReadOnlyDictionary<ulong, Committee> committees,
    ulong callWindow, AmsterdamGas amsterdam)
{
    private readonly SigningDomains _domains = new(context);

    /// <summary>Measures with real transactions.</summary>
    /// <param name="bench">Takes the figures.</param>
    /// <param name="sender">Who pays.</param>
    /// <param name="tip">The pending tip, which is proven.</param>
    /// <param name="first">Checkpoint 1, of slot 1. The chain has skipped slot 0.</param>
    /// <param name="missing">A checkpoint on top of it that did not come in its window.</param>
    /// <param name="sidecar">Its blobs.</param>
    /// <param name="goToSlot">Moves L1's time.</param>
    /// <param name="cancellation">Ends it.</param>
    internal async Task MeasureAsync(
        BenchRun bench, L1Sender sender, CheckpointRecord tip, CheckpointRecord first, CheckpointHeader missing, BlobSidecar sidecar, Func<ulong, Task> goToSlot, CancellationToken cancellation)
    {
        Committee committee = committees[0];
        LockedBlobs named = new(sidecar.VersionedHashes);
        LockCertificate locked = Lock(missing, named, committee);
        await goToSlot(missing.Slot + 2).ConfigureAwait(false);
        await AddAsync(
            "call for a locked checkpoint",
            SlashingCalls.CallForCheckpoint(tip.BlobsHash, 0, locked, committee)).ConfigureAwait(false);
        Bytes late = Publish(missing, tip.BlobsHash, named, Keccak256.Hash([1, 2, 3]).ToArray(), locked);
        await AddAsync("late publication of a locked checkpoint", late, sidecar).ConfigureAwait(false);

        // The next one is called for too, and a proposer takes its place after the call's window.
        CheckpointHeader withheld = After(missing, missing.Slot + 1);
        await goToSlot(withheld.Slot + 2).ConfigureAwait(false);
        await SendAsync(SlashingCalls.CallForCheckpoint(
            named.Hash, 0, Lock(withheld, named, committees[1]), committees[1])).ConfigureAwait(false);
        CheckpointHeader instead = After(missing, withheld.Slot + 3 + callWindow);
        byte[] proposer = keys[committees[1].ProposerAt(instead.Slot)];
        await goToSlot(instead.Slot).ConfigureAwait(false);
        await SendAsync(Publish(instead, named.Hash, named, proposer, null), sidecar).ConfigureAwait(false);
        Signature had = Secp256k1.Sign(proposer, named.MessageOf(context, withheld.Slot, withheld.Hash).Digest);
        await AddAsync(
            "evidence: a proposer withheld it",
            SlashingCalls.SlashWithholding(withheld.Hash, CompactSignature.From(had))).ConfigureAwait(false);

        (string, Duty)[] faults =
        [
            ("two flashblocks", Duty.Flashblock(1, 2, 3)),
            ("two chunks", Duty.ChunkProposal(1, 2)),
            ("two attestations of a chunk", Duty.ChunkAttestation(1, committee.ProposerAt(1), 2, AttestationKind.Executed)),
            ("two attestations of a checkpoint", Duty.CheckpointAttestation(1, AttestationKind.Executed)),
            ("two lock votes", Duty.CheckpointAttestation(1, AttestationKind.Locked)),
        ];
        for (int i = 0; i < faults.Length; i++)
        {
            (string name, Duty duty) = faults[i];
            byte[] key = keys[committee.Members[i]];
            await AddAsync($"evidence: {name}", RollupCalls.SlashEquivocation(EquivocationPosition.Of(duty), Signed(key, duty, 1), Signed(key, duty, 2))).ConfigureAwait(false);
        }

        async Task AddAsync(string name, Bytes data, BlobSidecar? blobs = null) => bench.AddLowerIsBetter(
            name, "gas", amsterdam.Add(name, await SendAsync(data, blobs).ConfigureAwait(false)));

        async Task<L1Receipt> SendAsync(Bytes data, BlobSidecar? blobs = null)
        {
            SenderOutcome outcome = await sender.SendAsync(context.Rollup, data, default, 1_000_000, blobs, cancellation).ConfigureAwait(false);
            return outcome is SenderOutcome.Mined mined
                ? mined.Receipt
                : throw new InvalidOperationException($"{outcome}.");
        }
    }

    private static CheckpointHeader After(CheckpointHeader parent, ulong slot) =>
        new(slot, parent.Hash, 3_000_000, 6, parent.Hash, parent.Hash, parent.Hash, default, default, 0, default, 0);

    /// <summary>With a lock of epoch 0, or without one in a slot of epoch 1.</summary>
    private Bytes Publish(
        CheckpointHeader header, Hash256 parentBlobs, LockedBlobs blobs, byte[] key, LockCertificate? locked)
    {
        Committee committee = committees[locked is null ? 1UL : 0UL];
        byte[] message =
            RollupDigests.Publication(context.ChainId, context.Rollup, header.Slot, header.Hash, blobs.Hash);
        return RollupCalls.ProposeWith(
            parentBlobs,
            CompactSignature.From(Secp256k1.Sign(key, Keccak256.Hash(message))),
            header.Encode(),
            0,
            new CommitteeTree(committee).ProposerProof(header.Slot),
            [],
            locked is null ? null : CheckpointLock.Of(locked, committee));
    }

    private CompactSignature Sign(byte[] key, CheckpointHeader header, AttestationKind kind) =>
        CompactSignature.From(Secp256k1.Sign(key, _domains.Digest(new Statement(Duty.CheckpointAttestation(header.Slot, kind), header.Hash))));

    private EquivocatingMessage Signed(byte[] key, Duty duty, byte payload)
    {
        Hash256 hash = Keccak256.Hash([payload]);
        return new(hash, CompactSignature.From(Secp256k1.Sign(key, _domains.Digest(new Statement(duty, hash)))));
    }

    private LockCertificate Lock(CheckpointHeader header, LockedBlobs blobs, Committee committee)
    {
        Statement vote = new(Duty.CheckpointAttestation(header.Slot, AttestationKind.Locked), header.Hash);
        return new LockCertificate(context, header, Quorum(_domains.Digest(vote)))
        {
            Data = new DataCertificate(blobs, Quorum(blobs.MessageOf(context, header.Slot, header.Hash).Digest)),
        };

        SignerSet Quorum(Hash256 digest) => SignerSet.Of(committee.Members.Take(committee.Quorum)
            .Select((member, place) => KeyValuePair.Create(place, Secp256k1.Sign(keys[member], digest))));
    }
}
