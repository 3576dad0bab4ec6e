using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Promises;

/// <summary>Something that a challenge has done on L1, would do in a dry run, or could not do.</summary>
public abstract record ChallengeStep
{
    private ChallengeStep()
    {
    }

    /// <summary>A validator loses stake.</summary>
    /// <param name="Validator">The validator.</param>
    /// <param name="Fault">What it has done, in words.</param>
    /// <param name="Penalty">Wei that it loses.</param>
    /// <param name="Reward">Wei of that which the sender gets.</param>
    /// <param name="Expense">What the sender pays.</param>
    public sealed record Slashed(Address Validator, string Fault, UInt256 Penalty, UInt256 Reward, L1Expense Expense)
        : ChallengeStep;

    /// <summary>L1 reserves the next place for a locked checkpoint.</summary>
    /// <param name="Slot">The checkpoint's slot.</param>
    /// <param name="Expense">What the sender pays.</param>
    public sealed record Called(ulong Slot, L1Expense Expense) : ChallengeStep;

    /// <summary>A locked checkpoint is on L1.</summary>
    /// <param name="Slot">The checkpoint's slot.</param>
    /// <param name="Expense">What the sender pays.</param>
    public sealed record Posted(ulong Slot, L1Expense Expense) : ChallengeStep;

    /// <summary>Something yields nothing, and was not sent.</summary>
    /// <param name="Reason">What, and why.</param>
    public sealed record Fruitless(string Reason) : ChallengeStep;

    /// <summary>Something did not reach L1. Trying again can help.</summary>
    /// <param name="Reason">What, and why.</param>
    public sealed record Failed(string Reason) : ChallengeStep;
}
