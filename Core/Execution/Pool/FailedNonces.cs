namespace Cloud.Execution.Pool;

/// <summary>The senders that have had work done in vain at their present nonce. Thread-safe.</summary>
/// <remarks>
/// Failing is free, but a new nonce costs a transaction, and a new sender costs its funding. Only a candidate's first
/// sender counts, since the others can be fresh keys that it funds in the trial.
/// </remarks>
internal sealed class FailedNonces
{
    // About 100 bytes each. Whoever wants to push out its own entries must fund as many accounts.
    private const int Capacity = 65_536;

    private readonly Lock _gate = new();
    private readonly HashSet<(Address, ulong)> _failed = [];
    private readonly Queue<(Address, ulong)> _order = [];

    public bool Contains((Transaction Transaction, Address Sender) first)
    {
        lock (_gate)
        {
            return _failed.Contains(KeyOf(first));
        }
    }

    public void Add((Transaction Transaction, Address Sender) first)
    {
        lock (_gate)
        {
            if (_failed.Add(KeyOf(first)))
            {
                _order.Enqueue(KeyOf(first));
            }

            if (_order.Count > Capacity)
            {
                _failed.Remove(_order.Dequeue());
            }
        }
    }

    public void Remove((Transaction Transaction, Address Sender) first)
    {
        lock (_gate)
        {
            _failed.Remove(KeyOf(first));
        }
    }

    private static (Address, ulong) KeyOf((Transaction Transaction, Address Sender) first) =>
        (first.Sender, first.Transaction.Nonce);
}
