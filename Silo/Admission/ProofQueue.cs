namespace Cloud.Silo.Admission;

/// <summary>The blobs that are being proven. Safe for several threads.</summary>
internal sealed class ProofQueue
{
    private readonly Lock _gate = new();
    private readonly List<(DateTimeOffset Since, Task Done)> _blobs = [];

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
            _blobs.RemoveAll(static blob => blob.Done.IsCompleted);
            return (_blobs.Count, _blobs.Count > 0 ? now - _blobs[0].Since : TimeSpan.Zero);
        }
    }
}
