using Cloud.Duties;

namespace Cloud.Consensus.Duties;

/// <summary>Runs a silo's duties one turn at a time, until the silo stops. Thread-safe.</summary>
internal sealed class SiloTurns : IDisposable
{
    private readonly CancellationTokenSource _stopped = new();
    private readonly DutyRunner _duties;
    private TaskScheduler _turns = TaskScheduler.Default;

    internal SiloTurns(DutyRunner duties) => (_duties, Stopped) = (duties, _stopped.Token);

    /// <summary>Ends with the silo. It can still be read after disposal, by work that ends late.</summary>
    internal CancellationToken Stopped { get; }

    public void Dispose() => _stopped.Dispose();

    /// <summary>From here on turns run on a scheduler that runs one at a time.</summary>
    internal void Open(TaskScheduler turns) => _turns = turns;

    internal async Task StopAsync()
    {
        if (!_stopped.IsCancellationRequested)
        {
            _duties.BeginShutdown();
            await _stopped.CancelAsync();
        }
    }

    /// <summary>Runs a duty after the turns before it. From any thread.</summary>
    internal void InTurn(DutyKind kind, ulong? slot, Action turn)
    {
        if (!_stopped.IsCancellationRequested)
        {
            _duties.Post(_turns, kind, slot, turn);
        }
    }

    /// <summary>Starts a duty after the turns before it. From any thread.</summary>
    internal void StartInTurn(DutyKind kind, ulong? slot, Func<Task> work)
    {
        if (!_stopped.IsCancellationRequested)
        {
            _duties.Post(_turns, kind, slot, work);
        }
    }

    /// <summary>Runs something in the silo's turns, and gives its result. From any thread.</summary>
    internal Task<T> InTurn<T>(Func<Task<T>> turn)
    {
        // Task.Unwrap may go through the thread pool, which would leave a simulation.
        TaskCompletionSource<T> result = new();
        StartInTurn(DutyKind.Request, null, RunAsync);
        return result.Task;

        async Task RunAsync()
        {
            Task<T> running = turn();
            await ((Task)running).ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            result.SetFromTask(running);
        }
    }
}
