using Cloud.Deployment.Validators;
using Cloud.Ethereum.Primitives;

namespace Cloud.Gateway.Operators;

/// <summary>What became of a change to a hosted validator.</summary>
public abstract record HostedOutcome
{
    private HostedOutcome()
    {
    }

    /// <summary>L1 was asked.</summary>
    /// <param name="Outcome">What became of it there.</param>
    public sealed record Asked(ValidatorOutcome Outcome) : HostedOutcome;

    /// <summary>The key cannot be taken.</summary>
    /// <param name="Why">Why; never a secret.</param>
    public sealed record KeyRefused(string Why) : HostedOutcome;

    /// <summary>The owner's validators would cost more than they may. Nothing was paid.</summary>
    /// <param name="Cost">What they cost already, in wei.</param>
    /// <param name="Stake">What the new one would add.</param>
    /// <param name="Limit">What they may cost.</param>
    public sealed record TooDear(UInt256 Cost, UInt256 Stake, UInt256 Limit) : HostedOutcome;
}
