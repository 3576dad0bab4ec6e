using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Attesting;

/// <summary>Carries out the effects of one validator's <see cref="MemberMachine"/>, and decides nothing.</summary>
/// <remarks>It runs in the turns of its validator. Calls may interleave.</remarks>
internal sealed class Member(
    Address self,
    ISigningLedger ledger,
    RollupSettings rollup,
    ILocal<IVotingReplica> replica,
    ICommittees committees,
    DutyScope scope)
{
    private readonly MemberMachine _machine = new(self, rollup.Timetable.Consensus);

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
                signed.Signature, proposal.Signature));
    }

    internal async Task<MemberAnswer<byte[]>> Attest(FlashblockPrefix flashblock) =>
        ToAnswer(await RunAsync(new MemberRequest.Flashblock(flashblock)), static signed => signed.Signature.ToArray());

    private static MemberAnswer<T> ToAnswer<T>(MemberOutcome outcome, Func<MemberOutcome.Signed, T> message)
        where T : class => outcome switch
        {
            MemberOutcome.Signed signed => new MemberAnswer<T>(message(signed), ""),
            MemberOutcome.Declined declined => new MemberAnswer<T>(null, declined.Reason, declined.MayRetry),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };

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
            case MemberEffect.Compare compare:
                (bool isOpen, bool agrees) = await replica.Node.CompareAsync(compare.Own, compare.Block);
                return new MemberInput.Compared(compare.Own, isOpen, agrees);
            case MemberEffect.Sign sign:
                (Duty duty, TypedMessage message) = (sign.Statement.Duty, rollup.Domains.MessageOf(sign.Statement));
                return new MemberInput.LedgerAnswered(await (sign.RetryUntil is { } deadline
                    ? ledger.SignBefore(scope.Runner, deadline, duty, message)
                    : ledger.SignAsync(duty, message)));
            default:
                throw new InvalidOperationException($"{effect.GetType().Name} is no step.");
        }
    }
}
