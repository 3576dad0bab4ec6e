using System.Diagnostics.Metrics;
using Cloud.Duties.Alarms;
using Microsoft.Extensions.Logging;
using static System.FormattableString;

namespace Cloud.Duties;

/// <summary>Turns the failure of a duty into an error in the log, a count and an alarm. Thread-safe.</summary>
/// <param name="alarms">The rollup's alarms.</param>
/// <param name="meter">Null in a host without metrics.</param>
/// <param name="isTransient">Whether an exception only says that a peer has stopped or cannot be reached.</param>
/// <param name="logger">The log.</param>
internal sealed partial class DutyFailures(
    AlarmRegistry alarms, Meter? meter, Func<Exception, bool> isTransient, ILogger logger)
{
    internal static readonly AlarmKind TaskFailed = new(
        "task-failed",
        AlarmSeverity.Degraded,
        "The log has the cause under the task's name. Check the disk, the database, the signer and L1.")
    {
        Lifetime = TimeSpan.FromMinutes(5),
    };

    private readonly Counter<long>? _failed =
        meter?.CreateCounter<long>("preconf.tasks.failed", "{task}", "Failed background tasks, by task");

    /// <summary>The rollup's alarms.</summary>
    public AlarmRegistry Alarms => alarms;

    /// <summary>Whether an exception only says that a peer has stopped or cannot be reached.</summary>
    public bool IsTransient(Exception exception) => isTransient(exception);

    /// <summary>Starts each series at zero, so that Prometheus sees the first failure as an increase.</summary>
    public void PublishZeros()
    {
        foreach (DutyKind kind in DutyKind.All)
        {
            Count(kind, 0);
        }
    }

    /// <summary>Reports that a duty has failed for good.</summary>
    /// <param name="kind">The duty.</param>
    /// <param name="slot">Its slot, if it has one.</param>
    /// <param name="reason">Why it failed. Only the log gets it, since it may name files and hosts.</param>
    /// <param name="exception">What was thrown, if anything.</param>
    public void Report(DutyKind kind, ulong? slot, string reason, Exception? exception = null)
    {
        Record(kind, slot, reason, exception);
        if (kind.IsCritical)
        {
            alarms.Raise(TaskFailed, Invariant($"The task {kind.Name} failed in slot {slot}."), kind.Name);
        }
    }

    /// <summary>Reports the exception that ended a duty.</summary>
    public void Report(DutyKind kind, ulong? slot, Exception exception)
    {
        if (!kind.IsCritical && isTransient(exception))
        {
            ReportStopped(kind, slot, exception);
        }
        else
        {
            Report(kind, slot, exception.Message, exception);
        }
    }

    /// <summary>Logs the end of a duty that was cancelled or lost its peer.</summary>
    public void ReportStopped(DutyKind kind, ulong? slot, Exception exception) =>
        LogStopped(logger, kind.Name, slot, exception);

    /// <summary>Reports an attempt that will be repeated. It raises no alarm: the duty can still succeed.</summary>
    public void ReportAttempt(DutyKind kind, ulong? slot, int attempt, Exception exception)
    {
        if (isTransient(exception))
        {
            // Work without a slot has no deadline at which it would become an error.
            LogLevel level = slot is null ? LogLevel.Warning : LogLevel.Information;
            LogRetrying(logger, level, kind.Name, slot, attempt, exception);
        }
        else
        {
            Record(kind, slot, exception.Message, exception);
        }
    }

    /// <summary>Logs gossip that was not delivered.</summary>
    public void ReportLost(string call, Exception exception)
    {
        LogLevel level = isTransient(exception) ? LogLevel.Debug : LogLevel.Error;
        LogLost(logger, level, call, exception);
    }

    /// <summary>Logs a failed step of a loop.</summary>
    public void Log(DutyKind kind, int attempt, bool isError, Exception exception)
    {
        if (isError)
        {
            LogFailed(logger, kind.Name, exception.Message, exception);
        }
        else
        {
            LogResuming(logger, kind.Name, attempt, exception.Message, exception);
        }
    }

    /// <summary>Adds to the metric of failures.</summary>
    public void Count(DutyKind kind, long failures) =>
        _failed?.Add(failures, new KeyValuePair<string, object?>("task", kind.Name));

    private void Record(DutyKind kind, ulong? slot, string reason, Exception? exception)
    {
        if (slot is { } number)
        {
            LogFailedInSlot(logger, kind.Name, number, reason, exception);
        }
        else
        {
            LogFailed(logger, kind.Name, reason, exception);
        }

        Count(kind, 1);
    }

    [LoggerMessage(EventId = 90, Message = "The background call {Call} failed")]
    private static partial void LogLost(ILogger logger, LogLevel level, string call, Exception exception);

    [LoggerMessage(91, LogLevel.Error, "The task {Task} failed in slot {Slot}: {Reason}")]
    private static partial void LogFailedInSlot(
        ILogger logger, string task, ulong slot, string reason, Exception? exception);

    [LoggerMessage(92, LogLevel.Debug, "The task {Task} was stopped (slot {Slot})")]
    private static partial void LogStopped(ILogger logger, string task, ulong? slot, Exception exception);

    [LoggerMessage(93, LogLevel.Error, "The task {Task} failed: {Reason}")]
    private static partial void LogFailed(ILogger logger, string task, string reason, Exception? exception);

    [LoggerMessage(95, LogLevel.Warning, "Retrying the task {Task} after attempt {Attempt}: {Reason}")]
    private static partial void LogResuming(
        ILogger logger, string task, int attempt, string reason, Exception exception);

    [LoggerMessage(EventId = 94, Message = "Retrying the task {Task} after attempt {Attempt} (slot {Slot})")]
    private static partial void LogRetrying(
        ILogger logger, LogLevel level, string task, ulong? slot, int attempt, Exception exception);
}
