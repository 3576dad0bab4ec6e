namespace Cloud.Replica.Node;

/// <summary>Keeps new transactions out while a rollup is drained for its move or removal. Thread-safe.</summary>
internal sealed class DrainGate
{
    private int _closed;
    private int _submitting;

    /// <summary>Whether the gate is closed and every transaction that passed it has reached the mempool.</summary>
    internal bool IsDrained => Volatile.Read(ref _closed) > 0 && Volatile.Read(ref _submitting) == 0;

    /// <summary>Rejects transactions until <see cref="Open"/> is called as often as this.</summary>
    internal void Close() => Interlocked.Increment(ref _closed);

    internal void Open() => Interlocked.Decrement(ref _closed);

    /// <summary>Counts a submission until <see cref="Leave"/>, which must follow either answer.</summary>
    /// <returns>Whether it may pass.</returns>
    internal bool Enter()
    {
        // Counted before the check: whoever has closed the gate then either sees the count or is seen here.
        Interlocked.Increment(ref _submitting);
        return Volatile.Read(ref _closed) == 0;
    }

    internal void Leave() => Interlocked.Decrement(ref _submitting);
}
