using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Pool;
using Cloud.Protocol.Batches;

namespace Cloud.Execution.Ordering;

/// <summary>The transactions of a slot, in the order that the committee has accepted. Thread-safe.</summary>
/// <remarks>
/// One rule turns it into blocks: a transaction falls out if it cannot be executed right before the next one that is
/// included. That covers duplicates, whose nonce is used. A transaction with an anchor may also fall out, because
/// validators cannot check an anchor. So may all but transfers in a block that is full of slow gas. Where a chunk ends
/// is the proposer's choice.
/// </remarks>
/// <param name="chainId">The rollup's chain.</param>
/// <param name="senders">Known senders.</param>
public sealed class FixedOrder(ulong chainId, SenderCache senders)
{
    /// <summary>A transaction with a higher gas limit may fall out. Before Osaka it could run for many slots.</summary>
    internal const ulong MaxDueGas = 30_000_000;

    private readonly TransactionRules _rules = new() { ChainId = chainId };
    private readonly Lock _gate = new();
    private readonly List<Item> _items = [];
    private readonly HashSet<Hash256> _anchored = [];
    private TaskCompletionSource _grown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ChunkLimits? _room;

    /// <summary>How many transactions it has so far.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _items.Count;
            }
        }
    }

    /// <summary>What the builder had left when it reached the end; null while it has not.</summary>
    public ChunkLimits? Room
    {
        get
        {
            lock (_gate)
            {
                return _room;
            }
        }
    }

    /// <summary>Adds the next batch.</summary>
    public void Append(Batch batch)
    {
        lock (_gate)
        {
            for (int i = 0; i < batch.Hashes.Length; i++)
            {
                if (batch.AnchorAt(i) is not null)
                {
                    _anchored.Add(batch.Hashes[i]);
                }

                _items.Add(new Item(batch.Hashes[i], batch.Transactions[i], _anchored.Contains(batch.Hashes[i])));
            }

            _room = null;
            _grown.TrySetResult();
            _grown = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>The place after the last of some included transactions; null if they are not in this order.</summary>
    /// <remarks>
    /// The first match is the right one. The state does not change between two included transactions, so a duplicate
    /// cannot run where its first copy could not.
    /// </remarks>
    public int? PlaceAfter(IEnumerable<Hash256> included, int from = 0)
    {
        lock (_gate)
        {
            foreach (Hash256 hash in included)
            {
                while (from < _items.Count && _items[from].Hash != hash)
                {
                    from++;
                }

                if (from++ == _items.Count)
                {
                    return null;
                }
            }

            return from;
        }
    }

    /// <summary>The encodings of a block's transactions; null unless this order has them all.</summary>
    public ImmutableArray<Bytes>? FindBodies(ImmutableArray<Hash256> included)
    {
        ImmutableArray<Bytes>.Builder bodies = ImmutableArray.CreateBuilder<Bytes>(included.Length);
        lock (_gate)
        {
            foreach (Item item in _items.TakeWhile(_ => bodies.Count < included.Length))
            {
                if (item.Hash == included[bodies.Count])
                {
                    bodies.Add(item.Raw);
                }
            }
        }

        return bodies.Count == included.Length ? bodies.MoveToImmutable() : null;
    }

    /// <summary>Gives a chunk what follows the transactions that its slot has already.</summary>
    public IChunkOrdering After(IReadOnlyList<Hash256> included) => new Rest(this, included);

    internal Item? At(int place)
    {
        lock (_gate)
        {
            return place < _items.Count ? _items[place] : null;
        }
    }

    internal Task WhenLongerThan(int count)
    {
        lock (_gate)
        {
            return _items.Count > count ? Task.CompletedTask : _grown.Task;
        }
    }

    internal void Drained(int place, ChunkLimits room)
    {
        lock (_gate)
        {
            _room = place == _items.Count ? room : null;
        }
    }

    /// <summary>False for what is no signed transaction of this chain.</summary>
    internal bool TryOpen(Item item, [NotNullWhen(true)] out Transaction? transaction, out Address sender)
    {
        sender = default;
        transaction = (Transaction.Decode(item.Raw.Span, _rules) as TransactionDecoding.Decoded)?.Transaction;
        return transaction is not null && senders.TryGetSender(transaction, out sender);
    }

    /// <param name="Hash">The transaction's hash.</param>
    /// <param name="Raw">Its encoding.</param>
    /// <param name="IsAnchored">Whether this copy or an earlier one has an anchor.</param>
    internal readonly record struct Item(Hash256 Hash, Bytes Raw, bool IsAnchored);

    private sealed class Rest(FixedOrder order, IReadOnlyList<Hash256> included) : IChunkOrdering
    {
        public ITransactionSource Open(ChunkPlan plan, TransactionPool pool) =>
            new FixedOrderSource(order, included, pool, plan.MaxTransactionGas);
    }
}
