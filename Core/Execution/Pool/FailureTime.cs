using Cloud.Protocol.Time;

namespace Cloud.Execution.Pool;

/// <summary>The time that a proposer may spend on work that nobody pays for, for all senders. Thread-safe.</summary>
/// <remarks>
/// Gas does not bound it, since a trial can be slow gas or wait for the disk. Every trial runs to its end, so a long
/// one leaves a debt. That outlasts its chunk, or one failure at the start of each chunk could take all the time.
/// </remarks>
internal sealed class FailureTime(TimeProvider time)
{
    // A longer trial has met a pause of the process, which must not keep bundles out for four times as long.
    private const double LongestSeconds = 10;

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();

    // A quarter of the time. At once, a quarter of the default flashblock interval.
    private RateBucket _seconds = new(PerSecond: 0.25, Capacity: 0.05);

    public bool HasRest
    {
        get
        {
            lock (_gate)
            {
                return _seconds.Left(time.GetElapsedTime(_start)) > 0;
            }
        }
    }

    public void Charge(TimeSpan spent)
    {
        lock (_gate)
        {
            _seconds = _seconds.Take(Math.Min(spent.TotalSeconds, LongestSeconds), time.GetElapsedTime(_start));
        }
    }
}
