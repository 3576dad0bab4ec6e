using Cloud.Execution.Pool;

namespace Cloud.Execution.Ordering;

/// <summary>Removes from a builder's mempool what the chain never takes. For one thread at a time.</summary>
/// <remarks>
/// A proposer refuses what it has dropped, and the builder does not hear of drops. One such transaction would make
/// it fail for hours. The proposer sends a transaction again if it still has it.
/// </remarks>
public sealed class UnwantedTransactions(TransactionPool pool)
{
    private const int MaxPayloads = 4;

    private Dictionary<Hash256, int> _payloads = [];

    /// <summary>Counts the transactions of a payload that has ended.</summary>
    public void Note(IEnumerable<Hash256> proposed)
    {
        Dictionary<Hash256, int> counted = [];
        foreach (Hash256 hash in proposed)
        {
            int count = _payloads.GetValueOrDefault(hash) + 1;
            if (count < MaxPayloads || !pool.Remove(hash))
            {
                counted[hash] = count;
            }
        }

        _payloads = counted;
    }
}
