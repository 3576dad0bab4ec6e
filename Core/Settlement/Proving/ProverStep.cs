using System.Collections.Immutable;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;

namespace Cloud.Settlement.Proving;

/// <summary>What one step of a prover gave.</summary>
/// <param name="Events">What its follower found out.</param>
/// <param name="Statement">The statement that it stands for now; null where no epoch is complete.</param>
/// <param name="Shares">How many provers' signatures it has of it.</param>
/// <param name="Submitted">What became of the proof's transaction; null where none was sent.</param>
/// <param name="Problem">What keeps it from proving; null for nothing.</param>
public sealed record ProverStep(ImmutableArray<FollowerEvent> Events, EpochStatement? Statement, int Shares, SenderOutcome? Submitted, string? Problem)
{
    /// <summary>Its approvals, confirmations, vetoes and objections.</summary>
    public ImmutableArray<ProverTransaction> Sent { get; init; } = [];

    /// <summary>Says that a proof on L1 covers a checkpoint that it cannot follow, and what it does about it.</summary>
    public string? Warning { get; init; }
}
