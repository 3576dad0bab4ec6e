using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Attesting;

/// <summary>Carries out the effects of one validator's <see cref="MemberMachine"/>, and decides nothing.</summary>
/// <remarks>It runs in the turns of its validator. Calls may interleave.</remarks>
internal sealed class Member(
    Address self,
    ISigningLedger ledger,
    LockGrounds grounds,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IVotingReplica> replica,
    ICommittees committees,
    DutyScope scope)
{
    private readonly MemberMachine _machine = new(self, rollup.Timetable.Consensus, options.Mode, scope.Now)
    {
        AttestsPrefixes = rollup.HasPrefixes,
        IsIsolated = options.Isolated,
    };

    // Requests that have not ended, by number. The value is made when another request joins.
    private readonly Dictionary<long, TaskCompletionSource<MemberOutcome>?> _running = [];
    private long _requests;

    internal async Task<MemberAnswer<ChunkAttestation>> Attest(
        ChunkProposal proposal, Hash256 blockHash, ChunkVerdict verdict)
    {
        ChunkHeader header = proposal.Header;
        return ToAnswer(
            await RunAsync(new MemberRequest.Chunk(proposal, blockHash, verdict)),
            signed => new ChunkAttestation(
                rollup.Context, header.Slot, header.Producer, header.Index, signed.Kind, header.Hash,
                signed.Signature, proposal.Signature)
            {
                Prefix = signed.Prefix,
            });
    }

    internal async Task<MemberAnswer<CheckpointAttestation>> Attest(CheckpointProposal proposal, bool isValid) =>
        ToAnswer(await RunAsync(new MemberRequest.Checkpoint(proposal, isValid)), proposal);

    internal async Task<MemberAnswer<byte[]>> Attest(FlashblockPrefix flashblock) =>
        ToAnswer(await RunAsync(new MemberRequest.Flashblock(flashblock)), static signed => signed.Signature.ToArray());

    /// <summary>Votes to lock a checkpoint. A vote that has to name blobs is given with them or not at all.</summary>
    internal async Task<MemberAnswer<CheckpointAttestation>> Lock(CheckpointProposal proposal, LockedBlobs? blobs)
    {
        if (rollup.LocksNameBlobs != (blobs is not null))
        {
            return new(null, "A lock vote names blobs if, and only if, the rollup's locks do.");
        }

        MemberAnswer<CheckpointAttestation> answer =
            ToAnswer(await RunAsync(new MemberRequest.LockVote(proposal)), proposal);
        if (blobs is null || answer.Attestation is not { } vote)
        {
            return answer;
        }

        return await ledger.SignLockedDataAsync(vote.Slot, vote.CheckpointHash, blobs) switch
        {
            LedgerOutcome.Signed signed => new(vote with { Data = new DataVote(blobs, signed.Signature) }, ""),
            LedgerOutcome.Refused refused => new(null, refused.Message),
            LedgerOutcome.Failed failed => new(null, failed.Message, MayRetry: true),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    internal async Task<EntryAnswer> Enter(ulong slot) => await RunAsync(new MemberRequest.Entry(slot)) switch
    {
        MemberOutcome.Entered entered => new EntryAnswer(
            entered.UnlockedFrom, entered.Signature?.ToArray() ?? [], "", IsUnsigned: entered.Signature is null)
        {
            VotedBefore = ledger.VotedBefore(slot),
        },
        MemberOutcome.Declined declined => new EntryAnswer(0, [], declined.Reason),
        _ => throw new InvalidOperationException("An attestation does not answer an entry."),
    };

    private static MemberAnswer<T> ToAnswer<T>(MemberOutcome outcome, Func<MemberOutcome.Signed, T> message)
        where T : class => outcome switch
        {
            MemberOutcome.Signed signed => new MemberAnswer<T>(message(signed), ""),
            MemberOutcome.Declined declined => new MemberAnswer<T>(null, declined.Reason, declined.MayRetry),
            _ => throw new InvalidOperationException("An entry does not answer a request to attest."),
        };

    private MemberAnswer<CheckpointAttestation> ToAnswer(MemberOutcome outcome, CheckpointProposal proposal) =>
        ToAnswer(outcome, signed => new CheckpointAttestation(
            rollup.Context, proposal.Header.Slot, signed.Kind, proposal.Header.Hash, signed.Signature,
            proposal.Signature));

    private async Task<MemberOutcome> RunAsync(MemberRequest request)
    {
        long id = ++_requests;
        MemberEffect effect = Apply(id, new MemberInput.Asked(request));
        if (effect is MemberEffect.Join join)
        {
            return await (_running[join.Request] ??= new TaskCompletionSource<MemberOutcome>()).Task;
        }

        _running.Add(id, null);
        try
        {
            while (effect is not MemberEffect.Answer)
            {
                effect = Apply(id, await PerformAsync(effect));
            }

            return ((MemberEffect.Answer)effect).Outcome;
        }
        catch
        {
            // The caller's duty reports the exception. The machine frees the payload for the next attempt.
            effect = Apply(id, new MemberInput.Faulted());
            throw;
        }
        finally
        {
            _running.Remove(id, out TaskCompletionSource<MemberOutcome>? joined);
            joined?.SetResult(((MemberEffect.Answer)effect).Outcome);
        }
    }

    private MemberEffect Apply(long id, MemberInput input) => _machine.Apply(id, input, scope.Now);

    private async ValueTask<MemberInput> PerformAsync(MemberEffect effect)
    {
        switch (effect)
        {
            case MemberEffect.FindCommittee find:
                return new MemberInput.CommitteeFound(await committees.OfSlot(find.Slot));
            case MemberEffect.FindGround find:
                LockGround? ground =
                    await grounds.FindAsync(find.Slot, find.Block, find.IsCheckpoint, ledger, find.Chunk);
                return new MemberInput.GroundFound(ground, ledger.Refuse(ground));
            case MemberEffect.FindSkipped find:
                LockGround? skipped = await grounds.FindSkippedAsync(find.Slot, find.Parent);
                return new MemberInput.GroundFound(skipped, ledger.Refuse(skipped))
                {
                    IsBound = ledger.HasVoted(find.Slot)
                        || replica.Node.View.Locks.Any(held => held.Checkpoint.Slot == find.Slot),
                };
            case MemberEffect.CheckParent parent:
                return new MemberInput.ParentChecked(await replica.Node.IsHeldAsync(parent.Checkpoint));
            case MemberEffect.Compare compare:
                (bool isOpen, bool agrees) = await replica.Node.CompareAsync(compare.Own, compare.Block);
                return new MemberInput.Compared(compare.Own, isOpen, agrees);
            case MemberEffect.CheckEarlierSlots check:
                return new MemberInput.EarlierSlotsChecked(await grounds.IsLeftAsync(check.Slot, ledger));
            case MemberEffect.Sign sign:
                return await SignAsync(sign);
            case MemberEffect.SignEntry entry:
                (LedgerOutcome outcome, ulong unlockedFrom) =
                    await ledger.EnterAsync(entry.Slot, await replica.Node.FindLapsedSlotsAsync());
                return new MemberInput.LedgerAnswered(outcome, unlockedFrom);
            default:
                throw new InvalidOperationException($"{effect.GetType().Name} is no step.");
        }
    }

    /// <summary>Asks for a chunk and its prefix in one turn, so that they share the ledger's write.</summary>
    private async Task<MemberInput> SignAsync(MemberEffect.Sign sign)
    {
        (Duty duty, TypedMessage message) = (sign.Statement.Duty, rollup.Domains.MessageOf(sign.Statement));
        Task<LedgerOutcome> signing = sign.RetryUntil is { } deadline
            ? ledger.SignBefore(scope.Runner, deadline, duty, message, ground: sign.Ground)
            : ledger.SignAsync(duty, message, ground: sign.Ground);
        if (sign.Prefix is not { } prefix)
        {
            return new MemberInput.LedgerAnswered(await signing);
        }

        LockGround ground = sign.Ground! with { IsPrefix = true };
        LedgerOutcome? outcome = ledger.Refuse(ground) is null
            ? await ledger.SignAsync(prefix.Duty, rollup.Domains.MessageOf(prefix), ground: ground)
            : null;
        return new MemberInput.LedgerAnswered(await signing) { Prefix = outcome };
    }
}
