namespace Cloud.Settlement.Tests.Support;

/// <summary>The real clock, moved to L1's time.</summary>
internal sealed class ShiftedTime(TimeSpan by) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + by;
}
