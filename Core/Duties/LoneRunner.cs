using Cloud.Duties.Alarms;
using Microsoft.Extensions.Logging;

namespace Cloud.Duties;

/// <summary>Makes runners for work outside of a rollup's host, which has no alarms and no metrics.</summary>
internal static class LoneRunner
{
    // Nobody listens to it, so all runners share it.
    private static readonly Spans NoSpans = new();

    /// <summary>A runner whose failures go to a log.</summary>
    public static DutyRunner Of(TimeProvider time, ILogger logger) => new(
        time,
        DutyRunner.UsualBackoff,
        new DutyFailures(new AlarmRegistry(time), null, DutyRunner.IsUsuallyTransient, logger),
        NoSpans);

    /// <summary>A runner that tells of each failure in a sentence.</summary>
    public static DutyRunner Of(TimeProvider time, Action<string, Exception?> tell) => Of(time, new Lines(tell));

    private sealed class Lines(Action<string, Exception?> tell) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                tell(formatter(state, exception), exception);
            }
        }
    }
}
