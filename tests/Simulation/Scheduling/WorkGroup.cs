using Cloud.Simulation.Runtime;

namespace Cloud.Simulation.Scheduling;

/// <summary>Runs work items one at a time, and the continuations of what they await: an activation, an observer, a part of a silo, or the scenario.</summary>
/// <remarks>It is a <see cref="TaskScheduler"/>, so that an await inside a turn comes back as a turn of the same group.</remarks>
internal abstract class WorkGroup : TaskScheduler
{
    private static readonly Action<object?> RunTurnAction = static state => ((WorkGroup)state!).RunTurn();

    [ThreadStatic]
    private static WorkGroup? _current;

    private readonly Queue<object> _items = new();
    private bool _isReady;
    private object? _turn;

    protected WorkGroup(SimulatedScheduler scheduler)
    {
        Scheduler = scheduler;
        Number = scheduler.NextGroupNumber();
    }

    /// <summary>The group whose turn this thread runs.</summary>
    public static new WorkGroup? Current => _current;

    /// <summary>Creation order; names the group in the hash of a run.</summary>
    public int Number { get; }

    /// <summary>Whether nothing of it runs any more.</summary>
    public bool IsDead { get; private set; }

    /// <summary>The silo or client through which calls made in this group's turns leave.</summary>
    public abstract RuntimeClient Runtime { get; }

    public sealed override int MaximumConcurrencyLevel => 1;

    protected SimulatedScheduler Scheduler { get; }

    /// <summary>The silo in whose pauses this group does not run; null for none.</summary>
    protected virtual SiloRuntime? Process => null;

    /// <summary>What Orleans takes for the grain that runs.</summary>
    protected virtual IGrainContext? GrainContext => null;

    /// <summary>Adds a work item: a <see cref="Task"/>, an <see cref="Action"/> or what <see cref="RunItem"/> knows.</summary>
    public void Post(object item)
    {
        if (!Scheduler.Watch.IsInside("a turn was made ready") || IsDead)
        {
            return;
        }

        _items.Enqueue(item);
        if (!_isReady)
        {
            _isReady = true;
            Scheduler.AddReady(this);
        }
    }

    /// <summary>From now on nothing runs any more, not even continuations: what a process that died would do.</summary>
    public void Kill()
    {
        IsDead = true;
        _items.Clear();
    }

    /// <summary>Runs one item.</summary>
    /// <returns>Whether there is more.</returns>
    public bool RunNext()
    {
        if (Process is { IsPaused: true } paused)
        {
            // It still counts as ready, so that nothing but the end of the pause gives it to the scheduler.
            paused.Hold(this);
            return false;
        }

        if (_items.TryDequeue(out object? item))
        {
            WorkGroup? outer = Enter(this);
            try
            {
                // A task knows its scheduler by itself; anything else needs one around it.
                if (item is Task)
                {
                    Run(item);
                }
                else
                {
                    _turn = item;
                    new Task(RunTurnAction, this).RunSynchronously(this);
                }
            }
            finally
            {
                Enter(outer);
            }
        }

        return _isReady = _items.Count > 0;
    }

    /// <summary>Runs an action as a turn, now.</summary>
    public void RunNow(Action<object?> action, object? state)
    {
        WorkGroup? outer = Enter(this);
        try
        {
            Task task = new(action, state);
            task.RunSynchronously(this);
            if (task.Exception is { } failure)
            {
                OnUnhandledException(failure.InnerException!);
            }
        }
        finally
        {
            Enter(outer);
        }
    }

    /// <summary>Runs an item that is neither task nor action.</summary>
    protected virtual void RunItem(object item) => throw new NotSupportedException($"{item.GetType()} is no work item.");

    protected abstract void OnUnhandledException(Exception exception);

    protected sealed override void QueueTask(Task task) => Post(task);

    // The group's own turn runs even when the group is dead: what refuses to be run here would be waited for.
    protected sealed override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        _current == this && (!IsDead || ReferenceEquals(task.AsyncState, this)) && TryExecuteTask(task);

    protected sealed override IEnumerable<Task> GetScheduledTasks() => [];

    private static WorkGroup? Enter(WorkGroup? group)
    {
        WorkGroup? outer = _current;
        _current = group;
        OrleansServices.SetCurrentGrain(group?.GrainContext);
        return outer;
    }

    private void RunTurn()
    {
        object item = _turn!;
        _turn = null;
        Run(item);
    }

    private void Run(object item)
    {
        if (IsDead)
        {
            return;
        }

        ExecutionContext? baseline = ExecutionContext.Capture();
        try
        {
            switch (item)
            {
                case Task task:
                    TryExecuteTask(task);
                    return;
                case Action action:
                    action();
                    break;
                default:
                    RunItem(item);
                    break;
            }
        }
        catch (Exception exception)
        {
            OnUnhandledException(exception);
        }

        // What an item set in async locals must not reach the next one.
        if (baseline is not null && ExecutionContext.Capture() != baseline)
        {
            ExecutionContext.Restore(baseline);
        }
    }
}
