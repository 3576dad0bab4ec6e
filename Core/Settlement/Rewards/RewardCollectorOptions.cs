using Cloud.L1.Contracts;

namespace Cloud.Settlement.Rewards;

/// <summary>Which fund pays for whose checkpoints.</summary>
public sealed record RewardCollectorOptions
{
    /// <summary>The fund.</summary>
    public required Address Fund { get; init; }

    /// <summary>The rollup contract.</summary>
    public required Address Rollup { get; init; }

    /// <summary>Its time.</summary>
    public required RollupClock Clock { get; init; }

    /// <summary>The L1 block that it was deployed in.</summary>
    public required ulong DeploymentBlock { get; init; }

    /// <summary>Whether a reward for a publisher is worth asking for here.</summary>
    public required Func<Address, bool> IsOwn { get; init; }

    /// <summary>Wait after the first attempt that failed; it doubles with each further one.</summary>
    public TimeSpan FirstRetry { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The longest wait between two attempts.</summary>
    public TimeSpan LongestRetry { get; init; } = TimeSpan.FromHours(1);
}
