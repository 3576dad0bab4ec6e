using System.Data.Common;
using System.Runtime.CompilerServices;
using Cloud.Duties.Alarms;
using static System.FormattableString;

namespace Cloud.Duties;

/// <summary>Reports the failures of one loop, and its recovery. Not thread-safe.</summary>
internal sealed class LoopHealth(DutyLoop loop, DutyFailures failures, TimeProvider time)
{
    /// <summary>A failover of a silo or a database is over sooner.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private static readonly AlarmKind Failing = new(
        "task-failing",
        AlarmSeverity.Degraded,
        "The log has the exception under the task's name. The node keeps retrying the task.");

    private static readonly AlarmKind Stuck = new(
        "task-stuck",
        AlarmSeverity.Degraded,
        "Check L1, the database, the signer and the disk. If they answer, restart the node and report the task.");

    private long _firstFailure;
    private (long At, Type Exception, bool IsError)? _logged;

    /// <summary>Failures since the last success.</summary>
    public int Failures { get; private set; }

    /// <summary>A step without a timeout may never end, so its alarm must end by itself.</summary>
    private AlarmKind Alarm => loop.Alarm ?? (loop.Timeout is null ? DutyFailures.TaskFailed : Failing);

    /// <summary>A step has ended well.</summary>
    public void Succeeded()
    {
        if (Failures > 0)
        {
            (Failures, _logged) = (0, null);
            failures.Alarms.Clear(Alarm, loop.Subject);
        }
    }

    /// <summary>A bug is an error at once. A failure of I/O is a warning until it has lasted for the grace.</summary>
    public void Failed(Exception exception)
    {
        long now = time.GetTimestamp();
        _firstFailure = ++Failures == 1 ? now : _firstFailure;
        bool isIo = exception is IOException or DbException || failures.IsTransient(exception);
        bool isError = !isIo || time.GetElapsedTime(_firstFailure) >= Grace;

        // A loop can fail several times a second for hours.
        if (_logged is not { } last || last.Exception != exception.GetType() || last.IsError != isError
            || time.GetElapsedTime(last.At) >= LogInterval)
        {
            _logged = (now, exception.GetType(), isError);
            failures.Log(loop.Kind, Failures, isError, exception);
        }

        if (isError)
        {
            // Health needs no key, and a message may name files and hosts.
            failures.Count(loop.Kind, 1);
            failures.Alarms.Raise(
                Alarm, $"The task {loop.Kind.Name} failed with {exception.GetType().Name}.", loop.Subject);
        }
    }

    /// <summary>Waits for a step, with an alarm while it is past the loop's timeout.</summary>
    public async Task WatchAsync(Task step)
    {
        if (!step.IsCompleted && loop.Timeout is { } timeout)
        {
            await EndOf(step.WaitAsync(timeout, time));
            if (!step.IsCompleted)
            {
                failures.Alarms.Raise(
                    Stuck,
                    Invariant($"The task {loop.Kind.Name} has not ended a step in {timeout.TotalSeconds} s."),
                    loop.Subject);
                await EndOf(step);
                failures.Alarms.Clear(Stuck, loop.Subject);
            }
        }

        await step;

        static ConfiguredTaskAwaitable EndOf(Task task) => task.ConfigureAwait(
            ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
    }
}
