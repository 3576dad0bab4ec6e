using Cloud.Consensus.Signing;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;

namespace Cloud.Consensus.Attesting;

/// <summary>Decides one validator's attestations, lock votes and view-change messages.</summary>
/// <remarks>
/// A pure state machine, not safe for several threads. An attestation passes these steps: committee, ground and lock,
/// parent (checkpoints only), comparison with the highest attested block, decision, ledger. Each request has one
/// effect outstanding, and the steps of different requests may interleave in any order.
/// </remarks>
internal sealed class MemberMachine(
    Address self, ConsensusTimetable timetable, AttestationMode mode, DateTimeOffset startedAt)
{
    private readonly AttestationDuty _attesting = new(self, timetable, mode);
    private readonly MemberAnswers _chunks = new(timetable);
    private readonly MemberAnswers _checkpoints = new(timetable);
    private readonly Dictionary<long, Progress> _running = [];

    /// <summary>Whether it attests with each chunk the checkpoint that ends with it.</summary>
    public bool AttestsPrefixes { get; init; }

    /// <summary>Whether only its own executions count, and not those of its process.</summary>
    public bool IsIsolated { get; init; }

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
            (MemberEffect.FindCommittee, MemberInput.CommitteeFound found) => OnCommittee(progress, found.Committee),
            (MemberEffect.FindGround, MemberInput.GroundFound found) => OnGround(progress, found, now),
            (MemberEffect.FindSkipped, MemberInput.GroundFound found) => OnSkipped(progress, found, now),
            (MemberEffect.CheckParent, MemberInput.ParentChecked parent) =>
                parent.IsHeld ? CompareOrDecide(progress, now) : Decline(nameof(LockRefusal.TooEarly), mayRetry: true),
            (MemberEffect.Compare, MemberInput.Compared compared) => OnCompared(progress, compared, now),
            (MemberEffect.CheckEarlierSlots, MemberInput.EarlierSlotsChecked earlier) => earlier.AreOver
                ? new MemberEffect.SignEntry(progress.Request.Slot)
                : Decline(nameof(LockRefusal.PassesOpenSlot)),
            (MemberEffect.Sign or MemberEffect.SignEntry, MemberInput.LedgerAnswered answer) =>
                new MemberEffect.Answer(OutcomeOf(progress, answer)),
            (not null, MemberInput.Faulted) => Decline("A step failed with an exception.", mayRetry: true),
            _ => throw new InvalidOperationException($"{input.GetType().Name} does not answer the last effect."),
        };

        progress.Effect = next;
        if (next is MemberEffect.Answer or MemberEffect.Join)
        {
            _running.Remove(id);
        }

        if (next is MemberEffect.Answer last && PayloadOf(progress.Request) is var (answers, payload))
        {
            answers.End(id, progress.Request.Slot, payload, last);
        }

        return next;
    }

    private static MemberEffect.Answer Decline(string reason, bool mayRetry = false) =>
        new(new MemberOutcome.Declined(reason, mayRetry));

    private static MemberOutcome OutcomeOf(Progress progress, MemberInput.LedgerAnswered answer) =>
        (progress.Effect, answer.Outcome) switch
        {
            (MemberEffect.Sign sign, LedgerOutcome.Signed signed) =>
                new MemberOutcome.Signed(sign.Statement.Duty.Attestation, signed.Signature)
                {
                    Prefix = (sign.Prefix, answer.Prefix) is ({ } prefix, LedgerOutcome.Signed too)
                        ? new PrefixAttestation(prefix.PayloadHash, too.Signature)
                        : null,
                },
            (MemberEffect.SignEntry, LedgerOutcome.Signed signed) =>
                new MemberOutcome.Entered(answer.UnlockedFrom, signed.Signature),
            (MemberEffect.SignEntry, LedgerOutcome.Recorded) => new MemberOutcome.Entered(answer.UnlockedFrom, null),
            (_, LedgerOutcome.Refused refused) => new MemberOutcome.Declined(refused.Message),

            // An attestation is decided once, and its retries are over. A lock vote is decided anew.
            (_, LedgerOutcome.Failed failed) =>
                new MemberOutcome.Declined(failed.Message, MayRetry: progress.Request is MemberRequest.LockVote),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };

    private (MemberAnswers Answers, Hash256 Payload)? PayloadOf(MemberRequest request) => request switch
    {
        MemberRequest.Chunk chunk => (_chunks, chunk.Proposal.Header.Hash),
        MemberRequest.Checkpoint checkpoint => (_checkpoints, checkpoint.Proposal.Header.Hash),
        _ => null,
    };

    private MemberEffect Begin(long id, MemberRequest request, DateTimeOffset now)
    {
        // The ledger's watermarks follow the newest slot: a signature far ahead would block all slots before it.
        if (request.Slot >= timetable.FirstUnsignedSlotAt(now)
            || (request is MemberRequest.Chunk chunk
                && chunk.Proposal.Header.Index >= (uint)timetable.Timing.MaxChunksPerSlot)
            || (request is MemberRequest.Entry && mode == AttestationMode.Fisherman))
        {
            return Decline(MemberOutcome.NoSuchPosition, mayRetry: request is MemberRequest.LockVote);
        }

        if (PayloadOf(request) is var (answers, payload) && answers.Begin(id, request.Slot, payload, now) is { } known)
        {
            return known;
        }

        // An entry gives up the slots before it, so whatever the validator could still vote for comes first.
        return request is MemberRequest.Entry
            ? new MemberEffect.CheckEarlierSlots(request.Slot)
            : new MemberEffect.FindCommittee(request.Slot);
    }

    private MemberEffect OnCommittee(Progress progress, Committee? committee)
    {
        if (committee is null)
        {
            return Decline(MemberOutcome.CommitteeUnknown, mayRetry: true);
        }

        progress.Committee = committee;
        ulong slot = progress.Request.Slot;
        return progress.Request switch
        {
            MemberRequest.Chunk chunk => new MemberEffect.FindGround(slot, chunk.Proposal.Header.Block.ParentHash)
            {
                Chunk = AttestsPrefixes ? chunk.BlockHash : null,
            },
            MemberRequest.Checkpoint checkpoint =>
                new MemberEffect.FindGround(slot, checkpoint.Proposal.Header.BlockHash, IsCheckpoint: true),
            MemberRequest.Flashblock flashblock => committee.ProposerAt(slot) == flashblock.Prefix.Producer
                ? new MemberEffect.FindGround(slot, flashblock.Prefix.ParentHash)
                : Decline(MemberOutcome.NoSuchPosition),
            MemberRequest.LockVote when committee.IndexOf(self) < 0 || mode == AttestationMode.Fisherman =>
                Decline(nameof(NoneReason.NotInCommittee)),
            MemberRequest.LockVote vote => new MemberEffect.FindSkipped(slot, vote.Proposal.Header.Parent),
            _ => throw new InvalidOperationException("This request needs no committee."),
        };
    }

    private MemberEffect OnSkipped(Progress progress, MemberInput.GroundFound found, DateTimeOffset now)
    {
        // The process may have stood still since it asked. A vote binds its member even if no tally counts it, and
        // members that are bound to a checkpoint without a lock halt the chain. A vote that binds nobody anew may be
        // late: an old lock gets its blobs that way.
        CheckpointHeader header = ((MemberRequest.LockVote)progress.Request).Proposal.Header;
        if (!found.IsBound && now > timetable.LockWindow(header.Slot).End)
        {
            return Decline(MemberOutcome.LockWindowOver);
        }

        Statement vote = new(Duty.CheckpointAttestation(header.Slot, AttestationKind.Locked), header.Hash);
        return found.Refusal is { } refusal
            ? Decline(refusal.ToString(), mayRetry: true)
            : new MemberEffect.Sign(vote, found.Ground, RetryUntil: null);
    }

    private MemberEffect OnGround(Progress progress, MemberInput.GroundFound found, DateTimeOffset now)
    {
        if (found.Refusal is { } locked)
        {
            return Decline(locked.ToString(), mayRetry: true);
        }

        // The ground is found by block, and a faulty proposer can sign two checkpoints that end with one block.
        if (progress.Request is MemberRequest.Checkpoint { Proposal.Header: var header }
            && found.Ground?.Parent is { } parent && parent != header.Parent)
        {
            return Decline(MemberOutcome.OtherParent, mayRetry: true);
        }

        // Attesting a checkpoint can leave earlier slots, and with them the lock votes there. So an early checkpoint
        // waits for its parent's lock: otherwise its proposer could leave some members locked, and no quorum.
        // A validator that has just started has had no time for that vote, however old the slot is.
        progress.Ground = found.Ground;
        DateTimeOffset frameStart = timetable.FrameStart(progress.Request.Slot);
        return progress.Request is MemberRequest.Checkpoint checkpoint
            && found.Ground is not null
            && now < (startedAt > frameStart ? startedAt : frameStart) + (timetable.Timing.Slot / 2)
                ? new MemberEffect.CheckParent(checkpoint.Proposal.Header.Parent)
                : CompareOrDecide(progress, now);
    }

    private MemberEffect CompareOrDecide(Progress progress, DateTimeOffset now) => _attesting.Own is { } own
        ? new MemberEffect.Compare(own, progress.Request switch
        {
            MemberRequest.Chunk chunk => chunk.BlockHash,
            MemberRequest.Checkpoint checkpoint => checkpoint.Proposal.Header.BlockHash,
            MemberRequest.Flashblock flashblock => flashblock.Prefix.ParentHash,
            _ => throw new InvalidOperationException("This request attests no block."),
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
            MemberRequest.Checkpoint checkpoint =>
                _attesting.Decide(checkpoint.Proposal.Header, checkpoint.IsValid, agrees, committee, now),
            MemberRequest.Flashblock flashblock => _attesting.Decide(flashblock.Prefix, agrees, committee, now),
            _ => throw new InvalidOperationException("This request attests no block."),
        };
        if (decision is DutyDecision.None none)
        {
            return Decline(none.Reason.ToString(), mayRetry: none.Reason == NoneReason.ContradictsOwn);
        }

        // A late attestation of a flashblock is worth nothing: the next one says the same and more.
        DateTimeOffset? retryUntil = progress.Request is MemberRequest.Flashblock
            ? null
            : timetable.AttestationDeadline(progress.Request.Slot);
        return new MemberEffect.Sign(((DutyDecision.Attest)decision).Statement, progress.Ground, retryUntil)
        {
            Prefix = progress.Ground?.Prefix is { } prefix && (!IsIsolated || _attesting.HasSignedChunksOf(prefix))
                ? PrefixKinds.StatementOf(prefix)
                : null,
        };
    }

    /// <summary>A running request, and what its steps have found.</summary>
    private sealed class Progress(MemberRequest request)
    {
        public MemberRequest Request => request;

        public MemberEffect? Effect { get; set; }

        public Committee? Committee { get; set; }

        public LockGround? Ground { get; set; }
    }
}
