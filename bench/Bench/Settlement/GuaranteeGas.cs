using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.L1;
using Cloud.Settlement.Transactions;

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
    /// <param name="proven">Its number and header, and the header below it.</param>
    /// <param name="missing">A checkpoint on top of it that did not come in its window.</param>
    /// <param name="sidecar">Its blobs.</param>
    /// <param name="goToSlot">Moves L1's time.</param>
    /// <param name="cancellation">Ends it.</param>
    internal async Task MeasureAsync(
        BenchRun bench, L1Sender sender, CheckpointRecord tip, (ulong Number, CheckpointHeader Header, CheckpointHeader Below) proven, CheckpointHeader missing, BlobSidecar sidecar, Func<ulong, Task> goToSlot, CancellationToken cancellation)
    {
        Committee committee = committees[0];
        CheckpointLock locked = CheckpointLock.Of(Lock(missing, committee), committee);
        ulong current = missing.Slot + 2;
        await goToSlot(current).ConfigureAwait(false);
        await AddAsync("call for a locked checkpoint", RollupCalls.CallForCheckpoint(tip.BlobsHash, missing.Encode(), 0, locked)).ConfigureAwait(false);
        await goToSlot(current + callWindow + 1).ConfigureAwait(false);
        await AddAsync("evidence: a proposer withheld it", RollupCalls.SlashWithholding(missing.Hash, current + 1, committees[1])).ConfigureAwait(false);

        Hash256 blobs = CheckpointRecord.HashOfBlobs(sidecar.VersionedHashes.AsSpan());
        byte[] stranger = Keccak256.Hash([1, 2, 3]).ToArray();
        Signature signature = Secp256k1.Sign(stranger, Keccak256.Hash(RollupDigests.Publication(context.ChainId, context.Rollup, missing.Slot, missing.Hash, blobs)));
        Bytes late = RollupCalls.ProposeWith(tip.BlobsHash, CompactSignature.From(signature), missing.Encode(), 0, new CommitteeTree(committee).ProposerProof(missing.Slot), [], locked);
        await AddAsync("late publication of a locked checkpoint", late, sidecar).ConfigureAwait(false);

        (ulong number, CheckpointHeader header, CheckpointHeader below) = proven;
        CheckpointHeader passing = new(header.Slot + 1, below.Hash, 3_000_000, 6, below.Hash, below.Hash, below.Hash, default, default, 0, default, 0);
        byte[] forgetful = keys[committee.Members[^1]];
        await AddAsync("evidence: a lock passed by", RollupCalls.SlashBrokenLock(
            number, tip, Sign(forgetful, header, AttestationKind.Locked), Sign(forgetful, passing, AttestationKind.Executed), AttestationKind.Executed, passing, below)).ConfigureAwait(false);
        byte[] liar = keys[committee.Members[^2]];
        SignedEntry denial = new(header.Slot + 1, 0, Secp256k1.Sign(liar, _domains.Digest(SignedEntry.StatementOf(header.Slot + 1, 0))));
        await AddAsync("evidence: a lock denied", RollupCalls.SlashFalseEntry(header.Slot, header.Hash, Sign(liar, header, AttestationKind.Locked), denial)).ConfigureAwait(false);

        (string, Duty)[] faults =
        [
            ("two flashblocks", Duty.Flashblock(1, 2, 3)),
            ("two chunks", Duty.ChunkProposal(1, 2)),
            ("two checkpoints", Duty.CheckpointProposal(1)),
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

        async Task AddAsync(string name, Bytes data, BlobSidecar? blobs = null)
        {
            SenderOutcome outcome = await sender.SendAsync(context.Rollup, data, default, 1_000_000, blobs, cancellation).ConfigureAwait(false);
            L1Receipt receipt = outcome is SenderOutcome.Mined mined ? mined.Receipt : throw new InvalidOperationException($"{name}: {outcome}.");
            bench.AddLowerIsBetter(name, "gas", amsterdam.Add(name, receipt));
        }
    }

    private CompactSignature Sign(byte[] key, CheckpointHeader header, AttestationKind kind) =>
        CompactSignature.From(Secp256k1.Sign(key, _domains.Digest(new Statement(Duty.CheckpointAttestation(header.Slot, kind), header.Hash))));

    private EquivocatingMessage Signed(byte[] key, Duty duty, byte payload)
    {
        Hash256 hash = Keccak256.Hash([payload]);
        return new(hash, CompactSignature.From(Secp256k1.Sign(key, _domains.Digest(new Statement(duty, hash)))));
    }

    private LockCertificate Lock(CheckpointHeader header, Committee committee)
    {
        Hash256 digest = _domains.Digest(new Statement(Duty.CheckpointAttestation(header.Slot, AttestationKind.Locked), header.Hash));
        return new LockCertificate(context, header, SignerSet.Of(committee.Members.Take(committee.Quorum)
            .Select((member, place) => new KeyValuePair<int, Signature>(place, Secp256k1.Sign(keys[member], digest)))));
    }
}
