using Cloud.Consensus.Signing;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Consensus.Attesting;

/// <summary>Decides one validator's attestations of chunks and flashblocks.</summary>
/// <remarks>
/// A pure state machine, not safe for several threads. An attestation passes these steps: committee, comparison
/// with the highest attested block, decision, ledger. Each request has one effect outstanding, and the steps of
/// different requests may interleave in any order.
/// </remarks>
internal sealed class MemberMachine(Address self, ConsensusTimetable timetable)
{
    private readonly AttestationDuty _attesting = new(self, timetable);
    private readonly MemberAnswers _chunks = new(timetable);
    private readonly Dictionary<long, Progress> _running = [];

    /// <summary>Takes an input.</summary>
    /// <param name="id">The request: a new number with <see cref="MemberInput.Asked"/>.</param>
    /// <param name="input">The request, or the result of its last effect.</param>
    /// <param name="now">The present.</param>
    /// <returns>What to do next for this request.</returns>
    public MemberEffect Apply(long id, MemberInput input, DateTimeOffset now)
    {
        if (input is MemberInput.Asked asked)
        {
            _running.Add(id, new Progress(asked.Request));
        }

        Progress progress = _running[id];
        MemberEffect next = (progress.Effect, input) switch
        {
            (null, MemberInput.Asked) => Begin(id, progress.Request, now),
            (MemberEffect.FindCommittee, MemberInput.CommitteeFound found) =>
                OnCommittee(progress, found.Committee, now),
            (MemberEffect.Compare, MemberInput.Compared compared) => OnCompared(progress, compared, now),
            (MemberEffect.Sign sign, MemberInput.LedgerAnswered answer) => AnswerOf(sign, answer.Outcome),
            (not null, MemberInput.Faulted) => Decline("A step failed with an exception.", mayRetry: true),
            _ => throw new InvalidOperationException($"{input.GetType().Name} does not answer the last effect."),
        };

        progress.Effect = next;
        if (next is MemberEffect.Answer or MemberEffect.Join)
        {
            _running.Remove(id);
        }

        if (next is MemberEffect.Answer last && progress.Request is MemberRequest.Chunk { Proposal.Header: var chunk })
        {
            _chunks.End(id, chunk.Slot, chunk.Hash, last);
        }

        return next;
    }

    private static MemberEffect.Answer Decline(string reason, bool mayRetry = false) =>
        new(new MemberOutcome.Declined(reason, mayRetry));

    // An attestation is decided once, and the ledger's retries are over.
    private static MemberEffect.Answer AnswerOf(MemberEffect.Sign sign, LedgerOutcome outcome) => outcome switch
    {
        LedgerOutcome.Signed signed => new(new MemberOutcome.Signed(sign.Statement.Duty.Attestation, signed.Signature)),
        LedgerOutcome.Refused refused => Decline(refused.Message),
        LedgerOutcome.Failed failed => Decline(failed.Message),
        _ => throw new InvalidOperationException("An outcome of an unknown kind."),
    };

    private MemberEffect Begin(long id, MemberRequest request, DateTimeOffset now)
    {
        // The ledger's watermarks follow the newest slot: a signature far ahead would block all slots before it.
        ChunkHeader? chunk = (request as MemberRequest.Chunk)?.Proposal.Header;
        if (request.Slot >= timetable.FirstUnsignedSlotAt(now)
            || chunk?.Index >= (uint)timetable.Timing.MaxChunksPerSlot)
        {
            return Decline(MemberOutcome.NoSuchPosition);
        }

        return (chunk is null ? null : _chunks.Begin(id, chunk.Slot, chunk.Hash, now))
            ?? new MemberEffect.FindCommittee(request.Slot);
    }

    private MemberEffect OnCommittee(Progress progress, Committee? committee, DateTimeOffset now)
    {
        progress.Committee = committee;
        return committee is null ? Decline(MemberOutcome.CommitteeUnknown, mayRetry: true)
            : progress.Request is MemberRequest.Flashblock { Prefix: var shown }
                && committee.ProposerAt(shown.Slot) != shown.Producer ? Decline(MemberOutcome.NoSuchPosition)
            : CompareOrDecide(progress, now);
    }

    private MemberEffect CompareOrDecide(Progress progress, DateTimeOffset now) => _attesting.Own is { } own
        ? new MemberEffect.Compare(own, progress.Request switch
        {
            MemberRequest.Chunk chunk => chunk.BlockHash,
            MemberRequest.Flashblock flashblock => flashblock.Prefix.ParentHash,
            _ => throw new InvalidOperationException("A request of an unknown kind."),
        })
        : Decide(progress, agrees: true, now);

    private MemberEffect OnCompared(Progress progress, MemberInput.Compared compared, DateTimeOffset now)
    {
        // Another request may have signed a higher block while this comparison ran.
        if (_attesting.Own != compared.Own)
        {
            return CompareOrDecide(progress, now);
        }

        if (!compared.IsOpen)
        {
            _attesting.Release(compared.Own);
        }

        return Decide(progress, !compared.IsOpen || compared.Agrees, now);
    }

    private MemberEffect Decide(Progress progress, bool agrees, DateTimeOffset now)
    {
        Committee committee = progress.Committee!;
        DutyDecision decision = progress.Request switch
        {
            MemberRequest.Chunk chunk =>
                _attesting.Decide(chunk.Proposal.Header, chunk.BlockHash, chunk.Verdict, agrees, committee, now),
            MemberRequest.Flashblock flashblock => _attesting.Decide(flashblock.Prefix, agrees, committee, now),
            _ => throw new InvalidOperationException("A request of an unknown kind."),
        };
        if (decision is DutyDecision.None none)
        {
            return Decline(none.Reason.ToString(), mayRetry: none.Reason == NoneReason.ContradictsOwn);
        }

        // A late attestation of a flashblock is worth nothing: the next one says the same and more.
        DateTimeOffset? retryUntil = progress.Request is MemberRequest.Flashblock
            ? null
            : timetable.AttestationDeadline(progress.Request.Slot);
        return new MemberEffect.Sign(((DutyDecision.Attest)decision).Statement, retryUntil);
    }

    /// <summary>A running request, and what its steps have found.</summary>
    private sealed class Progress(MemberRequest request)
    {
        public MemberRequest Request => request;

        public MemberEffect? Effect { get; set; }

        public Committee? Committee { get; set; }
    }
}
