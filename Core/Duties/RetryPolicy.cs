namespace Cloud.Duties;

/// <summary>How long <see cref="DutyRunner.RetryAsync"/> repeats an attempt.</summary>
/// <param name="Deadline">The last instant that is still in time.</param>
/// <param name="Check">When the deadline is checked.</param>
internal readonly record struct RetryPolicy(
    DateTimeOffset Deadline, DeadlineCheck Check = DeadlineCheck.BeforeEachAttempt)
{
    /// <summary>Repeats until cancellation, also after exceptions.</summary>
    public static RetryPolicy Forever { get; } = new(DateTimeOffset.MaxValue) { RetriesExceptions = true };

    /// <summary>Whether an exception is reported and retried. Otherwise it ends the duty.</summary>
    public bool RetriesExceptions { get; init; }

    /// <summary>Null for no limit. An exception of the last attempt is thrown.</summary>
    public int? MaxAttempts { get; init; }

    /// <summary>A fixed wait between attempts; null for the runner's backoff.</summary>
    public TimeSpan? Pause { get; init; }
}
