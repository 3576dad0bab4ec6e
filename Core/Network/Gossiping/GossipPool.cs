using System.Buffers.Binary;
using Cloud.Duties.Memory;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Network.Gossiping;

/// <summary>The valid messages of recent slots. None is relayed twice, and a peer gets those it lacks.</summary>
/// <remarks>Thread-safe. Positions and their capacities bound its size, whatever members sign.</remarks>
/// <param name="neededFrom">The first slot whose messages of the agreement anybody still needs.</param>
/// <param name="time">The clock.</param>
internal sealed class GossipPool(Func<ulong> neededFrom, TimeProvider time)
{
    // A message's objects, and its places in the tables.
    private const int EntryBytes = 768;

    private readonly Lock _gate = new();
    private readonly Dictionary<GossipKey, List<Entry>> _positions = [];
    private readonly HashSet<Hash256> _encodings = [];
    private readonly SortedDictionary<ulong, List<Entry>> _slots = [];
    private readonly PriorityQueue<Entry, DateTimeOffset> _expiries = new();

    // Each producer's newest batch and list. An honest one waits for no other, so no other is repeated.
    private readonly Dictionary<(Address Producer, uint Kind), GossipKey> _newestOffers = [];

    // The last slot of each member's skips, and of both kinds of stand-ins. Those that end far below count nowhere.
    private readonly Dictionary<(Address Signer, uint Kind), ulong> _newestSkips = [];

    private long _bytes;

    /// <summary>Counts the messages; null for nowhere. The committee needs each one, so links get less.</summary>
    internal MemoryShare? Memory { get; init; }

    /// <summary>Pulsed for each new receipt of a batch.</summary>
    internal Signal Receipts { get; } = new(time);

    /// <summary>Pulsed for each new note.</summary>
    internal Signal Notes { get; } = new(time);

    /// <summary>The views from which a proposal can need a slot's skips. A range that gains one finds room.</summary>
    internal Func<ulong, IEnumerable<ViewId>> PassedFrom { get; init; } = static _ => [];

    internal int Count
    {
        get
        {
            lock (_gate)
            {
                return _expiries.Count;
            }
        }
    }

    /// <summary>Whether a message came in just these bytes, which makes decoding them needless.</summary>
    internal bool HasEncoding(Hash256 hash)
    {
        lock (_gate)
        {
            return _encodings.Contains(hash);
        }
    }

    /// <summary>Whether a message is new, and its position has room.</summary>
    internal bool Wants(GossipItem item)
    {
        lock (_gate)
        {
            return !IsReplacedSkip(item.Key) && (!_positions.TryGetValue(item.Key, out List<Entry>? known)
                || (!known.Exists(entry => entry.Item.Covers(item))
                    && (known.Count < item.Key.Capacity || FindCertified(item.Key) == item.Subject
                        || CoversMore(item, known[^1].Item))));
        }
    }

    /// <summary>Adds a verified message, whose encoding has a hash and a length, if it is wanted.</summary>
    internal bool TryAdd(GossipItem item, Hash256 encoding, int length, DateTimeOffset expiry)
    {
        GossipItem kept = item.Stripped();
        long whole = ReferenceEquals(kept.Message, item.Message) ? length : 0;
        Entry entry = new(kept, encoding, time.GetUtcNow())
        {
            Bytes = EntryBytes + ((kept.Message as ChunkProposal)?.HeldBytes ?? whole),
        };
        lock (_gate)
        {
            Expire(entry.At);
            if (!Wants(item))
            {
                return false;
            }

            ListOf(_positions, item.Key).Add(entry);
            Resize(entry.Bytes);
            _encodings.Add(encoding);
            _expiries.Enqueue(entry, expiry);
            if (!item.Key.IsTransient)
            {
                ListOf(_slots, item.Key.Slot).Add(entry);
            }

            if (item.Key is { Topic: GossipTopic.Skip } skip && skip.Slot >= NewestSkipOf(skip))
            {
                _newestSkips[(skip.Signer, skip.Index)] = skip.Slot;
            }

            if (item.Key is { Topic: GossipTopic.BatchOffer } offer
                && _newestOffers.GetValueOrDefault((offer.Producer, offer.Chunk)) is var newest
                && (offer.Slot, offer.Index).CompareTo((newest.Slot, newest.Index)) >= 0)
            {
                _newestOffers[(offer.Producer, offer.Chunk)] = offer;
            }
        }

        if (item.Key.Topic >= GossipTopic.BatchRequest)
        {
            Notes.Pulse();
        }
        else if (item.Key.Topic == GossipTopic.BatchReceipt)
        {
            Receipts.Pulse();
        }

        return true;
    }

    /// <summary>The messages at a position, in the order of their arrival.</summary>
    internal T[] At<T>(GossipKey key)
    {
        lock (_gate)
        {
            return _positions.TryGetValue(key, out List<Entry>? known)
                ? [.. known.Select(static entry => (T)entry.Item.Message)]
                : [];
        }
    }

    internal bool Has(GossipKey key)
    {
        lock (_gate)
        {
            return _positions.ContainsKey(key);
        }
    }

    /// <summary>Whether an offer is its producer's newest, and has no certificate.</summary>
    internal bool IsAwaited(GossipKey offer)
    {
        lock (_gate)
        {
            return IsNewest(offer) && !_positions.ContainsKey(offer.SupersededBy!.Value);
        }
    }

    /// <summary>The messages of a topic in a slot, or in all slots.</summary>
    internal GossipItem[] Find(GossipTopic topic, ulong? slot = null)
    {
        lock (_gate)
        {
            IEnumerable<Entry> entries = slot is { } one
                ? _slots.GetValueOrDefault(one) ?? []
                : _slots.Values.SelectMany(static list => list);
            return [.. entries.Select(static entry => entry.Item).Where(item => item.Key.Topic == topic)];
        }
    }

    /// <summary>The IDs of what a peer need not send: the messages here, and the positions that are full.</summary>
    internal HashSet<ulong> Inventory()
    {
        lock (_gate)
        {
            Expire(time.GetUtcNow());
            ForgetReplaced();
            HashSet<ulong> ids = [];
            foreach (Entry entry in Offered())
            {
                List<Entry> known = _positions[entry.Item.Key];
                bool isFull = known.Count >= entry.Item.Key.Capacity && entry.Item.Key.Topic != GossipTopic.Skip
                    && (FindCertified(entry.Item.Key) is not { } certified
                        || known.Exists(other => other.Item.Subject == certified));
                ids.Add(isFull ? entry.PositionId : entry.Id);
            }

            return ids;
        }
    }

    /// <summary>What a peer lacks by its inventory, of the messages that came up to a time.</summary>
    internal GossipItem[] FindMissing(HashSet<ulong> inventory, DateTimeOffset through)
    {
        lock (_gate)
        {
            return
            [
                .. Offered()
                    .Where(entry => entry.At <= through && !inventory.Contains(entry.Id)
                        && !inventory.Contains(entry.PositionId))
                    .Select(static entry => entry.Item),
            ];
        }
    }

    private static List<Entry> ListOf<TKey>(IDictionary<TKey, List<Entry>> lists, TKey key)
    {
        if (!lists.TryGetValue(key, out List<Entry>? list))
        {
            lists.Add(key, list = []);
        }

        return list;
    }

    private static void Remove<TKey>(IDictionary<TKey, List<Entry>> lists, TKey key, Entry entry)
    {
        if (lists.TryGetValue(key, out List<Entry>? list) && list.Remove(entry) && list.Count == 0)
        {
            lists.Remove(key);
        }
    }

    private IEnumerable<Entry> Offered() => _slots.Values.SelectMany(static list => list)
        .Where(entry => !entry.Item.Key.IsAgeless || entry.Item.Key.Slot >= neededFrom())
        .Where(entry => entry.Item.Key.Topic != GossipTopic.Skip || _positions[entry.Item.Key][^1] == entry)
        .Where(entry => entry.Item.Key.Offer is not { } offer || IsNewest(offer))
        .Where(entry => entry.Item.Key.SupersededBy is not { } better || !_positions.ContainsKey(better));

    /// <summary>Older offers, their receipts and older skips would be most of what a status walks through.</summary>
    private void ForgetReplaced()
    {
        foreach ((ulong slot, List<Entry> entries) in _slots.ToArray())
        {
            entries.RemoveAll(
                entry => IsReplacedSkip(entry.Item.Key) || (entry.Item.Key.Offer is { } offer && !IsNewest(offer)));
            if (entries.Count == 0)
            {
                _slots.Remove(slot);
            }
        }
    }

    private bool CoversMore(GossipItem item, GossipItem widest) =>
        (item.Message, widest.Message) is (Skip one, Skip old)
        && PassedFrom(item.Key.Slot).Any(view => one.Range.From <= view && view < old.Range.From);

    private ulong NewestSkipOf(GossipKey key) => _newestSkips.GetValueOrDefault((key.Signer, key.Index));

    private bool IsReplacedSkip(GossipKey key) =>
        key.Topic == GossipTopic.Skip && key.Slot + SkipBook.SlotsKept <= NewestSkipOf(key);

    private bool IsNewest(GossipKey offer) => _newestOffers.GetValueOrDefault((offer.Producer, offer.Chunk)) == offer;

    /// <summary>A proposer may sign more proposals than are kept. The certified one always finds room.</summary>
    private Hash256? FindCertified(GossipKey key) =>
        key.CertifiedBy is { } certificate ? _positions.GetValueOrDefault(certificate)?[0].Item.Subject : null;

    private void Resize(long change)
    {
        _bytes += change;
        Memory?.Resize(_bytes);
    }

    private void Expire(DateTimeOffset now)
    {
        while (_expiries.TryPeek(out Entry? entry, out DateTimeOffset expiry) && expiry < now)
        {
            _expiries.Dequeue();
            Resize(-entry.Bytes);
            _encodings.Remove(entry.Encoding);
            Remove(_positions, entry.Item.Key, entry);
            Remove(_slots, entry.Item.Key.Slot, entry);
            if (entry.Item.Key is { Topic: GossipTopic.Skip } skip && skip.Slot == NewestSkipOf(skip))
            {
                _newestSkips.Remove((skip.Signer, skip.Index));
            }

            if (IsNewest(entry.Item.Key))
            {
                _newestOffers.Remove((entry.Item.Key.Producer, entry.Item.Key.Chunk));
            }
        }
    }

    private sealed class Entry(GossipItem item, Hash256 encoding, DateTimeOffset at)
    {
        private ulong? _id;
        private ulong? _positionId;

        internal GossipItem Item => item;

        internal Hash256 Encoding => encoding;

        internal DateTimeOffset At => at;

        internal long Bytes { get; init; }

        internal ulong Id => _id ??= IdOf(item.Subject.ToArray());

        internal ulong PositionId => _positionId ??= IdOf([]);

        private ulong IdOf(ReadOnlySpan<byte> subject)
        {
            using RlpWriter writer = RlpWriter.Rent();
            writer.Write((ulong)item.Key.Topic);
            writer.Write(item.Key.Slot);
            writer.Write((ulong)item.Key.Chunk);
            writer.Write((ulong)item.Key.Index);
            writer.Write(Address.AsSpan(item.Key.Signer));
            writer.Write(item.Key.Producer);
            writer.Write(subject);
            return BinaryPrimitives.ReadUInt64BigEndian(Keccak256.Hash(writer.WrittenSpan).ToArray());
        }
    }
}
