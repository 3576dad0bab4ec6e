using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;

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

    /// <summary>Whether a transaction lacks a sender, or one whose nonce is unused lacks the funds.</summary>
    /// <remarks>Other waiting transactions do not count, since a sender can give each node other ones.</remarks>
    internal bool IsUnfunded(Transaction transaction)
    {
        if (!_senderCache.TryGetSender(transaction, out Address sender))
        {
            return true;
        }

        IStateReader view;
        lock (_gate)
        {
            view = _view;
        }

        Account account = view.TryGetAccount(in sender, out Account found) ? found : default;

        // A fee cap of zero must not let an empty account pass.
        UInt256 cost = UInt256.Max(CostOf(transaction), UInt256.Min(Head.BaseFeePerGas, 1));
        return account.Nonce <= transaction.Nonce && account.Balance < cost;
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
