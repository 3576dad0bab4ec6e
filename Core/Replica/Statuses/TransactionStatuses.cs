using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;

namespace Cloud.Replica.Statuses;

/// <summary>The status of every transaction that is not settled: pending, stored, ordered, preconfirmed, proposed, attested, locked, checkpointed, proven, finalized, or dropped. A pure state machine, not safe for several threads.</summary>
/// <remarks>A status that goes back always comes with the reason why the promise was broken. What is settled belongs to the index; it is not found here any more.</remarks>
public sealed class TransactionStatuses
{
    // Room for so many changes is used again: those of a quarter of a second at full load.
    private const int KeptChanges = 4096;

    private readonly StatusOptions _options;
    private readonly Dictionary<Hash256, Entry> _entries = [];
    private readonly Queue<Hash256> _dropped = [];
    private readonly SortedDictionary<(ulong Slot, uint Chunk), OpenChunk> _open = [];
    private readonly Dictionary<Hash256, L1Proof> _landings = [];
    private readonly ImmutableArray<StatusChange>.Builder _changes = ImmutableArray.CreateBuilder<StatusChange>(0);

    /// <summary>Starts without a transaction.</summary>
    /// <param name="options">Bounds; null for the defaults.</param>
    public TransactionStatuses(StatusOptions? options = null) => _options = options ?? new StatusOptions();

    /// <summary>How many transactions have a status here.</summary>
    public int Count => _entries.Count;

    /// <summary>How many of them are not in a chunk yet.</summary>
    public int PendingCount { get; private set; }

    /// <summary>A transaction's status.</summary>
    /// <param name="transaction">Its hash.</param>
    /// <returns>The status and since when; null where it is settled, or was never seen.</returns>
    public (TransactionStatus Status, DateTimeOffset Since)? Find(in Hash256 transaction) =>
        _entries.TryGetValue(transaction, out Entry entry) ? (entry.Status, entry.Since) : null;

    /// <summary>The transactions that have a status here.</summary>
    internal IEnumerable<Hash256> Hashes => _entries.Keys;

    /// <summary>A transaction's block; 0 while it is in the pool, null where it is dropped or unknown.</summary>
    internal ulong? BlockOf(in Hash256 transaction) =>
        _entries.TryGetValue(transaction, out Entry entry) ? BlockOf(entry.Status) : null;

    /// <summary>The block that a status promises; 0 for the pool, null for a dropped transaction.</summary>
    internal ulong? BlockOf(TransactionStatus status) => status switch
    {
        TransactionStatus.Dropped => null,
        TransactionStatus.Preconfirmed open => _open.GetValueOrDefault((open.Slot, open.Chunk))?.BlockNumber ?? 0,
        _ => SealedPlaceOf(status)?.Block.Number ?? 0,
    };

    /// <summary>The place that a status above preconfirmed names; null for the others.</summary>
    internal static TransactionPlace? SealedPlaceOf(TransactionStatus status) => status switch
    {
        TransactionStatus.Proposed proposed => proposed.Place,
        TransactionStatus.Attested attested => attested.Place,
        TransactionStatus.Locked locked => locked.Place,
        TransactionStatus.Checkpointed checkpointed => checkpointed.Place,
        TransactionStatus.Proven proven => proven.Place,
        TransactionStatus.Finalized finalized => finalized.Place,
        _ => null,
    };

    /// <summary>An earlier status, which the node has lost, does not hold. What is unknown now is dropped.</summary>
    internal ImmutableArray<StatusChange> Lost(in Hash256 transaction, BreakReason reason, DateTimeOffset now)
    {
        TransactionStatus? known = Find(in transaction)?.Status;
        Set(transaction, known ?? TransactionStatus.Dropped.Lost, reason, now);
        if (known is null)
        {
            _dropped.Enqueue(transaction);
        }

        return Take();
    }

    /// <summary>The pool took a transaction.</summary>
    /// <param name="transaction">Its hash.</param>
    /// <param name="now">The present.</param>
    /// <returns>The outcome, and the change.</returns>
    public (StatusOutcome Outcome, ImmutableArray<StatusChange> Changes) Accepted(in Hash256 transaction, DateTimeOffset now)
    {
        if (_entries.TryGetValue(transaction, out Entry entry) && entry.Status is not TransactionStatus.Dropped)
        {
            return (new StatusOutcome.Unchanged(entry.Status), []);
        }

        if (PendingCount >= _options.MaxPending)
        {
            return (new StatusOutcome.LimitReached(nameof(StatusOptions.MaxPending)), []);
        }

        Set(transaction, TransactionStatus.Pending.Instance, null, now);
        return (StatusOutcome.Accepted.Instance, Take());
    }

    /// <summary>The pool gave a transaction up. Has no effect on one that is in a flashblock or chunk: there its way goes on.</summary>
    /// <param name="transaction">Its hash.</param>
    /// <param name="reason">Why, for the user.</param>
    /// <param name="now">The present.</param>
    /// <returns>The outcome, and the change.</returns>
    public (StatusOutcome Outcome, ImmutableArray<StatusChange> Changes) Dropped(in Hash256 transaction, string reason, DateTimeOffset now)
    {
        if (!_entries.TryGetValue(transaction, out Entry entry))
        {
            return (StatusOutcome.Unknown.Instance, []);
        }

        if (entry.Status is not (TransactionStatus.Pending or TransactionStatus.Stored))
        {
            return (new StatusOutcome.Unchanged(entry.Status), []);
        }

        // A transaction that was promised more before was told so when it went back to the pool.
        return (StatusOutcome.Accepted.Instance, SetDropped(in transaction, reason, now));
    }

    /// <summary>How many more drops are remembered before the oldest is forgotten.</summary>
    internal int RoomForDrops => _options.MaxDropped - _dropped.Count;

    /// <summary>Gives a transaction the status dropped, also one that has none.</summary>
    internal ImmutableArray<StatusChange> SetDropped(in Hash256 transaction, string reason, DateTimeOffset now)
    {
        Set(transaction, new TransactionStatus.Dropped(reason), null, now, isDrop: true);
        _dropped.Enqueue(transaction);
        while (_dropped.Count > _options.MaxDropped)
        {
            Hash256 oldest = _dropped.Dequeue();
            if (_entries.TryGetValue(oldest, out Entry known) && known.Status is TransactionStatus.Dropped)
            {
                _entries.Remove(oldest);
            }
        }

        return Take();
    }

    /// <summary>A quorum has stored a batch. That is news for those of its transactions that wait in the pool.</summary>
    public ImmutableArray<StatusChange> Stored(BatchCertificate certificate, ImmutableArray<Hash256> transactions, DateTimeOffset now)
    {
        TransactionStatus status = new TransactionStatus.Stored(certificate, transactions);
        foreach (Hash256 transaction in transactions)
        {
            if (Find(in transaction) is { Status: TransactionStatus.Pending })
            {
                Set(transaction, status, null, now);
            }
        }

        return Take();
    }

    /// <summary>The committee has accepted a batch's place. That is news for its transactions that wait.</summary>
    public ImmutableArray<StatusChange> Ordered(TransactionStatus.Ordered status, DateTimeOffset now)
    {
        foreach (Hash256 transaction in status.Transactions)
        {
            if (Find(in transaction)?.Status is { Level: 1 } waiting && waiting.IsBelow(status))
            {
                Set(transaction, status, null, now);
            }
        }

        return Take();
    }

    /// <summary>A slot's chunks have passed a batch. What they have not executed of it loses its place.</summary>
    internal ImmutableArray<StatusChange> Passed(
        ulong slot, Batch batch, Func<Hash256, TransactionStatus> fallback, DateTimeOffset now)
    {
        foreach (Hash256 transaction in batch.Hashes)
        {
            if (Find(in transaction)?.Status is TransactionStatus.Ordered ordered
                && ordered.List.Header.Round.Slot == slot && ordered.Certificate.Header == batch.Header)
            {
                Set(transaction, fallback(transaction), new BreakReason.NotExecuted(slot, batch.Header), now);
            }
        }

        return Take();
    }

    /// <summary>No batch holds a transaction any more. Has no effect on one that has come further.</summary>
    public ImmutableArray<StatusChange> Unstored(in Hash256 transaction, BreakReason reason, DateTimeOffset now)
    {
        if (Find(in transaction) is { Status: TransactionStatus.Stored and not TransactionStatus.Ordered })
        {
            Set(transaction, TransactionStatus.Pending.Instance, reason, now);
        }

        return Take();
    }

    /// <summary>A flashblock was added to the newest chunk.</summary>
    /// <param name="flashblock">One that extends or opens what is pending.</param>
    /// <param name="now">The present.</param>
    /// <returns>The changes.</returns>
    public ImmutableArray<StatusChange> Preconfirmed(FlashblockPayload flashblock, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(flashblock);
        (ulong, uint) key = (flashblock.Slot, flashblock.Chunk);
        if (!_open.TryGetValue(key, out OpenChunk? open))
        {
            _open.Add(key, open = new OpenChunk(flashblock.BlockNumber));
        }

        TransactionStatus status = new TransactionStatus.Preconfirmed(flashblock.Slot, flashblock.Chunk, flashblock.Index, flashblock.Hash);
        Hash256[] hashes = [.. flashblock.Diff.Transactions.Select(static body => Keccak256.Hash(body.Span))];
        open.Show(flashblock, hashes);
        foreach (Hash256 hash in hashes)
        {
            if (Raise(hash, status, now))
            {
                open.Transactions.Add(hash);
            }
        }

        return Take();
    }

    /// <summary>A quorum has signed a chunk under construction up to a flashblock.</summary>
    /// <param name="certificate">The certificate.</param>
    /// <param name="covered">The flashblocks that it is the first to speak for.</param>
    /// <param name="now">The present.</param>
    /// <returns>The changes.</returns>
    public ImmutableArray<StatusChange> Attested(FlashblockCertificate certificate, ImmutableArray<Flashblock> covered, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        TransactionPlace? place = null;
        (TransactionStatus.Proposed Proposed, TransactionStatus.Attested Attested)? shared = null;
        foreach (Flashblock flashblock in covered)
        {
            place ??= new(certificate.Slot, certificate.Chunk, default, new BlockId(flashblock.Payload.BlockNumber, certificate.BlockHash));
            foreach (Bytes transaction in flashblock.Payload.Diff.Transactions)
            {
                // The chunk may be sealed already, or the transaction elsewhere.
                Hash256 hash = Keccak256.Hash(transaction.Span);
                TransactionPlace? known = !_entries.TryGetValue(hash, out Entry entry) ? null
                    : entry.Status is TransactionStatus.Preconfirmed promise && (promise.Slot, promise.Chunk) == (place.Slot, place.Chunk) ? place
                    : entry.Status is TransactionStatus.Proposed { Place: var sealedAt } && (sealedAt.Slot, sealedAt.Chunk) == (place.Slot, place.Chunk) ? sealedAt
                    : null;
                if (known is not null)
                {
                    if (shared is null || shared.Value.Proposed.Place != known)
                    {
                        shared = (new(known), new(known) { Flashblock = certificate.Index });
                    }

                    // No rung is left out: who waits for the chunk hears that its part stands.
                    Raise(hash, shared.Value.Proposed, now);
                    Set(hash, shared.Value.Attested, null, now);
                }
            }
        }

        return Take();
    }

    /// <summary>A chunk that was under construction will not be sealed: its producer is gone, or contradicted itself.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="chunk">Index of the chunk in the slot.</param>
    /// <param name="reason">Why, with what shows it.</param>
    /// <param name="now">The present.</param>
    /// <returns>The changes: its transactions wait again.</returns>
    public ImmutableArray<StatusChange> Abandoned(ulong slot, uint chunk, BreakReason reason, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(reason);
        Abandon((slot, chunk), reason, now);
        return Take();
    }

    /// <summary>The chain changed.</summary>
    /// <param name="effect">How.</param>
    /// <param name="now">The present.</param>
    /// <returns>The changes.</returns>
    public ImmutableArray<StatusChange> Apply(ChainEffect effect, DateTimeOffset now)
    {
        switch (effect)
        {
            case ChainEffect.Pruned pruned:
                Prune(pruned, now);
                break;
            case ChainEffect.FellBack fall:
                foreach (ChainChunk chunk in fall.Chunks)
                {
                    Lower(chunk, fall.Lost, fall.Reason, now);
                }

                break;
            case ChainEffect.Reached reached:
                // A slot's changes are megabytes: growing step by step would allocate three times that.
                _changes.Capacity = Math.Max(_changes.Capacity, reached.Tip == Tip.Proposed ? 0 : reached.Chunks.Sum(static chunk => chunk.Transactions.Length));
                foreach (ChainChunk chunk in reached.Chunks)
                {
                    Reach(chunk, reached, now);
                }

                break;
            case ChainEffect.Settled settled:
                foreach (ChainChunk chunk in settled.Chunks)
                {
                    _landings.Remove(chunk.Block.Hash);
                    foreach (Hash256 transaction in chunk.Transactions)
                    {
                        _entries.Remove(transaction);
                    }
                }

                break;
            default:
                break;
        }

        return Take();
    }

    /// <summary>Forgets the transactions of a parked chunk. Its place in the chain says where they stand.</summary>
    internal void Forget(ImmutableArray<Hash256> transactions)
    {
        foreach (Hash256 transaction in transactions)
        {
            _entries.Remove(transaction);
        }
    }

    /// <summary>The status of the transactions of a chunk that has reached a tip.</summary>
    internal static TransactionStatus StatusOf(Tip tip, TransactionPlace place, L1Proof? proof) => tip switch
    {
        Tip.Proposed => new TransactionStatus.Proposed(place),
        Tip.Attested => new TransactionStatus.Attested(place),
        Tip.Locked => new TransactionStatus.Locked(place),
        Tip.Checkpointed => new TransactionStatus.Checkpointed(place, proof!.Value),
        Tip.Proven => new TransactionStatus.Proven(place, proof!.Value),
        _ => new TransactionStatus.Finalized(place, proof!.Value),
    };

    private static TransactionPlace PlaceOf(ChainChunk chunk) => new(chunk.Slot, chunk.Index, chunk.Header.Hash, chunk.Block);

    private void Reach(ChainChunk chunk, ChainEffect.Reached reached, DateTimeOffset now)
    {
        L1Proof? proof = null;
        foreach (L1Proof candidate in reached.Proofs)
        {
            if (candidate.LastBlock >= chunk.Block.Number)
            {
                proof = candidate;
                break;
            }
        }

        if (reached.Tip == Tip.Checkpointed)
        {
            _landings[chunk.Block.Hash] = proof!.Value;
        }

        if (reached.Tip == Tip.Proposed)
        {
            BreakMoved(chunk, now);
        }

        TransactionPlace place = PlaceOf(chunk);
        TransactionStatus status = StatusOf(reached.Tip, place, proof);
        TransactionStatus.Attested? placed = null;
        foreach (Hash256 transaction in chunk.Transactions)
        {
            if (reached.Tip > Tip.Attested || !_entries.TryGetValue(transaction, out Entry entry) || entry.Status is not TransactionStatus.Attested { Flashblock: not null } early)
            {
                Raise(transaction, status, now);
            }
            else if (reached.Tip == Tip.Attested)
            {
                // The chunk of which a quorum signed a part is signed as a whole: that is told with the chunk's place, and with the time of the first word.
                Set(transaction, status, null, entry.Since);
            }
            else
            {
                placed = placed?.Flashblock == early.Flashblock ? placed! : early with { Place = place };
                _entries[transaction] = new Entry(placed, entry.Since);
            }
        }

        if (reached.Tip == Tip.Proposed)
        {
            CloseThrough(chunk, now);
        }
    }

    private void Lower(ChainChunk chunk, Tip lost, BreakReason reason, DateTimeOffset now)
    {
        Tip tip = lost - 1;
        L1Proof? landing = _landings.TryGetValue(chunk.Block.Hash, out L1Proof known) ? known : null;
        if (lost <= Tip.Checkpointed)
        {
            _landings.Remove(chunk.Block.Hash);
        }

        TransactionStatus status = StatusOf(tip, PlaceOf(chunk), landing);
        foreach (Hash256 transaction in chunk.Transactions)
        {
            if (_entries.TryGetValue(transaction, out Entry entry) && entry.Status.Order > status.Order)
            {
                Set(transaction, status, reason, now);
            }
        }
    }

    private void Prune(ChainEffect.Pruned pruned, DateTimeOffset now)
    {
        ulong lowest = ulong.MaxValue;
        foreach (ChainChunk chunk in pruned.Chunks)
        {
            lowest = Math.Min(lowest, chunk.Block.Number);
            _landings.Remove(chunk.Block.Hash);
            foreach ((int index, Hash256 transaction) in chunk.Transactions.Index())
            {
                if (_entries.TryGetValue(transaction, out Entry entry)
                    && entry.Status.Level > TransactionStatus.Pending.Instance.Level
                    && !(index < pruned.Resealed && chunk == pruned.Chunks[0] && Reopen(chunk, transaction, entry)))
                {
                    Set(transaction, TransactionStatus.Pending.Instance, pruned.Reason, now);
                }
            }
        }

        // What was under construction stood on them.
        foreach ((ulong, uint) key in _open.Where(open => open.Value.BlockNumber > lowest).Select(open => open.Key).ToArray())
        {
            Abandon(key, pruned.Reason, now);
        }
    }

    /// <summary>An attested flashblock can outlive its chunk, if the committee ends that at another flashblock.</summary>
    /// <returns>Whether the promise is open again, until the chunk's other version decides it.</returns>
    private bool Reopen(ChainChunk chunk, in Hash256 transaction, Entry entry)
    {
        if (entry.Status is not TransactionStatus.Attested { Flashblock: not null, Place: var place } early)
        {
            return false;
        }

        _open.TryAdd((place.Slot, place.Chunk), new OpenChunk(place.Block.Number));
        _open[(place.Slot, place.Chunk)].Transactions.Add(transaction);
        _open[(place.Slot, place.Chunk)].Promised = chunk.Transactions;
        _entries[transaction] = entry with { Status = early with { Place = place with { ChunkHash = default } } };
        return true;
    }

    /// <summary>Breaks the open promises that a sealed chunk would otherwise take over with another result.</summary>
    private void BreakMoved(ChainChunk chunk, DateTimeOffset now)
    {
        foreach (((ulong Slot, uint Chunk) key, OpenChunk open) in _open)
        {
            BreakReason reason = new BreakReason.FlashblockAbandoned(key.Slot, key.Chunk, null);
            Break(key == (chunk.Slot, chunk.Index) ? open.FindMoved(chunk) : chunk.Transactions, key, reason, now);
        }
    }

    /// <summary>A sealed chunk settles what was promised for its place and for heights up to its own.</summary>
    private void CloseThrough(ChainChunk chunk, DateTimeOffset now)
    {
        foreach ((ulong Slot, uint Chunk) key in _open.Where(open => open.Value.BlockNumber <= chunk.Block.Number).Select(open => open.Key).ToArray())
        {
            Abandon(key, new BreakReason.FlashblockAbandoned(key.Slot, key.Chunk, null), now);
        }
    }

    private void Abandon((ulong Slot, uint Chunk) key, BreakReason reason, DateTimeOffset now)
    {
        if (_open.Remove(key, out OpenChunk? open))
        {
            Break(open.Transactions, key, reason, now);
        }
    }

    private void Break(IEnumerable<Hash256> promised, (ulong, uint) key, BreakReason reason, DateTimeOffset now)
    {
        foreach (Hash256 transaction in promised)
        {
            if (_entries.TryGetValue(transaction, out Entry entry) && PlaceOf(entry.Status) == key)
            {
                Set(transaction, TransactionStatus.Pending.Instance, reason, now);
            }
        }
    }

    /// <summary>The chunk under construction that holds a transaction; null where that is sealed, or none.</summary>
    private static (ulong Slot, uint Chunk)? PlaceOf(TransactionStatus status) => status switch
    {
        TransactionStatus.Preconfirmed promise => (promise.Slot, promise.Chunk),
        TransactionStatus.Attested { Flashblock: not null, Place: { ChunkHash.IsZero: true } place } => (place.Slot, place.Chunk),
        _ => null,
    };

    private bool Raise(in Hash256 transaction, TransactionStatus status, DateTimeOffset now)
    {
        if (_entries.TryGetValue(transaction, out Entry entry) && entry.Status.Order >= status.Order)
        {
            return false;
        }

        // A later slot can show the transaction before this node finds the slot of its order over.
        if (entry.Status is TransactionStatus.Ordered { List.Header.Round.Slot: var promised } ordered
            && ((status as TransactionStatus.Preconfirmed)?.Slot ?? (status as TransactionStatus.Proposed)?.Place.Slot)
                > promised)
        {
            BreakReason reason = new BreakReason.NotExecuted(promised, ordered.Certificate.Header);
            Set(transaction, TransactionStatus.Pending.Instance, reason, now);
        }

        Set(transaction, status, null, now);
        return true;
    }

    private void Set(in Hash256 transaction, TransactionStatus status, BreakReason? broken, DateTimeOffset now, bool isDrop = false)
    {
        ref Entry entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_entries, transaction, out bool isKnown);
        if (isKnown && status.Order < entry.Status.Order && broken is null && !isDrop)
        {
            throw new InvalidOperationException(
                $"The status of {transaction} would regress from {entry.Status} to {status} without a reason.");
        }

        PendingCount += (IsPending(status) ? 1 : 0) - (isKnown && IsPending(entry.Status) ? 1 : 0);
        entry = new Entry(status, now);
        _changes.Add(new StatusChange(transaction, status, broken, now));
    }

    private static bool IsPending(TransactionStatus status) => status is TransactionStatus.Pending or TransactionStatus.Stored or TransactionStatus.Preconfirmed;

    private ImmutableArray<StatusChange> Take()
    {
        if (_changes.Capacity > KeptChanges)
        {
            return _changes.DrainToImmutable();
        }

        ImmutableArray<StatusChange> changes = _changes.ToImmutable();
        _changes.Clear();
        return changes;
    }

    private readonly record struct Entry(TransactionStatus Status, DateTimeOffset Since);
}
