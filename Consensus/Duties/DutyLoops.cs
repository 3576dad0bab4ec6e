namespace Cloud.Consensus.Duties;

/// <summary>The duties that run until the process stops. Thread-safe.</summary>
internal sealed class DutyLoops(DutyRunner duties, CancellationToken stopped)
{
    private readonly List<Task> _loops = [];

    /// <summary>Completes when the loops that were started so far have ended.</summary>
    internal Task Completion
    {
        get
        {
            lock (_loops)
            {
                return Task.WhenAll(_loops);
            }
        }
    }

    /// <summary>Starts a loop, and restarts it when it fails.</summary>
    internal void Start(DutyKind kind, Func<CancellationToken, Task> body)
    {
        Task loop = duties.RunAsync(
            kind, null, () => duties.RetryAsync(kind, null, RetryPolicy.Forever, RunAsync, stopped));
        lock (_loops)
        {
            _loops.Add(loop);
        }

        async Task<bool> RunAsync(int attempt)
        {
            await body(stopped);
            return false;
        }
    }
}
