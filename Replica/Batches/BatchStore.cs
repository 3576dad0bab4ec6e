using System.Buffers.Binary;
using Cloud.Execution.Pool;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;

namespace Cloud.Replica.Batches;

/// <summary>The batches that a node keeps, each until its expiry, and the order in which certified ones are built. No I/O and no clock; safe for several threads.</summary>
/// <param name="rules">The rollup's values.</param>
/// <param name="timetable">When rounds begin.</param>
public sealed class BatchStore(BatchRules rules, ConsensusTimetable timetable) : ISelectionOrder
{
    // A rank is the round's start in Unix milliseconds (42 bits, until 2109), the producer's lot, and the place in the batch.
    private const int PlaceBits = 12;
    private const int LotBits = 9;

    private readonly Lock _gate = new();
    private readonly Dictionary<Hash256, Entry> _entries = [];
    private readonly Dictionary<Address, List<Entry>> _charged = [];
    private readonly Dictionary<Hash256, (Entry Entry, int Index)> _places = [];
    private readonly PriorityQueue<Entry, ulong> _expiries = new();
    private readonly List<Entry> _overlapping = [];

    /// <summary>How many batches there are.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _entries.Count;
            }
        }
    }

    /// <summary>When the next one goes; null where there is none.</summary>
    public DateTimeOffset? NextExpiry
    {
        get
        {
            lock (_gate)
            {
                return _expiries.TryPeek(out _, out ulong expiry) ? DateTimeOffset.FromUnixTimeMilliseconds((long)expiry + 1) : null;
            }
        }
    }

    /// <summary>A batch by its hash, also one that is built already, and its certificate; null for what is not here.</summary>
    public (Batch? Batch, BatchCertificate? Certificate) Find(in Hash256 hash)
    {
        lock (_gate)
        {
            return _entries.TryGetValue(hash, out Entry? entry) ? (entry.Batch, entry.Certificate) : default;
        }
    }

    /// <summary>The first certified batch that holds a transaction; null for none.</summary>
    public BatchPlace? PlaceOf(Hash256 transaction)
    {
        lock (_gate)
        {
            return _places.TryGetValue(transaction, out (Entry Entry, int Index) place) ? new BatchPlace(place.Entry.Certificate!, place.Index) : null;
        }
    }

    /// <summary>The oldest round first; in a round the producers by a lot that none of them can choose; in a batch as its producer ordered it.</summary>
    public bool TryRank(in Hash256 transaction, out long rank)
    {
        lock (_gate)
        {
            bool isCertified = _places.TryGetValue(transaction, out (Entry Entry, int Index) place);
            rank = isCertified ? place.Entry.Rank + place.Index : 0;
            return isCertified;
        }
    }

    /// <summary>Whether a producer has room for one more batch; null where it has, or the batch is here already.</summary>
    /// <param name="header">The batch.</param>
    /// <param name="isBuilt">Whether a batch is in the chain, and so no longer counts. Asked only when the budget is used up.</param>
    public BatchRefusal? CheckBudget(BatchHeader header, Predicate<Batch> isBuilt)
    {
        lock (_gate)
        {
            if (_entries.ContainsKey(header.Hash) || !_charged.TryGetValue(header.Producer, out List<Entry>? charged) || BytesOf(charged) + header.Length <= rules.ProducerBudget)
            {
                return null;
            }

            charged.RemoveAll(entry => isBuilt(entry.Batch));
            long used = BytesOf(charged);
            return used + header.Length <= rules.ProducerBudget
                ? null
                : new BatchRefusal(
                    BatchFault.ProducerBudgetExceeded,
                    $"{used} of {rules.ProducerBudget} bytes wait; there is room when a batch is built, or after {charged.Min(static entry => entry.Batch.Header.Expiry)}");
        }
    }

    /// <summary>Keeps a batch.</summary>
    /// <returns>False where it is here already.</returns>
    public bool Add(Batch batch)
    {
        BatchHeader header = batch.Header;
        lock (_gate)
        {
            if (_entries.ContainsKey(header.Hash))
            {
                return false;
            }

            Entry entry = new(batch, RankOf(header));
            _entries.Add(header.Hash, entry);
            _expiries.Enqueue(entry, header.Expiry);
            _charged.TryAdd(header.Producer, []);
            _charged[header.Producer].Add(entry);
            return true;
        }
    }

    /// <summary>Takes a certificate that was checked: from now on the batch's transactions have a rank.</summary>
    /// <returns>The batch; null where it is not here, or has a certificate already.</returns>
    public Batch? Certify(BatchCertificate certificate)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(certificate.Header.Hash, out Entry? entry) || entry.Certificate is not null)
            {
                return null;
            }

            entry.Certificate = certificate;
            if (!Place(entry))
            {
                _overlapping.Add(entry);
            }

            return entry.Batch;
        }
    }

    /// <summary>Removes the batches whose expiry has passed, and gives them.</summary>
    public IReadOnlyList<Batch> Expire(DateTimeOffset now)
    {
        List<Batch> expired = [];
        lock (_gate)
        {
            while (NextExpiry <= now)
            {
                Entry entry = _expiries.Dequeue();
                Remove(entry);
                expired.Add(entry.Batch);
            }

            if (expired.Count > 0)
            {
                // What was a duplicate in a later batch is the first occurrence now.
                _overlapping.RemoveAll(Place);
            }
        }

        return expired;
    }

    private static long BytesOf(List<Entry> entries)
    {
        long bytes = 0;
        foreach (Entry entry in entries)
        {
            bytes += entry.Batch.Header.Length;
        }

        return bytes;
    }

    private long RankOf(BatchHeader header)
    {
        long start = rules.StartOf(header.Round, timetable).ToUnixTimeMilliseconds();
        Span<byte> drawn = stackalloc byte[sizeof(long) + Address.Length];
        BinaryPrimitives.WriteInt64BigEndian(drawn, start);
        header.Producer.CopyTo(drawn[sizeof(long)..]);
        long lot = BinaryPrimitives.ReadUInt16BigEndian(Hash256.AsSpan(Keccak256.Hash(drawn))) % (1 << LotBits);
        return ((start << LotBits) + lot) << PlaceBits;
    }

    /// <returns>Whether no other batch has one of its transactions first.</returns>
    private bool Place(Entry entry)
    {
        bool isAlone = true;
        for (int i = 0; i < entry.Batch.Hashes.Length; i++)
        {
            isAlone &= _places.TryAdd(entry.Batch.Hashes[i], (entry, i)) || _places[entry.Batch.Hashes[i]].Entry == entry;
        }

        return isAlone;
    }

    private void Remove(Entry entry)
    {
        BatchHeader header = entry.Batch.Header;
        _entries.Remove(header.Hash);
        _overlapping.Remove(entry);
        if (_charged.TryGetValue(header.Producer, out List<Entry>? charged) && charged.Remove(entry) && charged.Count == 0)
        {
            _charged.Remove(header.Producer);
        }

        foreach (Hash256 transaction in entry.Batch.Hashes)
        {
            if (_places.TryGetValue(transaction, out (Entry Entry, int Index) place) && place.Entry == entry)
            {
                _places.Remove(transaction);
            }
        }
    }

    private sealed class Entry(Batch batch, long rank)
    {
        internal Batch Batch => batch;

        internal long Rank => rank;

        internal BatchCertificate? Certificate { get; set; }
    }
}
