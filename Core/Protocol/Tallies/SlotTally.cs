using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Validation;

namespace Cloud.Protocol.Tallies;

/// <summary>The tally of one slot's checkpoint.</summary>
/// <param name="context">The rollup.</param>
/// <param name="slot">The slot.</param>
/// <param name="proposer">The slot's proposer.</param>
/// <param name="committee">The committee of the slot's epoch.</param>
/// <param name="caps">How much is kept; null for <see cref="PoolCaps.Default"/>.</param>
/// <param name="deadline">Who attests after it is late; null for never.</param>
public sealed class SlotTally(SigningContext context, ulong slot, Address proposer, Committee committee, PoolCaps? caps = null, DateTimeOffset? deadline = null)
    : Tally<CheckpointProposal, CheckpointAttestation, CheckpointCertificate>(context, proposer, committee, caps, deadline)
{
    private const int BlobsPerMember = 32;

    // A member that packs again may name other blobs, which is no fault. All of its votes count, because they can
    // arrive in any order.
    private readonly List<(int Member, Hash256 Checkpoint, DataVote Vote)> _data = [];

    /// <summary>The slot.</summary>
    public ulong Slot => slot;

    /// <summary>Whether a lock needs a quorum that names the same blobs.</summary>
    public bool LocksNameBlobs { get; init; }

    private protected override Duty ProposalDuty => Duty.CheckpointProposal(slot);

    private protected override Duty AttestationDuty(AttestationKind kind) => Duty.CheckpointAttestation(slot, kind);

    private protected override (Statement Statement, Signature Signature) Read(CheckpointProposal proposal) => (proposal.Header.Statement, proposal.Signature);

    private protected override CheckpointProposal Strip(CheckpointProposal proposal) => proposal.WithoutLastChunk();

    private protected override AttestationParts Read(CheckpointAttestation attestation) => new(attestation.Statement, attestation.Signature, attestation.ProposalSignature);

    private protected override (Statement Statement, SignerSet Signers) Read(CheckpointCertificate certificate) => (certificate.Statement, certificate.Signers);

    private protected override CheckpointCertificate Make(SigningContext context, AttestationKind kind, Hash256 payload, SignerSet signers) =>
        new(context, slot, kind, payload, signers) { Data = kind == AttestationKind.Locked ? FindData(payload) : null };

    private protected override void OnCounted(CheckpointAttestation attestation, int position)
    {
        if (LocksNameBlobs && attestation is { Attestation: AttestationKind.Locked, Data: { } vote })
        {
            _data.RemoveAll(known => known.Member == position && known.Vote.Blobs == vote.Blobs);
            if (_data.Count(known => known.Member == position) == BlobsPerMember)
            {
                _data.RemoveAt(_data.FindIndex(known => known.Member == position));
            }

            _data.Add((position, attestation.CheckpointHash, vote));
        }
    }

    private protected override bool MayCertify(AttestationKind kind, Hash256 payload) =>
        !LocksNameBlobs || kind != AttestationKind.Locked || FindData(payload) is not null;

    private DataCertificate? FindData(Hash256 checkpoint) => _data
        .Where(member => member.Checkpoint == checkpoint)
        .GroupBy(
            static member => member.Vote.Blobs,
            static member => KeyValuePair.Create(member.Member, member.Vote.Signature))
        .Where(voters => voters.Count() >= Committee.Quorum)
        .Select(voters => new DataCertificate(voters.Key, SignerSet.Of(voters, Committee.Quorum)))
        .FirstOrDefault();
}
