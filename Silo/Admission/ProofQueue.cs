namespace Cloud.Silo.Admission;

/// <summary>The blobs that are being proven. Safe for several threads.</summary>
internal sealed class ProofQueue
{
    private readonly Lock _gate = new();
    private readonly List<(DateTimeOffset Since, Task Done)> _blobs = [];

    // The first proof of a process builds tables for seconds, which says nothing about the load.
    private DateTimeOffset? _firstDoneAt;

    internal void Add(DateTimeOffset since, IEnumerable<Task> proofs)
    {
        lock (_gate)
        {
            _blobs.AddRange(proofs.Select(done => (since, done)));
        }
    }

    /// <summary>How many wait, and for how long the oldest has.</summary>
    internal (int Blobs, TimeSpan Wait) At(DateTimeOffset now)
    {
        lock (_gate)
        {
            if (_blobs.RemoveAll(static blob => blob.Done.IsCompleted) > 0)
            {
                _firstDoneAt ??= now;
            }

            return _blobs.Count > 0 && _firstDoneAt is { } first
                ? (_blobs.Count, now - (_blobs[0].Since > first ? _blobs[0].Since : first))
                : (_blobs.Count, TimeSpan.Zero);
        }
    }
}
