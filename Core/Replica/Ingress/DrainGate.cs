namespace Cloud.Replica.Ingress;

/// <summary>Keeps new transactions and slots out while a rollup is drained for its move. Thread-safe.</summary>
internal sealed class DrainGate
{
    private readonly Lock _lock = new();
    private int _holds;
    private ulong _firstUnbuilt;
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

    /// <summary>Lets no new slot begin until <see cref="Release"/> is called as often as this.</summary>
    /// <param name="from">The slots before it may still begin.</param>
    /// <returns>The first slot of which this process builds nothing.</returns>
    internal ulong Hold(ulong from)
    {
        lock (_lock)
        {
            return _holds++ > 0 ? _firstUnbuilt : _firstUnbuilt = Math.Max(_firstUnbuilt, from);
        }
    }

    internal void Release()
    {
        lock (_lock)
        {
            _holds--;
        }
    }

    /// <summary>Whether a proposer of this process may build the first chunk of a slot.</summary>
    internal bool TryBegin(ulong slot)
    {
        lock (_lock)
        {
            _firstUnbuilt = _holds > 0 ? _firstUnbuilt : Math.Max(_firstUnbuilt, slot + 1);
            return slot < _firstUnbuilt;
        }
    }
}
