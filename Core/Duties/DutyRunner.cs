using System.Diagnostics;

namespace Cloud.Duties;

/// <summary>Runs all background work, so that none of it fails in silence. Thread-safe.</summary>
/// <remarks>
/// A duty starts at once on the caller's thread and continues on the caller's scheduler. The runner never uses the
/// thread pool or the wall clock, which keeps the simulator deterministic and adds no hop to the flashblock path.
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="backoff">The wait after a failed attempt, by its number from 1.</param>
/// <param name="failures">Where failures go.</param>
/// <param name="spans">Where spans go.</param>
internal class DutyRunner(TimeProvider time, Func<int, TimeSpan> backoff, DutyFailures failures, Spans spans)
{
    private volatile bool _isStopping;

    /// <summary>For failures that are outcomes and not exceptions.</summary>
    public DutyFailures Failures => failures;

    /// <summary>The backoff of a runner without a committee.</summary>
    public static TimeSpan UsualBackoff(int attempt) =>
        Backoff.After(attempt, TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2));

    /// <summary>Whether an exception only says that somebody did not answer, where no runtime has its own.</summary>
    public static bool IsUsuallyTransient(Exception exception) =>
        exception is OperationCanceledException or TimeoutException;

    /// <summary>Whether <see cref="BeginShutdown"/> was called.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>The process shuts down: from now on an exception is how a duty stops.</summary>
    public void BeginShutdown() => _isStopping = true;

    /// <summary>Starts a duty that nobody waits for. The parameters are those of <see cref="RunAsync"/>.</summary>
    public void Start(
        DutyKind kind, ulong? slot, Func<Task> work, IDutyOwner? owner = null, Action? onFailure = null) =>
        _ = RunAsync(kind, slot, work, owner, onFailure);

    /// <summary>Starts a duty on a scheduler, after the work that is queued there.</summary>
    public void Post(TaskScheduler scheduler, DutyKind kind, ulong? slot, Func<Task> work, IDutyOwner? owner = null) =>
        _ = Task.Factory.StartNew(
            () => Start(kind, slot, work, owner),
            CancellationToken.None,
            TaskCreationOptions.DenyChildAttach,
            scheduler);

    /// <summary>The same for work that does not wait.</summary>
    public void Post(TaskScheduler scheduler, DutyKind kind, ulong? slot, Action work, IDutyOwner? owner = null) =>
        Post(scheduler, kind, slot, () => Complete(work), owner);

    /// <summary>Runs a duty and reports its exception.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="slot">Its slot, if it has one.</param>
    /// <param name="work">The work.</param>
    /// <param name="owner">Who started it, if that can end before the process.</param>
    /// <param name="onFailure">Tells the state machine of an exception, on the caller's scheduler.</param>
    /// <returns>A task that never fails.</returns>
    public async Task RunAsync(
        DutyKind kind, ulong? slot, Func<Task> work, IDutyOwner? owner = null, Action? onFailure = null)
    {
        using Activity? span = Trace(kind, slot);
        try
        {
            await work();
        }
        catch (Exception exception) when (_isStopping || owner is { IsEnded: true })
        {
            failures.ReportStopped(kind, slot, exception);
        }
        catch (Exception exception)
        {
            span?.SetStatus(ActivityStatusCode.Error, exception.GetType().Name);
            failures.Report(kind, slot, exception);
            if (onFailure is not null)
            {
                Start(kind, slot, () => Complete(onFailure), owner);
            }
        }
    }

    /// <summary>Starts the span of a step that its caller awaits. Null if nobody listens.</summary>
    public Activity? Trace(DutyKind kind, ulong? slot) => kind.IsTraced ? spans.Start(kind.Name, slot) : null;

    /// <summary>Repeats an attempt within a duty, with backoff, until it is done or the policy ends it.</summary>
    /// <param name="kind">The duty.</param>
    /// <param name="slot">Its slot, if it has one.</param>
    /// <param name="policy">When to give up.</param>
    /// <param name="attempt">Takes its number, from 1. Returns true if no further attempt is needed.</param>
    /// <param name="cancellationToken">Ends the retries with an <see cref="OperationCanceledException"/>.</param>
    /// <returns>False if the policy ended it.</returns>
    public async Task<bool> RetryAsync(
        DutyKind kind,
        ulong? slot,
        RetryPolicy policy,
        Func<int, Task<bool>> attempt,
        CancellationToken cancellationToken)
    {
        for (int number = 1; ; number++)
        {
            if (policy.Check == DeadlineCheck.BeforeEachAttempt
                || (policy.Check == DeadlineCheck.BeforeEachRetry && number > 1))
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (time.GetUtcNow() > policy.Deadline)
                {
                    return false;
                }
            }

            bool isLast = number == policy.MaxAttempts;
            try
            {
                if (await attempt(number))
                {
                    return true;
                }
            }
            catch (Exception exception)
                when (policy.RetriesExceptions && !isLast && !cancellationToken.IsCancellationRequested)
            {
                if (_isStopping)
                {
                    failures.ReportStopped(kind, slot, exception);
                }
                else
                {
                    failures.ReportAttempt(kind, slot, number, exception);
                }
            }

            if (isLast || (policy.Check == DeadlineCheck.AfterEachFailure && time.GetUtcNow() > policy.Deadline))
            {
                return false;
            }

            await Task.Delay(policy.Pause ?? backoff(number), time, cancellationToken);
        }
    }

    /// <summary>Repeats a loop until the stop token ends it. Any other end is reported, and the loop resumes.</summary>
    /// <param name="loop">The loop.</param>
    /// <param name="clock">For its timeout and its backoff.</param>
    /// <param name="stop">Ends it.</param>
    /// <returns>A task that never fails.</returns>
    public virtual async Task RepeatAsync(DutyLoop loop, TimeProvider clock, CancellationToken stop)
    {
        LoopHealth health = new(loop, failures, clock);
        for (bool waits = loop.WaitsFirst; !stop.IsCancellationRequested; waits = true)
        {
            if (waits && loop.Pause is { } pause)
            {
                await AttemptAsync(() => pause(stop));
            }

            if (!stop.IsCancellationRequested)
            {
                await AttemptAsync(loop.Pause is null ? RunEndlessAsync : StepAsync);
            }
        }

        async Task StepAsync()
        {
            await health.WatchAsync(loop.Step(stop));
            health.Succeeded();
        }

        async Task RunEndlessAsync()
        {
            long begin = clock.GetTimestamp();
            try
            {
                await loop.Step(stop);
                throw new InvalidOperationException("Its loop ended although the process does not stop.");
            }
            finally
            {
                // Longer than the timeout of any call, so it has done its work in between.
                if (clock.GetElapsedTime(begin) >= LoopHealth.Grace * 4)
                {
                    health.Succeeded();
                }
            }
        }

        async Task AttemptAsync(Func<Task> work)
        {
            try
            {
                await work();
                return;
            }
            catch (Exception exception) when (_isStopping || stop.IsCancellationRequested)
            {
                failures.ReportStopped(loop.Kind, null, exception);
            }
            catch (Exception exception)
            {
                health.Failed(exception);
            }

            await Task.Delay(backoff(Math.Max(1, health.Failures)), clock, stop).ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Repeats loops side by side. Unlike all other work here, they start on the thread pool.</summary>
    /// <returns>A task that never fails.</returns>
    public Task RepeatAllAsync(IEnumerable<DutyLoop> loops, TimeProvider clock, CancellationToken stop) =>
        Task.WhenAll(loops.Select(loop => Task.Run(() => RepeatAsync(loop, clock, stop), CancellationToken.None)));

    /// <summary>Repeats a step of any length until it says that the work is done.</summary>
    /// <param name="name">Names it in the log.</param>
    /// <param name="step">Returns true when the work is done.</param>
    /// <param name="pause">The wait before the next step.</param>
    /// <param name="stop">Ends it.</param>
    /// <returns>False if the stop token has ended it.</returns>
    public async Task<bool> RepeatUntilAsync(
        string name,
        Func<CancellationToken, Task<bool>> step,
        Func<CancellationToken, Task> pause,
        CancellationToken stop)
    {
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        bool isDone = false;
        await RepeatAsync(new DutyLoop(new DutyKind(name), StepAsync, pause) { Timeout = null }, time, end.Token);
        return isDone;

        async Task StepAsync(CancellationToken token)
        {
            isDone = await step(token);
            await (isDone ? end.CancelAsync() : Task.CompletedTask);
        }
    }

    private static Task Complete(Action work)
    {
        work();
        return Task.CompletedTask;
    }
}
