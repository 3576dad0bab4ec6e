using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Slashing;

/// <summary>Makes of evidence the call that has the contract take stake.</summary>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract.</param>
internal sealed class EvidenceCalls(IL1Client client, Address rollup)
{
    /// <summary>Makes the call for evidence that the contract judges, unless it can cost nothing.</summary>
    internal async Task<EvidenceCall> PrepareAsync(
        Address offender, Evidence evidence, CancellationToken cancellationToken)
    {
        try
        {
            RegisteredValidator validator =
                await RegisteredValidator.ReadAsync(client, rollup, offender, cancellationToken).ConfigureAwait(false);
            return validator.Stake.IsZero
                ? new EvidenceCall.Useless("nothing is left of its stake")
                : new EvidenceCall.Ready(CallOf(evidence), validator);
        }
        catch (L1Exception exception)
        {
            return new EvidenceCall.Unknown(exception.Message);
        }
    }

    private static Bytes CallOf(Evidence evidence) => evidence switch
    {
        Evidence.Equivocation equivocation => RollupCalls.SlashEquivocation(
            EquivocationPosition.Of(equivocation.Duty),
            new EquivocatingMessage(equivocation.FirstHash, CompactSignature.From(equivocation.FirstSignature)),
            new EquivocatingMessage(equivocation.SecondHash, CompactSignature.From(equivocation.SecondSignature))),
        Evidence.SkippedCommit skipped => CallOf(skipped),
        _ => throw new ArgumentException("The contract cannot judge it.", nameof(evidence)),
    };

    private static Bytes CallOf(Evidence.SkippedCommit evidence)
    {
        SignedSkip skip = evidence.Skip;
        CompactSignature commit = CompactSignature.From(evidence.Commit);
        CompactSignature skipped = CompactSignature.From(skip.Signature);
        return RollupAbi.Slash(FaultJudgeAbi.SlashSkippedCommit(
            evidence.Slot,
            (ulong)evidence.Index,
            evidence.Producer,
            new EquivocatingMessage(evidence.ProposalHash, commit).ToAbi(),
            new(skip.Slot, (ulong)skip.Index, skip.ToSlot, skipped.R, skipped.Vs)));
    }
}
