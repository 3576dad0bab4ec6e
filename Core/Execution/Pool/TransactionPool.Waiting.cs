using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Execution.Pool;

/// <content>Transactions that the next block cannot take.</content>
public sealed partial class TransactionPool
{
    /// <summary>Says why a transaction waits.</summary>
    /// <param name="hash">The transaction.</param>
    /// <returns>Null where the next block can take it, or where it does not wait here.</returns>
    public PoolWait? FindWait(in Hash256 hash)
    {
        lock (_gate)
        {
            if (!_byHash.TryGetValue(hash, out PoolEntry? entry) || entry.Flashblock is not null)
            {
                return null;
            }

            SenderChain chain = _chains[entry.Sender];
            if (!entry.IsPending)
            {
                return chain.Entries[chain.PendingCount].Nonce == chain.NextNonce
                    ? new PoolWait.Unfunded(chain.NextNonce, chain.Balance)
                    : new PoolWait.NonceGap(chain.NextNonce);
            }

            UInt256 baseFee = _head.BaseFeePerGas;
            return chain.Entries.Find(one => one.Nonce <= entry.Nonce && one.Transaction.MaxFeePerGas < baseFee)
                is { } cheap
                ? new PoolWait.BelowBaseFee(cheap.Nonce, cheap.Transaction.MaxFeePerGas, baseFee)
                : null;
        }
    }

    /// <summary>Whether some sender's next transaction has a fee cap in a range.</summary>
    /// <param name="least">In wei, included.</param>
    /// <param name="below">In wei, excluded.</param>
    /// <returns>False also where it lacks a nonce or funds.</returns>
    public bool HasNextWithFeeCap(in UInt256 least, in UInt256 below)
    {
        lock (_gate)
        {
            foreach (SenderChain chain in _chains.Values)
            {
                if (chain.PendingCount > 0 && chain.Entries[0].Transaction.MaxFeePerGas is var cap
                    && cap >= least && cap < below)
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>Whether a transaction waits only for the builder, as all of its sender's before it do.</summary>
    internal bool IsAboutToPay(Transaction transaction)
    {
        lock (_gate)
        {
            return _byHash.TryGetValue(transaction.Hash, out PoolEntry? entry)
                && entry.Status is PoolStatus.Pending
                && _chains[entry.Sender].Entries.TakeWhile(one => one.Nonce <= entry.Nonce)
                    .All(one => one.Conditions is null && one.Transaction.MaxFeePerGas >= _head.BaseFeePerGas);
        }
    }
}
