using Cloud.L1.Contracts;

namespace Cloud.Cli.CommandLine;

/// <summary>Notices that what a command waits for has not moved for too long. Not thread-safe.</summary>
/// <param name="time">The clock.</param>
/// <param name="limit">The longest time without progress.</param>
internal sealed class Standstill(TimeProvider time, TimeSpan limit)
{
    // The windows of a development chain are a few minutes long, and its machine may be busy for longer.
    private const double LeastMinutes = 30;

    private (object Progress, long Since)? _last;

    /// <summary>The limit in whole minutes, for messages.</summary>
    public long Minutes => (long)limit.TotalMinutes;

    /// <summary>For the progress of a chain, which posts and proves a block within its proof window or never.</summary>
    public static Standstill OfChain(TimeProvider time, RollupClock clock)
    {
        double seconds = (clock.ProofWindow + 1.0) * clock.EpochSlots * clock.SlotDuration;
        return new Standstill(time, TimeSpan.FromMinutes(Math.Max(LeastMinutes, seconds / 60)));
    }

    /// <summary>Whether it has been given an equal value for longer than the limit.</summary>
    public bool IsOver(object progress)
    {
        if (_last is { } last && last.Progress.Equals(progress))
        {
            return time.GetElapsedTime(last.Since) > limit;
        }

        _last = (progress, time.GetTimestamp());
        return false;
    }
}
