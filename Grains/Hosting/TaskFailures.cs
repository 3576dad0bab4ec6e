using System.Diagnostics.Metrics;
using Cloud.Settlement.Alarms;
using Microsoft.Extensions.Logging;
using static System.FormattableString;

namespace Cloud.Grains.Hosting;

/// <summary>Reports the failures of a slot's tasks: an error in the log, a count and an alarm. Thread-safe.</summary>
internal sealed partial class TaskFailures
{
    public const string Propose = "propose";
    public const string Build = "build";
    public const string Sign = "sign";
    public const string Store = "store";
    public const string Broadcast = "broadcast";
    public const string Attest = "attest";
    public const string Publish = "publish";

    private static readonly AlarmKind TaskFailed = new(
        "task-failed",
        AlarmSeverity.Degraded,
        "The log has the cause under this slot. Check the disk, the database, the signer and L1.")
    {
        Lifetime = TimeSpan.FromMinutes(5),
    };

    private readonly AlarmRegistry _alarms;
    private readonly ILogger _logger;
    private readonly Counter<long>? _failed;

    /// <summary>Makes the counter.</summary>
    /// <param name="alarms">The rollup's alarms.</param>
    /// <param name="meter">Null in a host without metrics.</param>
    /// <param name="logger">The log.</param>
    public TaskFailures(AlarmRegistry alarms, Meter? meter, ILogger logger)
    {
        _alarms = alarms;
        _logger = logger;
        _failed = meter?.CreateCounter<long>("preconf.tasks.failed", "{task}", "Failed tasks of slots, by task");
    }

    /// <summary>Starts each series at zero, so that Prometheus sees the first failure as an increase.</summary>
    public void PublishZeros()
    {
        foreach (string task in (string[])[Propose, Build, Sign, Store, Broadcast, Attest, Publish])
        {
            _failed?.Add(0, new KeyValuePair<string, object?>("task", task));
        }
    }

    /// <summary>Lets a task run without waiting for it, and reports its exception.</summary>
    /// <param name="work">The running task.</param>
    /// <param name="task">Its name, one of the constants here.</param>
    /// <param name="slot">Its slot.</param>
    /// <param name="isEnded">Whether its owner was stopped: then an exception is how the task ends.</param>
    public void Watch(Task work, string task, ulong slot, Func<bool> isEnded)
    {
        if (!work.IsCompletedSuccessfully)
        {
            _ = ObserveAsync();
        }

        async Task ObserveAsync()
        {
            try
            {
                await work;
            }
            catch (Exception exception) when (exception is OperationCanceledException || isEnded())
            {
                LogEnded(_logger, task, slot, exception);
            }
            catch (Exception exception)
            {
                Report(task, slot, exception.Message, exception);
            }
        }
    }

    /// <summary>Reports a failure.</summary>
    /// <param name="task">The task's name, one of the constants here.</param>
    /// <param name="slot">Its slot.</param>
    /// <param name="reason">Why it failed. Only the log gets it, since it may name files and hosts.</param>
    /// <param name="exception">What was thrown, if anything.</param>
    public void Report(string task, ulong slot, string reason, Exception? exception = null)
    {
        LogFailed(_logger, task, slot, reason, exception);
        _failed?.Add(1, new KeyValuePair<string, object?>("task", task));
        _alarms.Raise(TaskFailed, Invariant($"The task {task} failed in slot {slot}."), task);
    }

    [LoggerMessage(91, LogLevel.Error, "The task {Task} failed in slot {Slot}: {Reason}")]
    private static partial void LogFailed(ILogger logger, string task, ulong slot, string reason, Exception? exception);

    [LoggerMessage(92, LogLevel.Debug, "The task {Task} of slot {Slot} was stopped")]
    private static partial void LogEnded(ILogger logger, string task, ulong slot, Exception exception);
}
