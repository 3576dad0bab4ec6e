using Cloud.L1.Client;

namespace Cloud.L1.Sending;

/// <summary>What became of a call of a contract.</summary>
public abstract record ContractCallOutcome
{
    private ContractCallOutcome()
    {
    }

    /// <summary>It is on L1 and was good.</summary>
    /// <param name="Receipt">Its receipt.</param>
    public sealed record Mined(L1Receipt Receipt) : ContractCallOutcome;

    /// <summary>The contract would refuse it, so that nothing was sent.</summary>
    /// <param name="Rule">Name of the contract's error; empty where it has none.</param>
    /// <param name="Reason">The error with its values.</param>
    public sealed record Refused(string Rule, string Reason) : ContractCallOutcome;

    /// <summary>It did not get there; trying again can help.</summary>
    /// <param name="Reason">Why, such as a price above the ceiling.</param>
    public sealed record Delayed(string Reason) : ContractCallOutcome;
}
