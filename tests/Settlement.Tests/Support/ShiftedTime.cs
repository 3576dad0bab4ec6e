namespace Cloud.Settlement.Tests.Support;

/// <summary>The real clock, moved to L1's time.</summary>
internal sealed class ShiftedTime(TimeSpan by) : TimeProvider
{
    /// <summary>Time that has passed besides the real one. Timers do not notice it.</summary>
    public TimeSpan Shift { get; set; }

    /// <summary>By how much the clock is set, without any time passing.</summary>
    public TimeSpan Step { get; set; } = by;

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift + Step;

    public override long GetTimestamp() => base.GetTimestamp() + (long)(Shift.TotalSeconds * TimestampFrequency);
}
