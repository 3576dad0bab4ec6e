namespace Cloud.Duties;

/// <summary>The committee's loops, which run on the chain's clock until the silo stops. Thread-safe.</summary>
internal sealed class DutyLoops(DutyScope scope)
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

    /// <summary>Starts a loop on the caller's scheduler, and restarts it when it fails or returns.</summary>
    internal void Start(DutyKind kind, Func<CancellationToken, Task> body)
    {
        Task loop = scope.Runner.RepeatAsync(DutyLoop.Endless(kind, body), scope.Time, scope.Stopped);
        lock (_loops)
        {
            _loops.Add(loop);
        }
    }
}
