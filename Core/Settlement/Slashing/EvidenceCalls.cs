using System.Collections.Immutable;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Slashing;

/// <summary>Makes of evidence the call that has the contract take stake.</summary>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract.</param>
/// <param name="deploymentBlock">The L1 block that it was deployed in.</param>
/// <param name="version">The contract's version.</param>
internal sealed class EvidenceCalls(IL1Client client, Address rollup, ulong deploymentBlock, ulong version)
{
    /// <summary>Whether the contract can judge by now. What became of a lock shows once its slot is proven.</summary>
    internal bool IsRipe(Evidence evidence, RollupState state) => evidence switch
    {
        Evidence.LockPassedBy passed => passed.Lock.Checkpoint.Slot <= state.Proven.Record.Slot,
        Evidence.FalseEntry entry when !new ContractRules(version).SlashesBrokenLocks =>
            state.Proven.Number > 0 && entry.Slot <= state.Proven.Record.Slot,
        _ => true,
    };

    /// <summary>Makes the call for evidence that is ripe, unless it can cost nothing.</summary>
    internal async Task<EvidenceCall> PrepareAsync(
        Address offender, Evidence evidence, WatcherView view, CancellationToken cancellationToken)
    {
        try
        {
            RegisteredValidator validator =
                await RegisteredValidator.ReadAsync(client, rollup, offender, cancellationToken).ConfigureAwait(false);
            if (validator.Stake.IsZero)
            {
                return new EvidenceCall.Useless("nothing is left of its stake");
            }

            return await MakeAsync(offender, evidence, view, cancellationToken).ConfigureAwait(false) is { } data
                ? new EvidenceCall.Ready(data, validator)
                : new EvidenceCall.Useless(evidence is Evidence.FalseEntry
                    ? "the chain has not skipped the slot of the denied vote"
                    : "the checkpoint that it conflicts with did not reach L1");
        }
        catch (L1Exception exception)
        {
            return new EvidenceCall.Unknown(exception.Message);
        }
    }

    /// <summary>Makes the call.</summary>
    /// <param name="offender">Who committed the fault.</param>
    /// <param name="evidence">What <see cref="ContractFault.Of"/> knows.</param>
    /// <param name="view">L1.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Calldata; null where L1 has nothing that was passed by.</returns>
    private async Task<Bytes?> MakeAsync(Address offender, Evidence evidence, WatcherView view, CancellationToken cancellationToken) =>
        evidence switch
    {
        Evidence.Equivocation equivocation => RollupCalls.SlashEquivocation(
        EquivocationPosition.Of(equivocation.Duty),
        new EquivocatingMessage(equivocation.FirstHash, CompactSignature.From(equivocation.FirstSignature)),
            new EquivocatingMessage(equivocation.SecondHash, CompactSignature.From(equivocation.SecondSignature))),
        Evidence.FalseEntry entry when !new ContractRules(version).SlashesBrokenLocks =>
            await FindGapAsync(entry.Slot, view, cancellationToken).ConfigureAwait(false) is { } gap
                ? SlashingCalls.SlashFalseEntry(
                    entry.Slot, entry.CheckpointHash, CompactSignature.From(entry.Vote), entry.Entry, gap)
                : default(Bytes?),
        Evidence.FalseEntry entry => RollupCalls.SlashFalseEntry(entry.Slot, entry.CheckpointHash, CompactSignature.From(entry.Vote), entry.Entry),
        Evidence.LockPassedBy passed =>
            await FindPostedAsync(passed.Lock.Checkpoint, view.Head.Number, cancellationToken)
                .ConfigureAwait(false) is { } posted
                ? RollupCalls.SlashBrokenLock(
                    posted.Number, posted.Record, CompactSignature.From(VoteOf(offender, passed.Lock)),
                    CompactSignature.From(passed.Attestation), AttestationKind.Executed, passed.Later, passed.Below)
                : default(Bytes?),
        Evidence.SkippedCommit skipped => CallOf(skipped),
        _ => throw new ArgumentException("The contract cannot judge it.", nameof(evidence)),
    };

    private static Bytes CallOf(Evidence.SkippedCommit evidence)
    {
        SignedSkip skip = evidence.Skip;
        CompactSignature commit = CompactSignature.From(evidence.Commit);
        CompactSignature skipped = CompactSignature.From(skip.Signature);
        Bytes judged = new AbiTuple().Add(evidence.Slot).Add((ulong)evidence.Index).Add(evidence.Producer)
            .Add(RollupCalls.Encode(new EquivocatingMessage(evidence.ProposalHash, commit)))
            .Add(new AbiTuple().Add(skip.Slot).Add((ulong)skip.Index).Add(skip.ToSlot).Add(skipped.R).Add(skipped.Vs))
            .EncodeCall(ContractArtifact.FaultJudge.Selector("slashSkippedCommit").Span);
        return new AbiTuple().AddBytes(judged.Span).EncodeCall(ContractArtifact.Rollup.Selector("slash").Span);
    }

    private static Signature VoteOf(Address offender, LockCertificate held)
    {
        SigningDomains domains = new(held.Context);
        Hash256 vote = domains.Digest(held.Statement);
        return held.Signers.Signatures.First(signature => domains.TryRecover(in vote, in signature, out Address voter) && voter == offender);
    }

    /// <summary>The proven checkpoints around a slot; null if the chain has one for that slot.</summary>
    private async Task<ProvenGap?> FindGapAsync(
        ulong slot, WatcherView view, CancellationToken cancellationToken)
    {
        (ulong number, CheckpointRecord above) = (view.State.Proven.Number, view.State.Proven.Record);
        ulong from = view.State.Proven.Block.Number;
        await foreach (ImmutableArray<L1Log> logs in
            LogSearch.BackwardsAsync(client, rollup, deploymentBlock, from, cancellationToken).ConfigureAwait(false))
        {
            // Of several checkpoints that were posted with one number, the last one is proven.
            foreach (RollupEvent.CheckpointProposed posted in
                logs.Reverse().Select(RollupEvent.Read).OfType<RollupEvent.CheckpointProposed>())
            {
                if (posted.Number == number - 1 && posted.Record.Slot <= slot)
                {
                    return GapAbove(posted.Record);
                }

                (number, above) = posted.Number == number - 1 ? (posted.Number, posted.Record) : (number, above);
            }
        }

        return GapAbove(CheckpointRecord.Genesis(default));

        // Checkpoint 0 has slot 0 without taking it.
        ProvenGap? GapAbove(CheckpointRecord below) =>
            (below.Slot < slot || number == 1) && slot < above.Slot ? new ProvenGap(number - 1, below, above) : null;
    }

    private async Task<RollupEvent.CheckpointProposed?> FindPostedAsync(CheckpointHeader locked, ulong head, CancellationToken cancellationToken)
    {
        await foreach (ImmutableArray<L1Log> logs in
            LogSearch.BackwardsAsync(client, rollup, deploymentBlock, head, cancellationToken).ConfigureAwait(false))
        {
            for (int i = logs.Length - 1; i >= 0; i--)
            {
                if (RollupEvent.Read(logs[i]) is RollupEvent.CheckpointProposed posted && posted.Record.Slot <= locked.Slot)
                {
                    return posted.Record.PayloadHash == locked.Hash ? posted : null;
                }
            }
        }

        return null;
    }
}
