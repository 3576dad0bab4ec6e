namespace Cloud.Tenants;

/// <summary>What a key was used for within a time.</summary>
/// <param name="Units">What the requests cost together.</param>
/// <param name="Requests">Requests that were served.</param>
/// <param name="Refused">Requests that were not, since the rate or the quota was used up.</param>
[GenerateSerializer, Immutable, Alias("UsageCounts")]
internal sealed record UsageCounts(double Units, long Requests, long Refused)
{
    /// <summary>Nothing.</summary>
    public static UsageCounts None { get; } = new(0, 0, 0);

    /// <summary>Both together.</summary>
    public UsageCounts Plus(UsageCounts other) =>
        new(Units + other.Units, Requests + other.Requests, Refused + other.Refused);
}
