using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Execution.Ordering;
using Cloud.Execution.Pool;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.Replica.Batches;

/// <summary>The lists that the committee has accepted, and the order of transactions that each slot gets.</summary>
/// <remarks>Lists and bodies come in any order. A slot's order grows as far as both are here. Thread-safe.</remarks>
public sealed class AcceptedLists
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<ulong, SlotLists> _slots = [];
    private readonly BatchStore _store;
    private readonly Func<FixedOrder> _newOrder;
    private volatile BatchCertificate? _newest;

    internal AcceptedLists(BatchStore store, ulong chainId, SenderCache senders) =>
        (_store, _newOrder) = (store, () => new FixedOrder(chainId, senders));

    /// <summary>The certificate of the newest list; null for none.</summary>
    public BatchCertificate? Newest => _newest;

    /// <summary>The slots that have a chunk without a lock here. Their accepted lists count at any age.</summary>
    internal ImmutableArray<ulong> Unlocked { get; set; } = [];

    /// <summary>The slots with batches that the chain has not passed.</summary>
    internal ulong[] OpenSlots
    {
        get
        {
            lock (_gate)
            {
                return [.. _slots.Where(static slot => slot.Value.Open.Count > 0).Select(static slot => slot.Key)];
            }
        }
    }

    /// <summary>The certificate of a slot's newest list; null for none.</summary>
    public BatchCertificate? NewestOf(ulong slot)
    {
        lock (_gate)
        {
            return _slots.GetValueOrDefault(slot) is { Lists.Count: > 0 } known
                ? known.Lists.Values[^1].Certificate
                : null;
        }
    }

    /// <summary>What the slot's builder has room for; null until it has executed all that is accepted.</summary>
    public ChunkLimits? RoomOf(ulong slot)
    {
        lock (_gate)
        {
            return _slots.GetValueOrDefault(slot) is { } known && known.NextList == known.Lists.Count
                ? known.Order.Room
                : null;
        }
    }

    /// <summary>
    /// A chunk with its transactions from the order; null if one is not there, as a deposit never is.
    /// </summary>
    public ChunkProposal? Complete(ChunkProposal chunk)
    {
        lock (_gate)
        {
            ImmutableArray<Bytes>? bodies = chunk.Header.Transactions.IsEmpty
                ? []
                : _slots.GetValueOrDefault(chunk.Header.Slot)?.Order.FindBodies(chunk.Header.Transactions);
            return bodies is null ? null : new ChunkProposal(chunk.Context, chunk.Header, chunk.Signature, bodies);
        }
    }

    /// <summary>The lists and batches that accepted lists name, and that are not here.</summary>
    public IReadOnlyList<BatchCertificate> FindMissing()
    {
        lock (_gate)
        {
            return
            [
                .. from slot in _slots.Values
                from list in slot.Lists.Values.Skip(slot.NextList).Select(static accepted => accepted.List)
                from named in list.Terms.Height == 0 ? list.Certificates : list.Certificates.Add(list.Parent!)
                where _store.Find(named.Header.Hash).Certificate is null
                select named,
            ];
        }
    }

    /// <summary>Whether a certified batch or list is too old to be sent or taken.</summary>
    internal bool HasExpired(BatchHeader header, DateTimeOffset now) =>
        header.Expiry < (ulong)JudgedAt(header, now).ToUnixTimeMilliseconds();

    /// <summary>The time at which to check a certificate. For an unlocked slot's list it stops at the expiry.</summary>
    internal DateTimeOffset JudgedAt(BatchHeader header, DateTimeOffset now) =>
        header.Listing is not null && Unlocked.Contains(header.Round.Slot)
        && header.Expiry < (ulong)now.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds((long)header.Expiry)
            : now;

    internal FixedOrder OrderOf(ulong slot)
    {
        lock (_gate)
        {
            return Of(slot).Order;
        }
    }

    internal void Accept(BatchCertificate certificate, BatchList list)
    {
        lock (_gate)
        {
            Of(list.Header.Round.Slot).Lists.TryAdd(list.Terms.Height, (certificate, list));
            if (_newest is null || list.Header.Round.IsAfter(_newest.Header.Round))
            {
                _newest = certificate;
            }
        }
    }

    /// <summary>Appends to each slot's order the batches whose turn it is, and gives them with their lists.</summary>
    internal List<(BatchCertificate Accepted, BatchList List, int Index, Batch Batch)> Extend()
    {
        List<(BatchCertificate, BatchList, int, Batch)> appended = [];
        lock (_gate)
        {
            foreach (SlotLists slot in _slots.Values)
            {
                while (slot.Lists.GetValueOrDefault((uint)slot.NextList) is { List: not null } next)
                {
                    if (slot.NextBatch == next.List.Hashes.Length)
                    {
                        (slot.NextList, slot.NextBatch) = (slot.NextList + 1, 0);
                    }
                    else if (_store.Find(next.List.Hashes[slot.NextBatch]) is ({ } batch, not null))
                    {
                        slot.Order.Append(batch);
                        slot.Open.Enqueue((batch, slot.Order.Count));
                        appended.Add((next.Certificate, next.List, slot.NextBatch++, batch));
                    }
                    else
                    {
                        break;
                    }
                }
            }
        }

        return appended;
    }

    /// <summary>The open batches of a slot that end at a place in its order, or before.</summary>
    internal Batch[] FindPassed(ulong slot, int place)
    {
        lock (_gate)
        {
            return [.. Of(slot).Open.TakeWhile(open => open.End <= place).Select(static open => open.Batch)];
        }
    }

    /// <summary>Closes a slot's oldest open batch, if it is this one.</summary>
    internal void Pass(ulong slot, in Hash256 batch)
    {
        lock (_gate)
        {
            if (_slots.GetValueOrDefault(slot)?.Open is { Count: > 0 } open && open.Peek().Batch.Header.Hash == batch)
            {
                open.Dequeue();
            }
        }
    }

    /// <summary>Whether a later batch of the same producer was listed in the place of this one.</summary>
    internal bool HasSkipped(BatchHeader batch)
    {
        lock (_gate)
        {
            IEnumerable<BatchList> all =
                _slots.Values.SelectMany(static slot => slot.Lists.Values).Select(static accepted => accepted.List);
            return _newest?.Header.Listing!.HasPassed(batch) == true
                && !all.Any(list => list.Hashes.Contains(batch.Hash))
                && all.Any(list => list.Skips(batch));
        }
    }

    /// <summary>Forgets the slots that can no longer be attested and whose batches are passed.</summary>
    internal void Forget(Predicate<ulong> isOver)
    {
        lock (_gate)
        {
            foreach (ulong slot in _slots.Keys.Where(slot => isOver(slot) && _slots[slot].Open.Count == 0).ToArray())
            {
                _slots.Remove(slot);
            }
        }
    }

    private SlotLists Of(ulong slot) =>
        _slots.TryGetValue(slot, out SlotLists? known) ? known : _slots[slot] = new SlotLists(_newOrder());

    private sealed class SlotLists(FixedOrder order)
    {
        internal FixedOrder Order => order;

        /// <summary>By height.</summary>
        internal SortedList<uint, (BatchCertificate Certificate, BatchList List)> Lists { get; } = [];

        /// <summary>The batches in the order that the chain has not passed, with the place after each.</summary>
        internal Queue<(Batch Batch, int End)> Open { get; } = [];

        internal int NextList { get; set; }

        internal int NextBatch { get; set; }
    }
}
