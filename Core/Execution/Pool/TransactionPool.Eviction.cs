using Cloud.Duties.Memory;
using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Pool;

/// <content>Bounds of the whole pool: who goes when it is full.</content>
public sealed partial class TransactionPool
{
    private static readonly Comparer<SenderChain> WorstFirst = Comparer<SenderChain>.Create(
        static (left, right) => left.TailRank.GetValueOrDefault().CompareTo(right.TailRank.GetValueOrDefault()));

    /// <summary>Chains by the rank of their last transaction. Null while nothing has to be evicted: most of the time it need not be kept up.</summary>
    private SortedSet<SenderChain>? _worst;

    // From then on a newcomer that pays no more than those is refused before its signature is looked at, which is most of the work.
    private const int RefusalsOfFull = 64;

    private RefusedTip? _refused;

    /// <summary>What the waiting transactions count against; null for the options' bound alone.</summary>
    internal MemoryShare? Memory { get; init; }

    /// <summary>Takes the worst transactions, each the last of its sender, until the bounds hold.</summary>
    /// <param name="entry">The newcomer, linked already; null where there is none.</param>
    /// <param name="victims">Receives what was taken out of the chains.</param>
    /// <returns>Why the newcomer cannot stay, or null.</returns>
    private PoolRefusal? MakeRoom(PoolEntry? entry, List<PoolEntry> victims)
    {
        int most = _options.MaxTransactions;
        if (entry is null)
        {
            most += _options.MaxReturning;
        }
        else if (_waiting > most + 1)
        {
            // What a lost slot gave back goes first, and none of it goes for what is new.
            return RefuseFull(entry);
        }

        long maxBytes = Math.Clamp(Memory?.Limit ?? long.MaxValue, _options.MaxTransactionBytes, _options.MaxBytes);
        while (_waiting > most || _bytes > maxBytes || _queued > _options.MaxQueued)
        {
            SenderChain? worst = (_worst ??= RankAll()).Min;

            // Conditions lower a chain's rank, and they may be a stranger's. So they go before any transaction does.
            if (worst?.Entries.Find(one => one != entry && StaysAsPlain(one)) is { } wrapped)
            {
                TurnPlain(wrapped, DropReason.Evicted.Instance);
                continue;
            }

            PoolEntry? tail = worst?.Entries[^1];
            if (tail is null || ReferenceEquals(tail, entry))
            {
                return RefuseFull(entry);
            }

            Unlink(worst!, tail);
            victims.Add(tail);
        }

        Memory?.Resize(_bytes);
        return null;
    }

    private PoolRefusal RefuseFull(PoolEntry? entry)
    {
        // One that has conditions, or waits behind such a one, is not refused for its tip.
        if (entry is not { IsPending: true }
            || _chains[entry.Sender].Entries.Exists(one => one.Conditions is not null && one.Nonce <= entry.Nonce))
        {
            return new PoolRefusal.Full();
        }

        // A newcomer below the base fee says nothing about the room for those that pay it.
        if (EffectiveTip.TryGet(entry.Transaction, _head.BaseFeePerGas, out UInt256 tip))
        {
            _refused = new RefusedTip(UInt256.Min(_refused?.Tip ?? tip, tip), (_refused?.Count ?? 0) + 1);
        }

        return new PoolRefusal.Underpriced(_options.MaxTransactions);
    }

    /// <summary>Whether so many were refused since there was room last that a transaction that pays no more need not be looked at.</summary>
    private bool IsHopeless(Transaction transaction, PoolHead head) =>
        Volatile.Read(ref _refused) is { Count: >= RefusalsOfFull } refused && (!EffectiveTip.TryGet(transaction, head.BaseFeePerGas, out UInt256 tip) || tip <= refused.Tip);

    private SortedSet<SenderChain> RankAll()
    {
        UInt256 baseFee = _head.BaseFeePerGas;
        List<SenderChain> ranked = new(_chains.Count);
        foreach (SenderChain chain in _chains.Values)
        {
            chain.TailRank = chain.Entries.Count > 0 ? EvictionRank.OfTail(chain, in baseFee) : null;
            if (chain.TailRank is not null)
            {
                ranked.Add(chain);
            }
        }

        return new SortedSet<SenderChain>(ranked, WorstFirst);
    }

    private void Unrank(SenderChain chain)
    {
        if (_worst is not null && chain.TailRank is not null)
        {
            _worst.Remove(chain);
            chain.TailRank = null;
        }
    }

    private void Rank(SenderChain chain)
    {
        if (_worst is not null && chain.Entries.Count > 0)
        {
            chain.TailRank = EvictionRank.OfTail(chain, _head.BaseFeePerGas);
            _worst.Add(chain);
        }
    }

    /// <summary>After a new base fee every rank may be another one.</summary>
    private void ForgetRanks() => _worst = null;

    /// <summary>What was refused since there was room last.</summary>
    /// <param name="Tip">The lowest tip of it.</param>
    /// <param name="Count">How many.</param>
    private sealed record RefusedTip(UInt256 Tip, int Count);
}
