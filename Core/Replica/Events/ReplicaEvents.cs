using Cloud.Duties.Memory;
using Cloud.Replica.Blocks;

namespace Cloud.Replica.Events;

/// <summary>The newest events of a node, and who follows them. Safe for use by several threads.</summary>
public sealed class ReplicaEvents
{
    /// <summary>Capacity for a reader in the process that must miss nothing: one turn tells the status of every transaction of a slot, or of an epoch. Room is taken as it is needed.</summary>
    public const int WholeTurns = 1 << 20;

    private const int FirstLength = 256;

    // An event's own objects, in bytes.
    private const int LeastBytes = 160;

    private readonly Lock _gate = new();
    private readonly int _capacity;
    private readonly List<EventSubscription> _subscriptions = [];
    private readonly int _maxSubscriptions;
    private readonly bool _isInline;
    private readonly MemoryShare _memory;

    // Grows up to the capacity, and goes around only then: until it is full, an event's place is its number.
    private ReplicaEvent[] _ring;
    private long _first;
    private long _count;
    private long _bytes;
    private long _floor;
    private long _newest;
    private bool _isClosed;

    internal ReplicaEvents(int capacity, int maxSubscriptions, bool isInline, MemoryShare memory)
    {
        _memory = memory;
        _capacity = capacity;
        _ring = new ReplicaEvent[Math.Min(capacity, FirstLength)];
        _maxSubscriptions = maxSubscriptions;
        _isInline = isInline;
    }

    /// <summary>Sequence of the newest event; that of the one before the first where there is none.</summary>
    public long Newest
    {
        get
        {
            // Not in the midst of a turn's events.
            lock (_gate)
            {
                return _newest;
            }
        }
    }

    /// <summary>Sequence of the newest event whose effect readers may see. It is published in a moment.</summary>
    internal long Announced
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Follows the events.</summary>
    /// <param name="after">Sequence of the last event that the caller knows; null for only those to come.</param>
    /// <param name="capacity">How many may wait for the reader, from 1; then it is too slow. Those that are kept and asked for come on top.</param>
    /// <returns>The subscription, or why there is none.</returns>
    public Subscribing Subscribe(long? after = null, int capacity = 4096) => Subscribe(after, capacity, static _ => true);

    /// <summary>Follows some of the events. Nine in ten tell a status: who has no use for those is spared most of the work.</summary>
    /// <param name="after">Sequence of the last event that the caller knows; null for only those to come.</param>
    /// <param name="capacity">How many may wait for the reader, from 1.</param>
    /// <param name="isWanted">Chooses the events. The node waits for it: it must be quick, and throw nothing.</param>
    /// <returns>The subscription, or why there is none.</returns>
    public Subscribing Subscribe(long? after, int capacity, Func<ReplicaEvent, bool> isWanted)
    {
        ArgumentNullException.ThrowIfNull(isWanted);
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        lock (_gate)
        {
            if (_isClosed)
            {
                return new Subscribing.Closed();
            }

            if (_subscriptions.Count >= _maxSubscriptions)
            {
                return new Subscribing.TooMany(_maxSubscriptions);
            }

            if (after < _floor)
            {
                return new Subscribing.TooOld(_floor);
            }

            long first = after is { } known ? FirstAfter(known) : _count;
            EventSubscription subscription = new(this, capacity + (int)(_count - first), _isInline, isWanted);
            for (long i = first; i < _count; i++)
            {
                subscription.Offer(_ring[i % _ring.Length]);
            }

            _subscriptions.Add(subscription);
            return new Subscribing.Subscribed(subscription);
        }
    }

    internal void Publish(List<ReplicaEvent> events)
    {
        lock (_gate)
        {
            long maxBytes = _memory.Limit;
            foreach (ReplicaEvent replicaEvent in events)
            {
                if (_count == _ring.Length && _ring.Length < _capacity)
                {
                    Array.Resize(ref _ring, (int)Math.Min(_capacity, 2L * _ring.Length));
                }

                while (_count - _first == _ring.Length || _bytes > maxBytes)
                {
                    ref ReplicaEvent oldest = ref _ring[_first++ % _ring.Length];
                    (_floor, _bytes) = (oldest.Sequence, _bytes - oldest.Bytes);
                    oldest = null!;
                }

                _ring[_count++ % _ring.Length] = replicaEvent;
                replicaEvent.Bytes = LeastBytes + BytesOf(replicaEvent);
                _bytes += replicaEvent.Bytes;
                _newest = replicaEvent.Sequence;
                for (int i = _subscriptions.Count - 1; i >= 0; i--)
                {
                    if (!_subscriptions[i].Offer(replicaEvent))
                    {
                        _subscriptions.RemoveAt(i);
                    }
                }
            }

            _memory.Resize(_bytes);
        }
    }

    /// <summary>Nothing at or below a sequence can be asked for: what came before the journal's beginning.</summary>
    internal void StartAfter(long sequence)
    {
        lock (_gate)
        {
            _floor = sequence;
            _newest = Math.Max(_newest, sequence);
        }
    }

    internal void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            foreach (EventSubscription subscription in _subscriptions)
            {
                subscription.Finish(EventEnd.Closed);
            }

            _subscriptions.Clear();
        }
    }

    internal void Remove(EventSubscription subscription)
    {
        lock (_gate)
        {
            _subscriptions.Remove(subscription);
        }
    }

    /// <summary>What an event keeps alive. Events that share a block each count it, since any may be the last.</summary>
    private static long BytesOf(ReplicaEvent kept) => kept switch
    {
        ReplicaEvent.TransactionAccepted accepted => accepted.Transaction.Raw.Length,
        ReplicaEvent.FlashblockShown shown => BytesOf(shown.Pending, shown.Pending.FirstNew, ^1),
        ReplicaEvent.FlashblocksWithdrawn { Block: { } withdrawn } => BytesOf(withdrawn, 0, 0),
        ReplicaEvent.ChunkExecuted executed => BytesOf(executed.Block),
        ReplicaEvent.TipMoved moved => moved.Added.Sum(BytesOf) + moved.Removed.Sum(BytesOf),
        _ => 0,
    };

    private static long BytesOf(ExecutedBlock block) => block.Bytes.Kept + block.Bytes.LongLogs;

    private static long BytesOf(PendingBlock pending, int first, Index firstChanges)
    {
        (long kept, long logs) = HeldBytes.Of(
            pending.Transactions.AsSpan(first..),
            pending.Receipts.AsSpan(first..),
            pending.Changes.AsSpan(firstChanges..));
        return kept + logs;
    }

    private long FirstAfter(long sequence)
    {
        long low = _first;
        long high = _count;
        while (low < high)
        {
            long middle = low + ((high - low) / 2);
            if (_ring[middle % _ring.Length].Sequence <= sequence)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}
