using System.Collections.Immutable;
using Cloud.Consensus.Duties;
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
    // What the silos were told, with its encoding.
    private readonly Dictionary<object, byte[]> _told = new(ReferenceEqualityComparer.Instance);
    private LockCertificate? _lock;

    public async Task<ImmutableArray<byte[]>> Count(ImmutableArray<byte[]> messages, CheckpointProposal? closed)
    {
        if (messages.IsDefault || messages.Length > FeedLimits.MaxAttestations || await Tally() is not { } tally)
        {
            return [];
        }

        object[] valid =
        [
            .. messages.Select(static encoded => VotingMessages.Decode(encoded)).OfType<object>()
                .Where(message => VotingMessages.SlotOf(message) == _slot),
        ];
        _ = await CountAsync(tally, valid, closed?.Header);
        return [.. _told.Where(told => valid.Any(asked => Answers(told.Key, asked))).Select(static told => told.Value)];

        static bool Answers(object known, object asked) => (IndexOf(known), IndexOf(asked)) switch
        {
            (null, null) => true,
            (var one, var other) => one == other && known is not Ballot { IsCommit: true },
        };

        static uint? IndexOf(object message) =>
            ((message as Ballot)?.Proposal ?? (message as ViewCertificate)?.Proposal)?.View.Index;
    }

    public async Task<BatchReply> Attest(ImmutableArray<CheckpointAttestation> batch)
    {
        if (batch.IsDefault || batch.Length > FeedLimits.MaxAttestations)
        {
            return Replies.All(
                0, new(MessageOutcome.TooLarge, $"A batch has at most {FeedLimits.MaxAttestations} attestations."));
        }

        return await Tally() is { } tally
            ? new BatchReply(
                await CountAsync(tally, [.. batch], null),
                (batch is [{ Attestation: AttestationKind.Locked }, ..] ? tally.LockVotes : tally.SignOff) is not null)
            : Replies.All(batch.Length, Refusal());
    }

    public async Task<CheckpointCertificate?> Keep(CheckpointCertificate certificate)
    {
        if (await Tally() is { } tally && _stored!.SignOff is null)
        {
            _ = await CountAsync(tally, certificate.Attestation == AttestationKind.Executed ? [certificate] : [], null);
        }

        return _stored?.SignOff;
    }

    public async Task Remind(CheckpointProposal proposal, CheckpointCertificate certificate)
    {
        if (await Keep(certificate) is { } kept && kept.CheckpointHash == proposal.Header.Hash)
        {
            _ = await CountAsync(_tally!, [], proposal.Header);
        }
    }

    public async Task<LockCertificate?> FindLock() => await Tally() is null ? null : _stored!.Lock;

    private async Task<ImmutableArray<MessageReply>> CountAsync(
        SlotTally tally, object[] messages, CheckpointHeader? closed)
    {
        DateTimeOffset now = Now;
        bool[] isNeeded = [.. messages.Select(message => IsNeeded(tally, message))];
        Validity?[] validities = await work.Run(
            () => messages.Select((message, i) => isNeeded[i] ? Validate(message, tally, now) : null).ToArray());
        tally.Checkpoint = closed?.Slot == _slot && tally.Lock is null ? closed : tally.Checkpoint;
        ImmutableArray<MessageReply> replies = [.. messages.Zip(validities, (message, validity) => validity switch
        {
            null => new MessageReply(MessageOutcome.Duplicate),
            Validity.Accepted { Signer: var signer } => Add(tally, message, signer, now),
            _ => Replies.Of(validity),
        })];

        // Proposals and commits wait for no write.
        TellNews(tally);
        await _stored!.FlushAsync();
        TellNews(tally);
        return replies;
    }

    /// <summary>Members and peers repeat certificates, and checking one recovers a quorum's signatures.</summary>
    private static bool IsNeeded(SlotTally tally, object message) => message switch
    {
        ViewCertificate certificate => !tally.Views.Any(known => known.Implies(certificate)),
        CheckpointCertificate certificate =>
            tally.SignOff is null || certificate.Attestation != AttestationKind.Executed,
        LockCertificate => tally.Lock is null,
        _ => true,
    };

    private Validity Validate(object message, SlotTally tally, DateTimeOffset now)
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

    private MessageReply Add(SlotTally tally, object message, Address signer, DateTimeOffset now)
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
                throw new InvalidOperationException("A message of an unknown kind was found valid.");
        }

        if (outcome is AttestationOutcome.Conflict conflict)
        {
            EvidenceReports.Send(Grains, conflict.Evidence, duties, logger);
        }

        return outcome is null ? MessageReply.Accepted : Replies.Of(outcome);
    }

    private void TellNews(SlotTally tally)
    {
        ConsensusTimetable timetable = rollup.Timetable.Consensus;
        double waited = (Now - timetable.FrameStart(_slot + 1)) / timetable.Timing.Slot;
        _lock ??= _stored!.Lock;
        object?[] ofCheckpoint = [_stored!.SignOff, _lock, _lock is null ? tally.FindNamed(waited) : null];
        object[] known = [.. tally.Offers, .. _stored.Views, .. ofCheckpoint.OfType<object>()];
        foreach (object old in _told.Keys.Except(known, ReferenceEqualityComparer.Instance).OfType<object>().ToArray())
        {
            _told.Remove(old);
        }

        ImmutableArray<byte[]> news =
            [.. known.Where(one => !_told.ContainsKey(one)).Select(one => _told[one] = VotingMessages.Encode(one))];
        if (!news.IsEmpty)
        {
            Tell(feed => feed.Take(FeedStreams.Votes, new FeedItem("", 0, news)));
        }
    }
}
