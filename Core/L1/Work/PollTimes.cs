namespace Cloud.L1.Work;

/// <summary>When a loop looks at L1 next: at steady steps from when it began, however long a look takes.</summary>
/// <remarks>With a pause after each look, loops that have once waited for the same answer stay together. In the end all rollups of a process work at one moment, and a busy one waits for them.</remarks>
/// <param name="interval">Time between two looks; above zero.</param>
/// <param name="time">The clock.</param>
public sealed class PollTimes(TimeSpan interval, TimeProvider time)
{
    private readonly long _begin = time.GetTimestamp();

    /// <summary>Waits for the next step.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Ends when it is time.</returns>
    public Task NextAsync(CancellationToken cancellationToken)
    {
        // Timers fire a few milliseconds early too: a step that is so near is the one that was just taken.
        long left = interval.Ticks - (time.GetElapsedTime(_begin).Ticks % interval.Ticks);
        return Task.Delay(TimeSpan.FromTicks(left < interval.Ticks / 8 ? left + interval.Ticks : left), time, cancellationToken);
    }
}
