using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Duties.Memory;
using Cloud.Ethereum.Crypto;
using Cloud.Execution.Pool;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Time;

namespace Cloud.Replica.Batches;

/// <summary>The batches and lists that a node keeps, until the chain's time has passed them. No I/O and no clock; safe for several threads.</summary>
/// <param name="rules">The rollup's values.</param>
/// <param name="timetable">When rounds begin.</param>
public sealed class BatchStore(BatchRules rules, ConsensusTimetable timetable) : ISelectionOrder
{
    // A rank is the round's start in Unix milliseconds (42 bits, until 2109), the producer's lot, and the place in the batch.
    private const int PlaceBits = 12;
    private const int LotBits = 9;

    // An honest proposer offers another list at a height only after a crash.
    private const int MaxListsAtHeight = 4;

    // Bytes of a slot's lists without a certificate. Those with one name each batch only once.
    private const int MaxOfferedListBytes = 2 * Batch.MaxBytes;

    // In bytes of memory: a batch's header and certificate, and each transaction's hash, anchor and place.
    private const int BatchOverhead = 2048;
    private const int TransactionOverhead = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<Hash256, Entry> _entries = [];
    private readonly Dictionary<Address, List<Entry>> _charged = [];
    private readonly Dictionary<Hash256, (Entry Entry, int Index)> _places = [];
    private readonly PriorityQueue<Entry, ulong> _expiries = new();
    private readonly List<Entry> _overlapping = [];

    // How many certified batches without terms hold each transaction.
    private readonly Dictionary<Hash256, int> _undeclared = [];

    // The lists by the hash that asks for the newest of their slot, and until when they need their batches.
    private readonly Dictionary<Hash256, List<Entry>> _lists = [];
    private readonly Dictionary<Hash256, ulong> _neededUntil = [];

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

    /// <summary>Until when the batches of a release without lists could be built. Set only in a replay.</summary>
    internal DateTimeOffset UndeclaredUntil { get; private set; }

    /// <summary>What batches and lists count against. Each producer has a share of it.</summary>
    internal MemoryShare Memory { get; init; } = new(long.MaxValue);

    /// <summary>A batch by its hash, also one that is built already, and its certificate; null for what is not here.</summary>
    /// <remarks>It also answers <see cref="BatchList.NewestOf"/>.</remarks>
    public (Batch? Batch, BatchCertificate? Certificate) Find(in Hash256 hash)
    {
        lock (_gate)
        {
            Entry? entry = _entries.GetValueOrDefault(hash) ?? _lists.GetValueOrDefault(hash)?.MaxBy(
                static list => (list.Batch.Header.Listing!.Height, list.Batch.Header.Round.Index));
            return (entry?.Batch, entry?.Certificate);
        }
    }

    /// <summary>The certified batches that the chain has not passed, in the order in which they are listed.</summary>
    public IReadOnlyList<BatchCertificate> FindWaiting()
    {
        lock (_gate)
        {
            return
            [
                .. _entries.Values.Where(static entry => entry.IsWaiting).OrderBy(static entry => entry.Rank)
                    .Select(static entry => entry.Certificate!),
            ];
        }
    }

    /// <summary>Whether a batch of transactions has expired at a time, and no slot has executed it.</summary>
    public bool HasUnusedBefore(DateTimeOffset time)
    {
        lock (_gate)
        {
            return NextExpiry <= time && _entries.Values.Any(
                entry => entry.Batch.Header is { Listing: null, Expiry: var expiry }
                    && expiry < (ulong)time.ToUnixTimeMilliseconds() && (entry.IsWaiting || entry.Certificate is null));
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
            if (header.Listing is { Height: var height } && !_entries.ContainsKey(header.Hash))
            {
                List<Entry> known = _lists.GetValueOrDefault(BatchList.NewestOf(header.Round.Slot)) ?? [];
                int rivals = known.Count(list => list.Batch.Header.Listing!.Height == height);
                long offered = BytesOf(known.FindAll(static list => list.Certificate is null));
                return rivals >= MaxListsAtHeight
                        ? new BatchRefusal(BatchFault.Conflicting, $"{rivals} other lists have height {height}")
                    : offered + header.Length > MaxOfferedListBytes
                        ? new BatchRefusal(BatchFault.ProducerBudgetExceeded, $"{offered} bytes of lists wait")
                    : null;
            }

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

    /// <summary>Whether its producer's share of the memory has room for a new batch; null if it has.</summary>
    /// <remarks>
    /// Batches expire by the chain's time, which stands still without them. So a producer always has room for one.
    /// </remarks>
    internal BatchRefusal? CheckMemory(Batch batch)
    {
        lock (_gate)
        {
            if (_charged.GetValueOrDefault(batch.Header.Producer)?.Exists(static entry => !entry.WasOrdered) != true)
            {
                return null;
            }
        }

        using MemoryShare trial = Memory.OpenFor($"{batch.Header.Producer}");
        return trial.TryResize(MemoryOf(batch))
            ? null
            : new BatchRefusal(BatchFault.ProducerBudgetExceeded, $"it has {trial.OwnerLimit} bytes of memory here");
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

            Entry entry = new(batch, RankOf(header), Memory.OpenFor($"{header.Producer}"));
            entry.Memory.Resize(MemoryOf(batch));
            _entries.Add(header.Hash, entry);
            _expiries.Enqueue(entry, header.Expiry);
            if (BatchList.Of(batch) is { } list)
            {
                Hash256 slot = BatchList.NewestOf(header.Round.Slot);
                _lists.TryAdd(slot, []);
                _lists[slot].Add(entry);
                entry.Named = list.Hashes;
                foreach (Hash256 listed in list.Hashes)
                {
                    _neededUntil[listed] = Math.Max(header.Expiry, _neededUntil.GetValueOrDefault(listed));
                }

                return true;
            }

            if (header.Terms is null && header.Expiry > (ulong)Math.Max(0, UndeclaredUntil.ToUnixTimeMilliseconds()))
            {
                UndeclaredUntil = DateTimeOffset.FromUnixTimeMilliseconds((long)header.Expiry);
            }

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

            // A batch without terms cannot be listed, so its transactions must go into another one.
            (entry.Certificate, entry.IsWaiting) = (certificate, entry.Batch.Header.Load is not null);
            if (entry.IsWaiting && !Place(entry))
            {
                _overlapping.Add(entry);
            }

            CountUndeclared(entry, 1);
            return entry.Batch;
        }
    }

    /// <summary>Removes and gives the batches that a time has passed, unless a list that it has not passed has them.</summary>
    public IReadOnlyList<Batch> Expire(DateTimeOffset now) => Expire(now, []);

    /// <summary>The same, but the accepted lists of some slots stay, with the batches that they name.</summary>
    internal IReadOnlyList<Batch> Expire(DateTimeOffset now, ImmutableArray<ulong> unlocked)
    {
        HashSet<Hash256>? held = null;
        List<Batch> expired = [];
        lock (_gate)
        {
            while (NextExpiry <= now)
            {
                Entry entry = _expiries.Dequeue();
                if (_neededUntil.GetValueOrDefault(entry.Batch.Header.Hash) is var needed
                    && needed >= (ulong)now.ToUnixTimeMilliseconds())
                {
                    _expiries.Enqueue(entry, needed);
                }
                else if ((held ??= FindAccepted(unlocked)).Contains(entry.Batch.Header.Hash))
                {
                    _expiries.Enqueue(entry, (ulong)now.ToUnixTimeMilliseconds());
                }
                else
                {
                    Remove(entry);
                    expired.Add(entry.Batch);
                }
            }

            if (expired.Count > 0)
            {
                // What was a duplicate in a later batch is the first occurrence now.
                _overlapping.RemoveAll(Place);
            }
        }

        return expired;
    }

    /// <summary>Whether a certified batch that the chain has not passed holds a transaction.</summary>
    internal bool Holds(Hash256 transaction)
    {
        lock (_gate)
        {
            return _places.ContainsKey(transaction) || _undeclared.ContainsKey(transaction);
        }
    }

    /// <summary>The transactions of a producer's waiting batches, where another batch has one of them first.</summary>
    internal HashSet<Hash256> FindOverlapping(Address producer)
    {
        lock (_gate)
        {
            return
            [
                .. _overlapping.Where(entry => entry.Batch.Header.Producer == producer)
                    .SelectMany(static entry => entry.Batch.Hashes),
            ];
        }
    }

    /// <summary>The chain has passed a batch. It is still served, and its transactions may be bundled again.</summary>
    internal void Release(in Hash256 hash, bool wasOrdered)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(hash, out Entry? entry))
            {
                return;
            }

            entry.WasOrdered |= wasOrdered;
            if (entry.IsWaiting)
            {
                Unplace(entry);
                _overlapping.RemoveAll(Place);
            }
        }
    }

    /// <summary>Whether the chain has passed a batch in a slot's order.</summary>
    internal bool WasOrdered(Batch batch)
    {
        lock (_gate)
        {
            return _entries.GetValueOrDefault(batch.Header.Hash) is { WasOrdered: true };
        }
    }

    private static long MemoryOf(Batch batch) =>
        BatchOverhead + batch.Header.Length + ((long)TransactionOverhead * batch.Hashes.Length);

    private static long BytesOf(List<Entry> entries)
    {
        long bytes = 0;
        foreach (Entry entry in entries)
        {
            bytes += entry.Batch.Header.Length;
        }

        return bytes;
    }

    private HashSet<Hash256> FindAccepted(ImmutableArray<ulong> slots) =>
    [
        .. slots.SelectMany(slot => _lists.GetValueOrDefault(BatchList.NewestOf(slot)) ?? [])
            .Where(static list => list.Certificate is not null)
            .SelectMany(static list => list.Named.Append(list.Batch.Header.Hash)),
    ];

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
        entry.Memory.Dispose();
        Hash256 slot = BatchList.NewestOf(header.Round.Slot);
        if (_lists.TryGetValue(slot, out List<Entry>? lists) && lists.Remove(entry) && lists.Count == 0)
        {
            _lists.Remove(slot);
        }

        foreach (Hash256 listed in entry.Named.Where(one => _neededUntil.GetValueOrDefault(one) <= header.Expiry))
        {
            _neededUntil.Remove(listed);
        }

        if (_charged.TryGetValue(header.Producer, out List<Entry>? charged) && charged.Remove(entry) && charged.Count == 0)
        {
            _charged.Remove(header.Producer);
        }

        CountUndeclared(entry, -1);
        Unplace(entry);
    }

    private void CountUndeclared(Entry entry, int change)
    {
        foreach (Hash256 hash in entry is { Batch.Header.Terms: null, Certificate: not null } ? entry.Batch.Hashes : [])
        {
            if ((_undeclared[hash] = _undeclared.GetValueOrDefault(hash) + change) == 0)
            {
                _undeclared.Remove(hash);
            }
        }
    }

    private void Unplace(Entry entry)
    {
        entry.IsWaiting = false;
        _overlapping.Remove(entry);
        foreach (Hash256 transaction in entry.Batch.Hashes)
        {
            if (_places.TryGetValue(transaction, out (Entry Entry, int Index) place) && place.Entry == entry)
            {
                _places.Remove(transaction);
            }
        }
    }

    private sealed class Entry(Batch batch, long rank, MemoryShare memory)
    {
        internal Batch Batch => batch;

        internal long Rank => rank;

        internal MemoryShare Memory => memory;

        internal BatchCertificate? Certificate { get; set; }

        /// <summary>Whether it is a certified batch of transactions that the chain has not passed.</summary>
        internal bool IsWaiting { get; set; }

        internal bool WasOrdered { get; set; }

        /// <summary>The batches of a list.</summary>
        internal ImmutableArray<Hash256> Named { get; set; } = [];
    }
}
