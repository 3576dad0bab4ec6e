using System.Collections.Immutable;
using Cloud.Duties.Memory;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Status;

/// <summary>How transactions climbed, and who sent them; as many as are remembered. Not safe for several threads.</summary>
/// <param name="options">How many.</param>
/// <param name="memory">A transaction can have 128 KiB and never pay, so their number alone is no bound.</param>
internal sealed class TransactionStore(StatusOptions options, MemoryShare memory)
{
    private readonly Dictionary<Hash256, StatusHistory> _histories = [];
    private readonly Queue<Hash256> _historyOrder = [];
    private readonly Dictionary<Address, Queue<Hash256>> _bySender = [];
    private readonly Dictionary<Hash256, (Address Sender, Transaction Transaction)> _accepted = [];
    private readonly Queue<ChunkRecord> _placed = [];
    private long _bytes;
    private bool _hasForgotten;

    /// <summary>The steps of a transaction; none where it is not remembered.</summary>
    public StatusHistory HistoryOf(in Hash256 transaction) => _histories.GetValueOrDefault(transaction);

    /// <summary>A transaction that was accepted here; null where it is not remembered.</summary>
    public Transaction? Find(in Hash256 transaction) => _accepted.TryGetValue(transaction, out (Address Sender, Transaction Transaction) accepted) ? accepted.Transaction : null;

    /// <summary>Transactions from an account, newest first.</summary>
    public IEnumerable<Hash256> SentBy(in Address sender) => _bySender.TryGetValue(sender, out Queue<Hash256>? theirs) ? theirs.Reverse() : [];

    /// <summary>Keeps the steps of a transaction.</summary>
    public void Remember(in Hash256 transaction, StatusHistory history)
    {
        int known = _histories.Count;
        _histories[transaction] = history;
        if (_histories.Count > known)
        {
            _historyOrder.Enqueue(transaction);
            ForgetOldest();
        }
    }

    private void ForgetOldest()
    {
        long maxBytes = memory.Limit;
        while (_historyOrder.Count > options.MaxTransactions || (_bytes > maxBytes && _historyOrder.Count > 0))
        {
            Hash256 oldest = _historyOrder.Dequeue();
            _histories.Remove(oldest);
            _hasForgotten = true;
            if (_accepted.Remove(oldest, out (Address Sender, Transaction Transaction) sent)
                && _bySender.TryGetValue(sent.Sender, out Queue<Hash256>? theirs))
            {
                _bytes -= sent.Transaction.Raw.Length;
                theirs.Dequeue();
                if (theirs.Count == 0)
                {
                    _bySender.Remove(sent.Sender);
                }
            }
        }

        memory.Resize(_bytes);
    }

    /// <summary>Notes the transactions of a sealed chunk in its record, so that its block need not be read again when they are proven and final.</summary>
    public void Place(ChunkRecord chunk, ImmutableArray<Hash256> transactions)
    {
        // After a restart chunks are known before their steps.
        while (_placed.TryPeek(out ChunkRecord? oldest) && (oldest.Slot + (ulong)options.MaxSlots < chunk.Slot
            || (_hasForgotten && !oldest.Remembered.Any(_histories.ContainsKey))))
        {
            _placed.Dequeue().Remembered = [];
        }

        chunk.Remembered = transactions;
        _placed.Enqueue(chunk);
    }

    /// <summary>Notes a transaction that was accepted here.</summary>
    public void Accept(Transaction transaction, in Address sender)
    {
        Hash256 hash = transaction.Hash;
        if (_accepted.TryAdd(hash, (sender, transaction)))
        {
            if (!_bySender.TryGetValue(sender, out Queue<Hash256>? theirs))
            {
                _bySender.Add(sender, theirs = []);
            }

            theirs.Enqueue(hash);
            _bytes += transaction.Raw.Length;
            Remember(hash, HistoryOf(hash));
        }
    }
}
