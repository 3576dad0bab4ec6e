using Cloud.Execution.Inclusion;

namespace Cloud.Execution.Pool;

/// <summary>The senders whose trial has failed at their present nonce. Thread-safe.</summary>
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

    public bool Contains(Candidate candidate)
    {
        lock (_gate)
        {
            return _failed.Contains(KeyOf(candidate));
        }
    }

    public void Add(Candidate candidate)
    {
        lock (_gate)
        {
            if (_failed.Add(KeyOf(candidate)))
            {
                _order.Enqueue(KeyOf(candidate));
            }

            if (_order.Count > Capacity)
            {
                _failed.Remove(_order.Dequeue());
            }
        }
    }

    private static (Address, ulong) KeyOf(Candidate candidate) =>
        (candidate.Members[0].Sender, candidate.Members[0].Transaction.Nonce);
}
