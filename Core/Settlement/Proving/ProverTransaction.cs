using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using static System.FormattableString;

namespace Cloud.Settlement.Proving;

/// <summary>An approval, a confirmation, a veto or an objection that a prover has tried to send.</summary>
/// <param name="Action">Which of them.</param>
/// <param name="To">Number of the last checkpoint of the proof that it is about, or of the one objected to.</param>
/// <param name="Outcome">What became of it.</param>
public sealed record ProverTransaction(ProverAction Action, ulong To, SenderOutcome Outcome)
{
    /// <summary>Whether it is on L1 and has succeeded.</summary>
    public bool IsMined => Outcome is SenderOutcome.Mined;

    private string Subject => Action == ProverAction.Objection ? "to" : "of the proof up to";

    /// <summary>A line for the log.</summary>
    /// <returns>What was sent and what became of it.</returns>
    public override string ToString() =>
        Invariant($"{Action} {Subject} checkpoint {To}: ") + Outcome switch
        {
            SenderOutcome.Mined mined => $"mined in {mined.Receipt.TransactionHash}.",
            SenderOutcome.Reverted reverted => $"transaction {reverted.Receipt.TransactionHash} reverted.",
            SenderOutcome.NotMined slow => $"transaction {slow.Hash} was not mined in time.",
            SenderOutcome.NotSent { RevertData: { } data } when ContractArtifact.Rollup.Explain(data) is { } error =>
                $"the contract rejects it with {error}.",
            SenderOutcome.NotSent unsent => unsent.Message,
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
}
