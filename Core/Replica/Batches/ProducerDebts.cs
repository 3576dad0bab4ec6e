using Cloud.Protocol.Batches;

namespace Cloud.Replica.Batches;

/// <summary>Bounds the bytes that each producer has this node store beyond what blocks use. Not thread-safe.</summary>
/// <remarks>
/// A leaky bucket. A block's bytes repay every producer, so it does not matter whose copy of a transaction ran. Time
/// repays one budget in a lifetime, so waste slows a producer and never stops it. A batch's round and expiry have no
/// part in this, because its producer chooses them.
/// </remarks>
internal sealed class ProducerDebts(BatchRules rules)
{
    // In bytes, and above zero.
    private readonly Dictionary<Address, double> _debts = [];

    // The batch that each of those producers was last charged for. It offers that one again until it has a quorum.
    private readonly Dictionary<Address, Hash256> _newest = [];
    private DateTimeOffset _repaidAt;

    /// <summary>A whole budget can be bundled again after a proposer has ordered it and executed nothing.</summary>
    private long Limit => 2L * rules.ProducerBudget;

    /// <summary>Adds a new batch to its producer's debt; null if that has room for it.</summary>
    internal BatchRefusal? Charge(BatchHeader batch, DateTimeOffset now)
    {
        Repay(rules.ProducerBudget * Math.Max(0, (now - _repaidAt) / rules.Lifetime));
        _repaidAt = now;
        if (_newest.GetValueOrDefault(batch.Producer) == batch.Hash)
        {
            return null;
        }

        double debt = _debts.GetValueOrDefault(batch.Producer);
        if (debt + batch.Length > Limit)
        {
            return new BatchRefusal(
                BatchFault.ProducerBudgetExceeded, $"{(long)debt} of {Limit} bytes were stored and got into no block");
        }

        (_debts[batch.Producer], _newest[batch.Producer]) = (debt + batch.Length, batch.Hash);
        return null;
    }

    /// <summary>Lowers every producer's debt.</summary>
    internal void Repay(double bytes)
    {
        foreach (Address producer in _debts.Keys.ToArray())
        {
            if ((_debts[producer] -= bytes) <= 0)
            {
                _debts.Remove(producer);
                _newest.Remove(producer);
            }
        }
    }
}
