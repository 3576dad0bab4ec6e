namespace Cloud.Duties;

/// <summary>When a <see cref="RetryPolicy"/> compares the clock with its deadline.</summary>
internal enum DeadlineCheck
{
    /// <summary>No attempt starts after the deadline, or after cancellation.</summary>
    BeforeEachAttempt,

    /// <summary>The first attempt is always made. No other starts after the deadline.</summary>
    BeforeEachRetry,

    /// <summary>The first attempt that fails after the deadline is the last one.</summary>
    AfterEachFailure,
}
