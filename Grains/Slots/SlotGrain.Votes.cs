using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Tallies;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;

namespace Cloud.Grains.Slots;

// The tally: signatures come in, and certificates go out to every silo that has entered the slot.
internal sealed partial class SlotGrain
{
    private ImmutableArray<VotingMessage> _told = [];
    private LockCertificate? _lock;

    public async Task<ImmutableArray<VotingMessage>> Count(
        ImmutableArray<VotingMessage> messages, CheckpointProposal? closed)
    {
        if (messages.IsDefault || messages.Length > FeedLimits.MaxAttestations || await Tally() is not { } tally)
        {
            return [];
        }

        VotingMessage[] own = [.. messages.Where(message => message.CommitteeSlot == _slot)];
        await CountAsync(tally, own, closed?.Header);
        return [.. _told.Where(told => own.Any(asked => IndexOf(asked) == IndexOf(told)))];

        // Null for what is about the checkpoint.
        static uint? IndexOf(VotingMessage message) =>
            ((message as Ballot)?.Proposal ?? (message as ViewCertificate)?.Proposal)?.View.Index;
    }

    public async Task<CheckpointCertificate?> Keep(CheckpointCertificate certificate)
    {
        if (await Tally() is { } tally && _stored!.SignOff is null)
        {
            await CountAsync(tally, [certificate], null);
        }

        return _stored?.SignOff;
    }

    // Signatures are checked in the grain's turn, which spares a round two changes of queue. Only this slot waits.
    private async Task CountAsync(SlotTally tally, VotingMessage[] messages, CheckpointHeader? closed)
    {
        DateTimeOffset now = Now;
        tally.Checkpoint = closed?.Slot == _slot && tally.Lock is null ? closed : tally.Checkpoint;
        foreach (VotingMessage message in messages)
        {
            if (IsNeeded(tally, message) && Validate(message, tally, now) is Validity.Accepted { Signer: var signer })
            {
                Add(tally, message, signer, now);
            }
        }

        // Proposals and commits wait for no write.
        TellNews(tally);
        await _stored!.FlushAsync();
        TellNews(tally);
    }

    /// <summary>Each heartbeat repeats certificates and lock votes, and checking them recovers signatures.</summary>
    private static bool IsNeeded(SlotTally tally, VotingMessage message) => message switch
    {
        ViewCertificate certificate => !tally.Views.Any(known => known.Implies(certificate)),
        CheckpointCertificate => tally.SignOff is null,
        LockCertificate => tally.Lock is null,
        CheckpointAttestation vote => !tally.Has(vote),
        _ => true,
    };

    private Validity Validate(VotingMessage message, SlotTally tally, DateTimeOffset now)
    {
        return message switch
        {
            Ballot ballot =>
                VotingMessages.Validate(ballot, rollup.Domains, rollup.Timetable.Consensus, tally.Committee, now),
            CheckpointAttestation attestation =>
                rollup.Validator.Validate(attestation, new SlotCommittee.Known(tally.Committee), now),
            ViewCertificate certificate => Of(certificate.Check(rollup.Domains, tally.Committee)),
            CheckpointCertificate { Attestation: AttestationKind.Executed } certificate
                when certificate.Slot == _slot =>
                Of(certificate.Check(rollup.Domains, tally.Committee)),
            LockCertificate held when held.Data is not null || !rollup.LocksNameBlobs =>
                Of(held.Check(rollup.Domains, tally.Committee)),
            _ => new Validity.Rejected(RejectReason.Inconsistent, PeerPenalty.MidTolerance),
        };

        static Validity Of(CertificateCheck check) => check is CertificateCheck.Valid
            ? new Validity.Accepted(default)
            : new Validity.Rejected(RejectReason.InvalidSignature, PeerPenalty.MidTolerance);
    }

    private void Add(SlotTally tally, VotingMessage message, Address signer, DateTimeOffset now)
    {
        AttestationOutcome? outcome = null;
        switch (message)
        {
            case Ballot ballot:
                outcome = tally.Add(ballot, signer, now);
                break;
            case CheckpointAttestation attestation:
                outcome = tally.Add(attestation, signer, now);
                break;
            case ViewCertificate certificate:
                tally.Add(certificate);
                break;
            case CheckpointCertificate certificate:
                tally.Add(certificate);
                break;
            case LockCertificate { Checkpoint: var header } held:
                tally.Checkpoint = header;
                CheckpointCertificate votes =
                    new(held.Context, _slot, AttestationKind.Locked, header.Hash, held.Signers) { Data = held.Data };
                tally.Add(votes);
                break;
            default:
                throw new InvalidOperationException("A tally counts no skips.");
        }

        if (outcome is AttestationOutcome.Conflict conflict)
        {
            EvidenceReports.Send(Grains, conflict.Evidence, duties, logger);
        }
    }

    private void TellNews(SlotTally tally)
    {
        ConsensusTimetable timetable = rollup.Timetable.Consensus;
        double waited = (Now - timetable.FrameStart(_slot + 1)) / timetable.Timing.Slot;
        _lock ??= _stored!.Lock;
        VotingMessage?[] ofCheckpoint = [_stored!.SignOff, _lock, _lock is null ? tally.FindNamed(waited) : null];
        ImmutableArray<VotingMessage> known =
            [.. tally.Offers, .. _stored.Views, .. ofCheckpoint.OfType<VotingMessage>()];
        ImmutableArray<VotingMessage> news =
            [.. known.Except<VotingMessage>(_told, ReferenceEqualityComparer.Instance)];
        _told = known;
        if (!news.IsEmpty)
        {
            Tell(feed => feed.Take(news));
        }
    }
}
