using Cloud.L1.Sending;
using static System.FormattableString;

namespace Cloud.Settlement.Proving;

/// <summary>A transaction besides a proof that a prover has tried to send.</summary>
/// <param name="Action">Which of them.</param>
/// <param name="To">Number of the last checkpoint of the proof that it is about, or of the one objected to.</param>
/// <param name="Outcome">What became of it.</param>
public sealed record ProverTransaction(ProverAction Action, ulong To, SenderOutcome Outcome)
{
    /// <summary>Whether it is on L1 and has succeeded.</summary>
    public bool IsMined => Outcome is SenderOutcome.Mined;

    private string Subject => Action switch
    {
        ProverAction.Objection => "to",
        ProverAction.Verdict or ProverAction.Judgement => "on the vetoed proof of",
        ProverAction.Lift => "of its veto, after checking up to",
        _ => "of the proof up to",
    };

    /// <summary>A line for the log.</summary>
    /// <returns>What was sent and what became of it.</returns>
    public override string ToString() => Invariant($"{Action} {Subject} checkpoint {To}: {Outcome.Describe()}");
}
