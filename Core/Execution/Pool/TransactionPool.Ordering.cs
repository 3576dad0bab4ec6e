using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;

namespace Cloud.Execution.Pool;

/// <content>A pool whose transactions are built only when they have a rank.</content>
public sealed partial class TransactionPool
{
    /// <summary>What builders get, and in which order; null for everything, by its tip.</summary>
    public ISelectionOrder? Order { get; init; }

    /// <summary>Transactions that could run now and have no rank: the best tips first, each sender's by nonce.</summary>
    /// <param name="waitOf">How long a sender's first one must have waited. Called under the pool's lock.</param>
    /// <param name="maxCount">Most transactions.</param>
    /// <param name="maxBytes">Most bytes of them.</param>
    public IReadOnlyList<(Transaction Transaction, Hash256? Anchor)> Unranked(Func<Address, TimeSpan> waitOf, int maxCount, int maxBytes) =>
        Unranked(waitOf, maxCount, maxBytes, ulong.MaxValue);

    /// <summary>The same, without transactions above a gas limit and those behind them.</summary>
    public IReadOnlyList<(Transaction Transaction, Hash256? Anchor)> Unranked(
        Func<Address, TimeSpan> waitOf, int maxCount, int maxBytes, ulong maxGasEach) =>
        Unranked(waitOf, maxCount, maxBytes, maxGasEach, (_, hash) => Order?.TryRank(hash, out long _) == true);

    /// <summary>Notes that a certified batch holds transactions.</summary>
    internal void MarkBundled(ReadOnlySpan<Hash256> transactions)
    {
        lock (_gate)
        {
            foreach (ref readonly Hash256 hash in transactions)
            {
                _byHash.GetValueOrDefault(hash)?.WasBundled = true;
            }
        }
    }

    /// <summary>Unranked transactions, where the caller says which have a rank, under the pool's lock.</summary>
    /// <remarks>
    /// With <c>isByAge</c> the oldest come first, whatever their tips. Calls that a batch has held before are taken
    /// until their gas limits reach <c>repeatGas</c>.
    /// </remarks>
    internal IReadOnlyList<(Transaction Transaction, Hash256? Anchor)> Unranked(
        Func<Address, TimeSpan> waitOf, int maxCount, int maxBytes, ulong maxGasEach,
        Func<Address, Hash256, bool> isRanked, bool isByAge = false, ulong repeatGas = ulong.MaxValue)
    {
        List<(Transaction, Hash256?)> taken = [];
        PriorityQueue<(SenderChain Chain, int Index), PoolSelection.Key> best = new();
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            foreach (SenderChain chain in _chains.Values)
            {
                if (chain.PendingCount > 0)
                {
                    Offer(chain, 0, waitOf(chain.Sender));
                }
            }

            while (taken.Count < maxCount && best.TryDequeue(out (SenderChain Chain, int Index) next, out _))
            {
                PoolEntry entry = next.Chain.Entries[next.Index];
                ulong gas = entry.Transaction.GasLimit;
                bool isRepeat = entry.WasBundled && gas > IntrinsicGas.Base;
                if (entry.Size <= maxBytes && gas <= maxGasEach && (!isRepeat || repeatGas > 0))
                {
                    repeatGas -= isRepeat ? Math.Min(gas, repeatGas) : 0;
                    maxBytes -= entry.Size;
                    taken.Add((entry.Transaction, entry.Anchor));
                    Offer(next.Chain, next.Index + 1, TimeSpan.Zero);
                }
            }

            void Offer(SenderChain chain, int from, TimeSpan wait)
            {
                for (int i = from; i < chain.PendingCount && _time.GetElapsedTime(chain.Entries[i].AddedAt, now) >= wait; i++)
                {
                    PoolEntry entry = chain.Entries[i];
                    if (!isRanked(chain.Sender, entry.Transaction.Hash))
                    {
                        if (EffectiveTip.TryGet(entry.Transaction, _head.BaseFeePerGas, out UInt256 tip))
                        {
                            best.Enqueue((chain, i), new PoolSelection.Key(isByAge ? default : tip, entry.Sequence));
                        }

                        return;
                    }
                }
            }
        }

        return taken;
    }
}
