using Cloud.Duties;

namespace Cloud.L1.Work;

/// <summary>When something that failed is tried again: after a wait that doubles with each attempt. Not safe for several threads.</summary>
/// <param name="first">Wait after the first attempt.</param>
/// <param name="longest">The longest wait.</param>
/// <param name="time">The clock.</param>
public sealed class Retries(TimeSpan first, TimeSpan longest, TimeProvider time)
{
    private int _attempts;

    /// <summary>The instant of the next attempt.</summary>
    public DateTimeOffset Due { get; private set; }

    /// <summary>Whether it may be tried.</summary>
    public bool IsDue => Due <= time.GetUtcNow();

    /// <summary>It failed.</summary>
    /// <returns>Time until the next attempt.</returns>
    public TimeSpan Failed()
    {
        TimeSpan wait = Backoff.After(++_attempts, first, longest);
        Due = time.GetUtcNow() + wait;
        return wait;
    }

    /// <summary>It went well.</summary>
    public void Succeeded() => _attempts = 0;
}
