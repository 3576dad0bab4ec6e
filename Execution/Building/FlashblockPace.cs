namespace Cloud.Execution.Building;

/// <summary>When a flashblock may close before its time, so that what was taken is shown at once when the chain is quiet, and in groups when it is busy. Not safe for several threads.</summary>
/// <remarks>
/// What a flashblock costs (a root, two journal records, a signature, a message) does not depend on how many transactions it has, or hardly. So each transaction of the last one
/// lengthens the wait for the next: at 200 transactions a second 5 ms become 5.3, at 2,000 they are 10, and from 3,200 on 25.
/// Where flashblocks are slow to go out, processors or the database are short, and chunks' certificates wait for the same. Then there are fewer.
/// </remarks>
/// <param name="spacing">Shortest average time between flashblocks; zero where none closes early.</param>
/// <param name="time">The clock.</param>
internal sealed class FlashblockPace(TimeSpan spacing, TimeProvider time)
{
    private static readonly TimeSpan PerTransaction = TimeSpan.FromMicroseconds(250);

    private const int DelayFactor = 8;
    private const int LongestFactor = 10;
    private const int BusiestFactor = 5;

    private TimeSpan _lastDelay;
    private long _closed;
    private TimeSpan _wait;
    private TimeSpan _lateness;

    /// <summary>How long until one may close early, zero or less where it may now; null where none does.</summary>
    internal TimeSpan? Left => spacing <= TimeSpan.Zero ? null : _wait - _lateness - time.GetElapsedTime(_closed);

    /// <summary>How long transactions are taken without a pause before what was taken is shown.</summary>
    internal TimeSpan Longest => _wait > spacing ? _wait : spacing;

    /// <summary>A flashblock begins to close.</summary>
    /// <param name="transactions">How many it adds.</param>
    internal void Closing(int transactions)
    {
        // Timers fire on the kernel's tick, up to 4 ms late. Counting from the due time keeps that out of the pace.
        TimeSpan lateness = -Left ?? TimeSpan.Zero;
        _lateness = lateness > TimeSpan.Zero && lateness < spacing ? lateness : TimeSpan.Zero;
        _closed = time.GetTimestamp();
        Wait(spacing + TimeSpan.FromTicks(Math.Min(transactions * PerTransaction.Ticks, (BusiestFactor - 1) * spacing.Ticks)));
    }

    /// <summary>The flashblock is durable and has gone out.</summary>
    /// <param name="budget">How long that may take without a longer wait for the next one.</param>
    internal void Emitted(TimeSpan budget)
    {
        // The lesser of two: one alone is a collection's pause.
        TimeSpan delay = time.GetElapsedTime(_closed) - budget;
        Wait(_wait + TimeSpan.FromTicks(DelayFactor * Math.Max(0, Math.Min(delay.Ticks, _lastDelay.Ticks))));
        _lastDelay = delay;
    }

    private void Wait(TimeSpan wait) => _wait = wait < spacing * LongestFactor ? wait : spacing * LongestFactor;
}
