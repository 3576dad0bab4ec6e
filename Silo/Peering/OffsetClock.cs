namespace Cloud.Silo.Peering;

/// <summary>The system's clock with a fixed offset. Timers and timeouts are not affected.</summary>
internal sealed class OffsetClock(TimeSpan offset) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + offset;
}
