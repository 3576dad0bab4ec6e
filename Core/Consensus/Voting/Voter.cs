using System.Collections.Immutable;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Voting;

namespace Cloud.Consensus.Voting;

/// <summary>
/// Carries out what the <see cref="VotingRules"/> decide for one validator: it stores, and then signs.
/// </summary>
/// <remarks>It runs in the turns of its validator. Calls may interleave.</remarks>
internal sealed class Voter(Address self, ISigningLedger ledger, AgreementPulse pulse, RollupSettings rollup)
{
    // Each decision names what is still needed, and a remote signer should not be asked for that again.
    private Dictionary<Hash256, Signature> _signed = [];

    /// <param name="valid">The proposals and checkpoints that were executed for this validator.</param>
    internal async Task<VoteAnswer> VoteAsync(ImmutableArray<Hash256> valid)
    {
        HashSet<Hash256> executed = [.. valid];
        if (pulse.Now is not { } now || await ledger.DecideAsync(
            (state, lockedBefore) => new VotingRules(self, state, now).Decide(executed, lockedBefore))
            is not { } decided)
        {
            return new VoteAnswer([], IsComplete: false, CommittedSlot: null);
        }

        pulse.OnDecided(decided.Store);
        Dictionary<Hash256, Signature> signed = [];
        bool isComplete = true;
        SigningContext context = rollup.Context;
        VotingMessage?[] messages = await Task.WhenAll(
        [
            SignBallot(decided.Vote, decided.Store.Voted, isCommit: false),
            SignBallot(decided.Commit, decided.Store.Committed, isCommit: true),
            SignSkip(decided.Skip),
            SignSkip(decided.StandIn),
            .. decided.SignOffs.Select(SignOff),
        ]);
        _signed = signed;
        return new([.. messages.OfType<VotingMessage>()], isComplete, decided.Store.Committed?.Duty.Slot);

        Task<VotingMessage?> SignBallot(Proposal? proposal, Statement? stored, bool isCommit) =>
            proposal is not null && stored is { } statement
                ? Sign(
                    rollup.Domains.MessageOf(statement),
                    message => ledger.SignDecidedAsync(statement.Duty, message),
                    signature => new Ballot(context, isCommit, proposal, signature))
                : Task.FromResult<VotingMessage?>(null);

        Task<VotingMessage?> SignSkip(SkipRange? skipped) => skipped is { } range
            ? Sign(
                range.MessageOf(context),
                message => ledger.SignDecidedAsync(range.Duty, message),
                signature => new Skip(context, range, signature))
            : Task.FromResult<VotingMessage?>(null);

        Task<VotingMessage?> SignOff(CheckpointHeader header)
        {
            Statement statement = new(Duty.CheckpointAttestation(header.Slot, AttestationKind.Executed), header.Hash);
            return Sign(
                rollup.Domains.MessageOf(statement),
                message => ledger.SignAsync(statement.Duty, message, signing => MaySignOff(signing, now, header)),
                signature => new CheckpointAttestation(
                    context, header.Slot, AttestationKind.Executed, header.Hash, signature, default));
        }

        async Task<VotingMessage?> Sign(
            TypedMessage message, Func<TypedMessage, Task<LedgerOutcome>> sign, Func<Signature, VotingMessage> make)
        {
            LedgerOutcome outcome = _signed.TryGetValue(message.Digest, out Signature known)
                ? new LedgerOutcome.Signed(known)
                : await sign(message);
            isComplete &= outcome is not LedgerOutcome.Failed;
            return outcome is LedgerOutcome.Signed { Signature: var signature }
                ? make(signed[message.Digest] = signature)
                : null;
        }
    }

    /// <summary>
    /// Votes to lock a closed checkpoint. A vote that has to name blobs is given with them or not at all.
    /// </summary>
    internal async Task<MemberAnswer<CheckpointAttestation>> LockAsync(CheckpointHeader header, LockedBlobs? blobs)
    {
        if (rollup.LocksNameBlobs != (blobs is not null))
        {
            return new(null, "A lock vote names blobs if, and only if, the rollup's locks do.");
        }

        Situation? now = pulse.Now;
        if (now?.CommitteeOf(header.Slot)?.IndexOf(self) < 0)
        {
            return new(null, "The validator is not in the slot's committee.");
        }

        // A recorded vote can name its blobs at any time.
        Statement vote = new(Duty.CheckpointAttestation(header.Slot, AttestationKind.Locked), header.Hash);
        LedgerOutcome outcome = await ledger.SignAsync(
            vote.Duty,
            rollup.Domains.MessageOf(vote),
            signing => ledger.HasRecorded(vote) || (now is not null && MayLock(signing, now, header)));
        LedgerOutcome data = blobs is not null && outcome is LedgerOutcome.Signed
            ? await ledger.SignDecidedAsync(
                Duty.LockedData(header.Slot), blobs.MessageOf(rollup.Context, header.Slot, header.Hash))
            : outcome;
        return (outcome, data) switch
        {
            (LedgerOutcome.Signed locked, LedgerOutcome.Signed named) => new(
                new(rollup.Context, header.Slot, AttestationKind.Locked, header.Hash, locked.Signature, default)
                {
                    Data = blobs is null ? null : new DataVote(blobs, named.Signature),
                },
                ""),
            (_, LedgerOutcome.Refused refused) => new(null, refused.Message, refused.MayRetry),
            (_, LedgerOutcome.Failed failed) => new(null, failed.Message, MayRetry: true),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    private bool MaySignOff(SlashingProtection signing, Situation now, CheckpointHeader header) =>
        now.Chain.Closed.FirstOrDefault(closed => closed.Header == header) is { } closed
        && new VotingRules(self, signing.Voting, now).MaySignOff(closed, signing.LockedBefore);

    private bool MayLock(SlashingProtection signing, Situation now, CheckpointHeader header) =>
        now.Chain.Closed.Any(closed => closed.AwaitsLock && closed.Header == header) && MaySignOff(signing, now, header)
        && signing.HasSignedOffOnly(
            header.Slot, now.Chain.Final.Concat(now.Chain.Closed.Select(static closed => closed.Header)));
}
