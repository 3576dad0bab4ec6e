using Cloud.L1.Contracts;

namespace Cloud.Settlement.Slashing;

/// <summary>How much evidence may cost, and how often it is tried.</summary>
public sealed record EvidenceSenderOptions
{
    /// <summary>The rollup contract.</summary>
    public required Address Rollup { get; init; }

    /// <summary>The contract's version, which decides what costs stake.</summary>
    public IRollupContract Contract { get; init; } = ContractVersions.Newest;

    /// <summary>Wait after the first attempt that failed; it doubles with each further one.</summary>
    public TimeSpan FirstRetry { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The longest wait between two attempts.</summary>
    public TimeSpan LongestRetry { get; init; } = TimeSpan.FromMinutes(30);
}
