using System.Runtime.InteropServices;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Views;

/// <summary>How transactions came to their status. One writer, many readers.</summary>
internal sealed class TransactionHistories(int maxDropped)
{
    // Not a concurrent dictionary, which would make a new node for each step.
    private readonly Lock _gate = new();
    private readonly Dictionary<Hash256, StatusHistory> _histories = [];
    private readonly Queue<Hash256> _dropped = [];
    private StatusHistory _newest;

    /// <summary>Gets each change, on the writer's thread; null for nobody.</summary>
    internal Action<StatusChange>? Added { get; set; }

    internal StatusHistory Add(StatusChange change)
    {
        Added?.Invoke(change);
        lock (_gate)
        {
            ref StatusHistory history = ref CollectionsMarshal.GetValueRefOrAddDefault(_histories, change.Transaction, out _);
            _newest = history = history.Append(new StatusEntry(change.Status, change.At, change.Broken), in _newest);
        }

        if (change.Status is TransactionStatus.Dropped)
        {
            _dropped.Enqueue(change.Transaction);
            while (_dropped.Count > maxDropped)
            {
                Hash256 oldest = _dropped.Dequeue();
                if (Find(in oldest).Last is { Status: TransactionStatus.Dropped })
                {
                    Remove(in oldest);
                }
            }
        }

        return _newest;
    }

    internal StatusHistory Find(in Hash256 transaction)
    {
        lock (_gate)
        {
            return _histories.GetValueOrDefault(transaction);
        }
    }

    /// <summary>The reason of each dropped transaction. One with a broken promise has an incident instead.</summary>
    internal Dictionary<Hash256, string> ListDropped()
    {
        Dictionary<Hash256, string> reasons = [];
        lock (_gate)
        {
            foreach ((Hash256 transaction, StatusHistory history) in _histories)
            {
                if (history.Last is { Status: TransactionStatus.Dropped dropped, Broken: null })
                {
                    reasons[transaction] = dropped.Reason;
                }
            }
        }

        return reasons;
    }

    internal void Remove(in Hash256 transaction)
    {
        lock (_gate)
        {
            _histories.Remove(transaction);
        }
    }
}
