namespace Cloud.Execution.Building;

/// <summary>Limits the average rate of flashblocks that close before their time. Not thread-safe.</summary>
/// <remarks>
/// A chunk may have only so many flashblocks, and each costs every replica a state root however few transactions it
/// has. Each flashblock therefore uses up some time, and more with each of its transactions. While that is less than
/// the time that passes, none waits. Under load there are at most 100 a second. A root costs several times as much on
/// a large state or a slow machine, so flashblocks also keep their closing below a tenth of the time.
/// </remarks>
/// <param name="spacing">Shortest average time between flashblocks; zero if none closes early.</param>
/// <param name="time">The clock.</param>
internal sealed class FlashblockPace(TimeSpan spacing, TimeProvider time)
{
    // With so many transactions a flashblock shows load. It keeps showing it from 300 transactions a second on.
    private const int Loaded = 3;
    private const int TimePerClosing = 10;

    private static readonly TimeSpan LeastUnderLoad = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan PerTransaction = TimeSpan.FromMicroseconds(250);
    private static readonly TimeSpan MostForTransactions = TimeSpan.FromMilliseconds(20);

    // Unused time that later flashblocks may use: transactions come in bursts, and timers fire late.
    private static readonly TimeSpan MostSaved = TimeSpan.FromMilliseconds(25);

    private readonly long _begun = time.GetTimestamp();
    private TimeSpan _due = -MostSaved;
    private TimeSpan _forTransactions;
    private (TimeSpan Earlier, TimeSpan Last) _took;

    /// <summary>How long until one may close early, zero or less if it may now; null if none does.</summary>
    internal TimeSpan? Left => spacing <= TimeSpan.Zero ? null : _due - time.GetElapsedTime(_begun);

    /// <summary>How long transactions are taken without a pause before what was taken is shown.</summary>
    internal TimeSpan Longest => spacing + _forTransactions;

    /// <summary>A flashblock begins to close.</summary>
    /// <param name="transactions">How many it adds.</param>
    internal void Closing(int transactions)
    {
        long now = time.GetElapsedTime(_begun).Ticks;
        long least = transactions < Loaded ? 0 : (LeastUnderLoad - spacing).Ticks;

        // One slow closing may only have lost its core for a moment.
        long measured = (TimePerClosing * Math.Min(_took.Earlier.Ticks, _took.Last.Ticks)) - spacing.Ticks;
        long wanted = Math.Max(transactions * PerTransaction.Ticks, measured);
        _forTransactions = new(Math.Clamp(wanted, least, MostForTransactions.Ticks));
        _due = new TimeSpan(Math.Clamp(_due.Ticks, now - MostSaved.Ticks, now + ChunkBuilder.ShortestWait.Ticks))
            + Longest;
    }

    /// <summary>The flashblock has its roots.</summary>
    internal void Closed(TimeSpan took) => _took = (_took.Last, took);
}
