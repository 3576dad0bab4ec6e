using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Consensus.Attesting;

/// <summary>One validator's attestations, lock votes and view-change messages.</summary>
/// <remarks>It runs in the turns of its validator. Calls may interleave.</remarks>
internal sealed class Member(
    Address self,
    ISigningLedger ledger,
    LockGrounds grounds,
    RollupSettings rollup,
    PipelineOptions options,
    LocalReplica replica,
    ICommittees committees,
    DutyRunner duties,
    TimeProvider time)
{
    internal const string NoSuchPosition = "The key is no position of this rollup, or too far ahead.";
    internal const string CommitteeUnknown = "The committee is not known here.";

    private readonly AttestAnswers<ChunkAttestation> _chunks = new(rollup.Timetable.Consensus, time);
    private readonly AttestAnswers<CheckpointAttestation> _checkpoints = new(rollup.Timetable.Consensus, time);
    private readonly AttestationDuty _attesting = new(self, rollup.Timetable.Consensus, options.Mode);

    internal Task<MemberAnswer<ChunkAttestation>> Attest(
        ChunkProposal proposal, Hash256 blockHash, ChunkVerdict verdict)
    {
        ChunkHeader header = proposal.Header;
        return !IsNear(header.Slot) || header.Index >= (uint)rollup.Timetable.Consensus.Timing.MaxChunksPerSlot
            ? Task.FromResult(new MemberAnswer<ChunkAttestation>(null, NoSuchPosition))
            : _chunks.OnceAsync(header.Slot, header.Hash, () => AttestChunk(proposal, blockHash, verdict));
    }

    internal Task<MemberAnswer<CheckpointAttestation>> Attest(CheckpointProposal proposal, bool isValid)
    {
        CheckpointHeader header = proposal.Header;
        return !IsNear(header.Slot)
            ? Task.FromResult(new MemberAnswer<CheckpointAttestation>(null, NoSuchPosition))
            : _checkpoints.OnceAsync(header.Slot, header.Hash, () => AttestCheckpoint(proposal, isValid));
    }

    private async Task<MemberAnswer<ChunkAttestation>> AttestChunk(
        ChunkProposal proposal, Hash256 blockHash, ChunkVerdict verdict)
    {
        ChunkHeader header = proposal.Header;
        if (await committees.OfSlot(header.Slot) is not Committee committee)
        {
            return new MemberAnswer<ChunkAttestation>(null, CommitteeUnknown, MayRetry: true);
        }

        LockGround? ground = await grounds.FindAsync(header.Slot, header.Block.ParentHash);
        if (ledger.Refuse(ground) is { } locked)
        {
            return new MemberAnswer<ChunkAttestation>(null, locked.ToString(), MayRetry: true);
        }

        bool agrees = await Agrees(blockHash);
        DutyDecision decision = _attesting.Decide(header, blockHash, verdict, agrees, committee, time.GetUtcNow());
        if (decision is not DutyDecision.Attest attest)
        {
            NoneReason reason = ((DutyDecision.None)decision).Reason;
            return new MemberAnswer<ChunkAttestation>(null, reason.ToString(), reason == NoneReason.ContradictsOwn);
        }

        Statement statement = attest.Statement;
        (Signature? signature, string refusal) = await Sign(
            statement.Duty, rollup.Domains.MessageOf(statement), ground,
            rollup.Timetable.Consensus.AttestationDeadline(header.Slot));
        return signature is { } given
            ? new MemberAnswer<ChunkAttestation>(
                new ChunkAttestation(
                    rollup.Context, header.Slot, header.Producer, header.Index, statement.Duty.Attestation, header.Hash,
                    given, proposal.Signature),
                "")
            : new MemberAnswer<ChunkAttestation>(null, refusal);
    }

    private async Task<MemberAnswer<CheckpointAttestation>> AttestCheckpoint(CheckpointProposal proposal, bool isValid)
    {
        CheckpointHeader header = proposal.Header;
        if (await committees.OfSlot(header.Slot) is not Committee committee)
        {
            return new MemberAnswer<CheckpointAttestation>(null, CommitteeUnknown, MayRetry: true);
        }

        LockGround? ground = await grounds.FindAsync(header.Slot, header.BlockHash, isCheckpoint: true);
        if (ledger.Refuse(ground) is { } locked)
        {
            return new MemberAnswer<CheckpointAttestation>(null, locked.ToString(), MayRetry: true);
        }

        // Who attests it has left the slot before, and votes for no lock there. So a checkpoint that comes early waits
        // for that lock: else its proposer could leave some members locked and no quorum.
        DateTimeOffset halfway =
            rollup.Timetable.Consensus.FrameStart(header.Slot) + (rollup.Timetable.Consensus.Timing.Slot / 2);
        if (ground is not null && time.GetUtcNow() < halfway && !await replica.Node.IsHeldAsync(header.Parent))
        {
            return new MemberAnswer<CheckpointAttestation>(null, nameof(LockRefusal.TooEarly), MayRetry: true);
        }

        // In Continuous the validator may have signed chunks of the next slot already, which stand on this checkpoint.
        bool agrees = await Agrees(header.BlockHash);
        DutyDecision decision = _attesting.Decide(header, isValid, agrees, committee, time.GetUtcNow());
        if (decision is not DutyDecision.Attest attest)
        {
            NoneReason reason = ((DutyDecision.None)decision).Reason;
            return new MemberAnswer<CheckpointAttestation>(
                null, reason.ToString(), reason == NoneReason.ContradictsOwn);
        }

        Statement statement = attest.Statement;
        (Signature? signature, string refusal) = await Sign(
            statement.Duty, rollup.Domains.MessageOf(statement), ground,
            rollup.Timetable.Consensus.AttestationDeadline(header.Slot));
        return signature is { } given
            ? new MemberAnswer<CheckpointAttestation>(
                new CheckpointAttestation(
                    rollup.Context, header.Slot, statement.Duty.Attestation, header.Hash, given, proposal.Signature),
                    "")
            : new MemberAnswer<CheckpointAttestation>(null, refusal);
    }

    internal async Task<MemberAnswer<CheckpointAttestation>> Lock(CheckpointProposal proposal)
    {
        CheckpointHeader header = proposal.Header;
        if (!IsNear(header.Slot) || await committees.OfSlot(header.Slot) is not Committee committee)
        {
            return new MemberAnswer<CheckpointAttestation>(null, NoSuchPosition, MayRetry: true);
        }

        if (committee.IndexOf(self) < 0 || options.Mode == AttestationMode.Fisherman)
        {
            return new MemberAnswer<CheckpointAttestation>(null, nameof(NoneReason.NotInCommittee));
        }

        Statement statement = new(Duty.CheckpointAttestation(header.Slot, AttestationKind.Locked), header.Hash);
        return await ledger.SignAsync(statement.Duty, rollup.Domains.MessageOf(statement)) switch
        {
            LedgerOutcome.Signed signed => new MemberAnswer<CheckpointAttestation>(
                new CheckpointAttestation(
                    rollup.Context, header.Slot, AttestationKind.Locked, header.Hash, signed.Signature,
                    proposal.Signature), ""),
            LedgerOutcome.Refused refused => new MemberAnswer<CheckpointAttestation>(null, refused.Message),
            LedgerOutcome.Failed failed =>
                new MemberAnswer<CheckpointAttestation>(null, failed.Message, MayRetry: true),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    internal async Task<EntryAnswer> Enter(ulong slot)
    {
        if (!IsNear(slot) || options.Mode == AttestationMode.Fisherman)
        {
            return new EntryAnswer(0, [], NoSuchPosition);
        }

        // What it could still vote for comes first.
        if (!await grounds.IsLeftAsync(slot))
        {
            return new EntryAnswer(0, [], nameof(LockRefusal.PassesOpenSlot));
        }

        (LedgerOutcome outcome, ulong unlockedFrom) =
            await ledger.EnterAsync(slot, await replica.Node.FindLapsedSlotsAsync());
        return outcome switch
        {
            LedgerOutcome.Signed signed => new EntryAnswer(unlockedFrom, signed.Signature.ToArray(), ""),
            LedgerOutcome.Recorded => new EntryAnswer(unlockedFrom, [], "", IsUnsigned: true),
            LedgerOutcome.Refused refused => new EntryAnswer(0, [], refused.Message),
            LedgerOutcome.Failed failed => new EntryAnswer(0, [], failed.Message),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    internal async Task<MemberAnswer<byte[]>> Attest(FlashblockPrefix flashblock)
    {
        if (!IsNear(flashblock.Slot) || await committees.OfSlot(flashblock.Slot) is not Committee committee
            || committee.ProposerAt(flashblock.Slot) != flashblock.Producer)
        {
            return new MemberAnswer<byte[]>(null, NoSuchPosition);
        }

        LockGround? ground = await grounds.FindAsync(flashblock.Slot, flashblock.ParentHash);
        bool agrees = await Agrees(flashblock.ParentHash);
        if (ledger.Refuse(ground) is not null
            || _attesting.Decide(flashblock, agrees, committee, time.GetUtcNow())
                is not DutyDecision.Attest { Statement: var statement })
        {
            return new MemberAnswer<byte[]>(null, "");
        }

        // Once: what comes late is worth nothing, since the next flashblock says the same and more.
        return await ledger.SignAsync(statement.Duty, rollup.Domains.MessageOf(statement), ground: ground)
            is LedgerOutcome.Signed signed
            ? new MemberAnswer<byte[]>(signed.Signature.ToArray(), "")
            : new MemberAnswer<byte[]>(null, "");
    }

    private async Task<(Signature? Signature, string Refusal)> Sign(
        Duty duty, TypedMessage message, LockGround? ground, DateTimeOffset deadline) =>
        await ledger.SignBefore(duties, deadline, duty, message, ground: ground) switch
    {
        LedgerOutcome.Signed signed => (signed.Signature, ""),
        LedgerOutcome.Refused refused => (null, refused.Message),
        LedgerOutcome.Failed failed => (null, failed.Message),
        _ => throw new InvalidOperationException("An outcome of an unknown kind."),
    };

    /// <summary>
    /// Nobody signs for slots far ahead: the ledger's watermarks follow the newest slot, and would refuse everything
    /// before it for ever.
    /// </summary>
    private bool IsNear(ulong slot) => rollup.IsNear(slot, time.GetUtcNow());

    /// <summary>
    /// Whether a block is on one chain with the highest that was signed; what is on L1 or given up binds no longer.
    /// </summary>
    private async Task<bool> Agrees(Hash256 block)
    {
        while (_attesting.Own is { } own)
        {
            (bool isOpen, bool agrees) = await replica.Node.CompareAsync(own, block);

            // Calls interleave: another one may have signed in the meantime.
            if (_attesting.Own == own)
            {
                if (!isOpen)
                {
                    _attesting.Release(own);
                }

                return !isOpen || agrees;
            }
        }

        return true;
    }
}
