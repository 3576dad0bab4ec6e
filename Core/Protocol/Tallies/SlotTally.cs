using System.Collections.Immutable;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Tallies;

/// <summary>Counts one slot's votes, commits, sign-offs and lock votes. Not thread-safe.</summary>
/// <remarks>It takes signatures that were checked. Each position keeps two for a member, whatever it signs.</remarks>
/// <param name="context">The rollup.</param>
/// <param name="slot">The slot.</param>
/// <param name="committee">The slot's committee.</param>
/// <param name="deadline">When a sign-off is late for the member's record. It counts all the same.</param>
/// <param name="locksNameBlobs">Whether a lock needs a quorum that names the same blobs.</param>
internal sealed class SlotTally(
    SigningContext context, ulong slot, Committee committee, DateTimeOffset deadline, bool locksNameBlobs)
{
    /// <summary>An honest member can come to name the blobs of every member, and the contract seats 128.</summary>
    internal const int BlobsPerMember = 128;

    // All members get a round in this time. A faulty third thus wastes four slots, and building stops after eight.
    private const double RotationSlots = 12;

    private readonly Dictionary<Duty, AttestationTally> _tallies = [];
    private readonly SortedDictionary<uint, ViewCertificate> _views = [];
    private readonly List<Ballot> _offers = [];
    private readonly List<(int Member, CheckpointAttestation Vote)> _named = [];
    private readonly HashSet<CheckpointAttestation> _namedVotes = [];

    internal Committee Committee => committee;

    internal Address Proposer { get; } = committee.ProposerAt(slot);

    /// <summary>For each view its commits, or else its votes.</summary>
    internal IEnumerable<ViewCertificate> Views => _views.Values;

    /// <summary>The proposer's votes in views that have no certificate.</summary>
    internal IEnumerable<Ballot> Offers => _offers.Where(offer => !_views.ContainsKey(offer.Proposal.View.Index));

    /// <summary>The slot's final checkpoint, as a node of this installation has named it; null until then.</summary>
    internal CheckpointHeader? Checkpoint { get; set; }

    /// <summary>The first quorum of sign-offs. It stays, because it is part of the blobs.</summary>
    internal CheckpointCertificate? SignOff { get; private set; }

    /// <summary>The first quorum of lock votes.</summary>
    internal CheckpointCertificate? LockVotes { get; private set; }

    internal LockCertificate? Lock => LockVotes is { } votes && Checkpoint?.Hash == votes.CheckpointHash
        ? new LockCertificate(context, Checkpoint, votes.Signers) { Data = votes.Data }
        : null;

    /// <summary>Who has signed off the slot's checkpoint, and when.</summary>
    internal ImmutableArray<MemberAttendance> Attendance =>
        TallyOf(Duty.CheckpointAttestation(slot, AttestationKind.Executed))
            .Attendance(SignOff?.CheckpointHash ?? Checkpoint?.Hash);

    /// <summary>The lock vote whose blobs all members sign now (rule 10); null for none yet.</summary>
    /// <remarks>For a slot's time it is the proposer's. Each later round begins one member further on.</remarks>
    /// <param name="slots">The time since the end of the slot's frame, in slots.</param>
    internal CheckpointAttestation? FindNamed(double slots)
    {
        int size = committee.Size;
        ulong round = slots < 1 ? 0 : 1 + (ulong)((slots - 1) * Math.Ceiling(size / RotationSlots));
        int first = (committee.IndexOf(Proposer) + (int)(round % (ulong)size)) % size;
        return _named.Where(named => round > 0 || named.Member == first)
            .OrderBy(named => (named.Member - first + size) % size)
            .Select(static named => named.Vote).FirstOrDefault();
    }

    /// <summary>Whether a lock vote is counted with its blobs, so that a repetition needs no check.</summary>
    internal bool Has(CheckpointAttestation vote) => _namedVotes.Contains(vote);

    /// <summary>Counts a vote or a commit.</summary>
    internal AttestationOutcome Add(Ballot ballot, Address signer, DateTimeOffset now)
    {
        Statement statement = ballot.Proposal.StatementOf(ballot.Attestation, Proposer);
        if (statement.Duty.Slot != slot || committee.IndexOf(signer) is not (>= 0 and var member))
        {
            return Misplaced(statement.Duty, signer);
        }

        AttestationTally tally = TallyOf(statement.Duty);
        AttestationOutcome outcome = tally.Add(context, statement, ballot.Signature, member, true, now);
        if (signer == Proposer && !ballot.IsCommit
            && outcome is not (AttestationOutcome.Duplicate or AttestationOutcome.OverCap))
        {
            _offers.Add(ballot);
        }

        if (tally.TryCertify(statement.PayloadHash) is { } signers)
        {
            Add(new ViewCertificate(context, ballot.IsCommit, ballot.Proposal, signers));
        }

        return outcome;
    }

    /// <summary>Counts a sign-off or a lock vote.</summary>
    internal AttestationOutcome Add(CheckpointAttestation attestation, Address signer, DateTimeOffset now)
    {
        Statement statement = attestation.Statement;
        if (attestation.Slot != slot || committee.IndexOf(signer) is not (>= 0 and var member)
            || attestation.Attestation is not (AttestationKind.Executed or AttestationKind.Locked))
        {
            return Misplaced(statement.Duty, signer);
        }

        AttestationTally tally = TallyOf(statement.Duty);
        AttestationOutcome outcome = tally.Add(context, statement, attestation.Signature, member, true, now);
        if (outcome is AttestationOutcome.Conflict or AttestationOutcome.OverCap)
        {
            return outcome;
        }

        bool needsBlobs = locksNameBlobs && attestation.Attestation == AttestationKind.Locked;
        DataCertificate? data = needsBlobs ? CountBlobs(attestation, member) : null;
        if ((data is not null || !needsBlobs) && tally.TryCertify(statement.PayloadHash) is { } signers)
        {
            Add(new CheckpointCertificate(context, slot, attestation.Attestation, statement.PayloadHash, signers)
            {
                Data = data,
            });
        }

        return outcome;
    }

    /// <summary>Keeps a certificate of this slot, unless one says as much.</summary>
    internal void Add(ViewCertificate certificate)
    {
        if (_views.GetValueOrDefault(certificate.View.Index)?.Implies(certificate) != true)
        {
            _views[certificate.View.Index] = certificate;
        }
    }

    /// <summary>Keeps a quorum of sign-offs or lock votes of this slot, unless it has one.</summary>
    internal void Add(CheckpointCertificate certificate)
    {
        SignOff ??= certificate.Attestation == AttestationKind.Executed ? certificate : null;
        LockVotes ??= certificate.Attestation == AttestationKind.Locked ? certificate : null;
    }

    /// <summary>Takes what is stored. It wins, because another activation may have had another quorum.</summary>
    internal void Restore(CheckpointCertificate certificate, DateTimeOffset now)
    {
        if (certificate.Attestation == AttestationKind.Executed)
        {
            SignOff = certificate;
            TallyOf(certificate.Statement.Duty).Restore(certificate.CheckpointHash, certificate.Signers, now);
        }

        Add(certificate);
    }

    private AttestationOutcome Misplaced(Duty duty, Address signer) => committee.IndexOf(signer) < 0
        ? new AttestationOutcome.NotInCommittee(signer)
        : new AttestationOutcome.WrongPosition(duty);

    private AttestationTally TallyOf(Duty position) => _tallies.TryGetValue(position, out AttestationTally? tally)
        ? tally
        : _tallies[position] = new AttestationTally(committee, PoolCaps.Default, deadline);

    /// <summary>Counts the blobs that a lock vote names, and gives their certificate once they have a quorum.</summary>
    private DataCertificate? CountBlobs(CheckpointAttestation vote, int member)
    {
        if (vote.Data is not { Blobs: var blobs })
        {
            return null;
        }

        if (!_named.Exists(named => named.Member == member && named.Vote.Data!.Blobs == blobs))
        {
            if (_named.Count(named => named.Member == member) == BlobsPerMember)
            {
                int newest = _named.FindLastIndex(named => named.Member == member);
                _namedVotes.Remove(_named[newest].Vote);
                _named.RemoveAt(newest);
            }

            _named.Add((member, vote));
            _namedVotes.Add(vote);
        }

        KeyValuePair<int, Ethereum.Crypto.Signature>[] alike =
        [
            .. _named.Where(named => named.Vote.CheckpointHash == vote.CheckpointHash && named.Vote.Data!.Blobs == blobs)
                .Select(static named => KeyValuePair.Create(named.Member, named.Vote.Data!.Signature)),
        ];
        return alike.Length >= committee.Quorum ? new(blobs, SignerSet.Of(alike, committee.Quorum)) : null;
    }
}
