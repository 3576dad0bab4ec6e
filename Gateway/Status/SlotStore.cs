using System.Text.Json;
using Cloud.Duties.Memory;
using Cloud.Ethereum.Crypto;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>Slots of any age with their chunks and checkpoints: on disk, with a cache. Not thread-safe.</summary>
/// <remarks>Callers change the records that they are given, and must not keep one beyond a <see cref="Trim"/>.</remarks>
internal sealed class SlotStore(
    ReplicaNode node, StatusOptions options, StatusArchive archive, ChainRecall recall, MemoryShare memory)
{
    /// <summary>So many of the newest slots stay cached, since time alone changes their documents.</summary>
    public const int Watched = 32;

    /// <summary>How long a chunk's body is kept after it is finalized.</summary>
    public static readonly TimeSpan BodyHistory = TimeSpan.FromDays(1);

    // About the bytes of memory of a slot and of a chunk with its certificates.
    private const int SlotBytes = 2048, ChunkBytes = 6144;
    private const int LeastGrowth = 1 << 20;
    private const int OrdinalBits = 16;
    private const int DeletionsPerSave = 64;

    private readonly SortedList<ulong, Entry> _slots = [];
    private readonly Dictionary<ulong, ChunkRecord> _byNumber = [];
    private long _bytes;
    private long _trimmedTo;
    private long _uses;
    private long _savedUses;
    private int _generation;

    /// <summary>The chain's tips, as far as their events have come.</summary>
    public TipSet Tips { get; set; }

    /// <summary>The slots in memory, newest first.</summary>
    public IEnumerable<SlotRecord> Cached => _slots.Values.Reverse().Select(static entry => entry.Record);

    /// <summary>The lowest slot that the store or the chain knows.</summary>
    public ulong Oldest => node.View is var view && Math.Max(view.Oldest, view.MissingBlocks) is > 1 and var first
        ? Math.Min(
            recall.SlotOf(view, first) + 1 ?? 0,
            archive.ReadFirst(StatusArchive.Slots, ulong.MaxValue, 1) is [var one] ? one.Number : ulong.MaxValue)
        : 0;

    /// <summary>The highest slot in memory; null for none.</summary>
    public ulong? Last => _slots.Count > 0 ? _slots.Keys[^1] : null;

    /// <summary>Whether it is time to save and trim.</summary>
    public bool IsFull => _bytes > Math.Max(MaxBytes, _trimmedTo + LeastGrowth) || _slots.Count > MaxSlots;

    private long MaxBytes => Math.Min(options.MaxProofBytes, memory.Limit);

    private int MaxSlots => Math.Max(options.MaxSlots, 2 * Watched);

    /// <summary>No event will tell of the blocks up to one. Each slot is compared with the chain again.</summary>
    public void Recall(ulong through) => (recall.Through, _generation) = (through, _generation + 1);

    /// <summary>A slot's record as its events have left it, made where there is none.</summary>
    public SlotRecord Open(ulong slot) => Keep(Load(slot));

    /// <summary>A slot, with what the chain and L1 know of it; null if nothing has happened in it.</summary>
    public SlotRecord? Find(ulong slot)
    {
        Entry entry = Load(slot);
        if (entry.Generation != _generation)
        {
            recall.Complete(entry.Record);
            entry.Generation = entry.Record.IsEmpty && node.View.LacksOldBlocks ? entry.Generation : _generation;
        }

        return entry.Record.IsEmpty && !_slots.ContainsKey(slot) ? null : Keep(entry);
    }

    /// <summary>The slots below one in which something has happened, newest first.</summary>
    public IEnumerable<SlotRecord> Below(ulong bound)
    {
        while (FindBelow(bound) is { } slot)
        {
            bound = slot;
            if (Find(slot) is { } record)
            {
                yield return record;
            }
        }
    }

    /// <summary>The chunk at a height; null where it is not known.</summary>
    /// <param name="number">The height.</param>
    /// <param name="recalls">False for only what events have told, which reads no block.</param>
    public ChunkRecord? At(ulong number, bool recalls = true)
    {
        if (_byNumber.TryGetValue(number, out ChunkRecord? placed) && Get(placed.Slot) is not null && placed.IsLive)
        {
            return placed;
        }

        return (recall.SlotOf(node.View, number) is { } slot ? Get(slot) : null)?.Chunks
            .FindLast(chunk => chunk.Number == number && chunk.IsLive) ?? placed;

        SlotRecord? Get(ulong wanted) => recalls ? Find(wanted) : Open(wanted);
    }

    /// <summary>The sealed chunk of a block, also beside the chain; null where no event has told of it.</summary>
    public ChunkRecord? Find(BlockId block) =>
        At(block.Number, recalls: false) is { } placed && placed.BlockHash == block.Hash ? placed
        : Cached.FirstOrDefault(slot => slot.Chunks.Exists(chunk => chunk.BlockHash == block.Hash)) is { } beside
            ? Open(beside.Slot).Chunks.Find(chunk => chunk.BlockHash == block.Hash)
            : null;

    /// <summary>The slot that has, or had, a checkpoint or a chunk with a hash; null for none.</summary>
    public SlotRecord? Find(Hash256 hash) =>
        archive.Find(RecordKey.Of(StatusArchive.SlotsByHash, hash)) is { } stored ? Find(BitConverter.ToUInt64(stored))
        : Cached.FirstOrDefault(slot => HashesOf(slot).Contains(hash)) is { } unsaved ? Find(unsaved.Slot)
        : null;

    /// <summary>A chunk stands at its height again, or for the first time.</summary>
    public ChunkRecord Place(ChunkRecord chunk) => _byNumber[chunk.Number] = chunk;

    /// <summary>A chunk's body; an empty one if none is stored.</summary>
    /// <param name="chunk">The chunk.</param>
    /// <param name="growth">The bytes that the caller will add.</param>
    public ChunkBody BodyOf(ChunkRecord chunk, int growth = 0)
    {
        if (chunk.Body is null)
        {
            chunk.Body = archive.Find(BodyKeyOf(chunk)) is { } stored ? ChunkBody.Decode(stored) : new ChunkBody();
            _bytes += chunk.Body.Bytes;
        }

        _bytes += growth;
        return chunk.Body;
    }

    /// <summary>The bodies up to a finalized block can go after <see cref="BodyHistory"/>.</summary>
    public void Finalize(ulong number, DateTimeOffset at) => archive.Put(
        RecordKey.Of(StatusArchive.Finalizations, recall.SlotOf(node.View, number) ?? 0), BitConverter.GetBytes(at.UtcTicks));

    /// <summary>Deletes some of the bodies whose time is over. Their chunks keep an outline.</summary>
    public void Expire(DateTimeOffset now, List<(byte[] Key, byte[]? Value)> changes)
    {
        if (archive.ReadFirst(StatusArchive.Finalizations, ulong.MaxValue, 1) is not [var (slot, time)]
            || now.UtcTicks - BitConverter.ToInt64(time) < BodyHistory.Ticks)
        {
            return;
        }

        var bodies = archive.ReadFirst(StatusArchive.Bodies, ((slot + 1) << OrdinalBits) - 1, DeletionsPerSave);
        foreach ((ulong key, byte[] body) in bodies)
        {
            if (Open(key >> OrdinalBits).Chunks.ElementAtOrDefault((ushort)key) is { } chunk)
            {
                (chunk.Outline, chunk.Body) = (ChunkBody.Decode(body).Outline, null);
            }

            changes.Add((RecordKey.Of(StatusArchive.Bodies, key), null));
        }

        if (bodies.Count < DeletionsPerSave)
        {
            changes.Add((RecordKey.Of(StatusArchive.Finalizations, slot), null));
        }
    }

    /// <summary>Lists what has changed in the slots that were used since the last call.</summary>
    public void Save(List<(byte[] Key, byte[]? Value)> changes)
    {
        foreach (Entry entry in _slots.Values.Where(entry => entry.Use > _savedUses && !entry.Record.IsEmpty))
        {
            SlotRecord slot = entry.Record;
            foreach (ChunkRecord chunk in slot.Chunks.Where(static chunk => chunk.Body is { IsChanged: true }))
            {
                changes.Add((BodyKeyOf(chunk), chunk.Body!.Encode()));
                chunk.Body.IsChanged = false;
            }

            byte[] json = JsonSerializer.SerializeToUtf8Bytes(slot, StoredForm.Options);
            if (Keccak256.Hash(json) is var digest && digest != entry.Saved)
            {
                entry.Saved = digest;
                changes.Add((RecordKey.Of(StatusArchive.Slots, slot.Slot), StoredForm.Compress(json)));
                changes.AddRange(HashesOf(slot).Select(static hash => RecordKey.Of(StatusArchive.SlotsByHash, hash))
                    .Where(key => archive.Find(key) is null)
                    .Select(key => (key, (byte[]?)BitConverter.GetBytes(slot.Slot))));
            }
        }

        _savedUses = _uses;
    }

    /// <summary>Right after a save, lets go of what was used longest ago, with room to grow again.</summary>
    public void Trim()
    {
        _bytes = _slots.Values.Sum(static entry => BytesOf(entry.Record));
        if (_bytes > MaxBytes || _slots.Count > MaxSlots)
        {
            (long bytes, int count) = (MaxBytes * 7 / 8, MaxSlots * 7 / 8);
            ulong watched = _slots.Keys[Math.Max(0, _slots.Count - Watched)];
            foreach (SlotRecord slot in _slots.Values.OrderBy(static entry => entry.Use).Select(one => one.Record)
                .ToArray().TakeWhile(_ => _bytes > bytes || _slots.Count > count))
            {
                _bytes -= BytesOf(slot);
                slot.Chunks.ForEach(static chunk => chunk.Body = null);
                if (slot.Slot >= watched)
                {
                    _bytes += BytesOf(slot);
                    continue;
                }

                _slots.Remove(slot.Slot);
                foreach (ChunkRecord chunk in slot.Chunks.Where(one => _byNumber.GetValueOrDefault(one.Number) == one))
                {
                    _byNumber.Remove(chunk.Number);
                }
            }
        }

        memory.Resize(_trimmedTo = _bytes);
    }

    private static long BytesOf(SlotRecord slot) =>
        SlotBytes + slot.Chunks.Sum(static chunk => ChunkBytes + (chunk.Body?.Bytes ?? 0));

    private static IEnumerable<Hash256> HashesOf(SlotRecord slot) =>
        slot.Chunks.Select(static chunk => chunk.Hash).Concat(slot.Checkpoint?.Hashes() ?? []).OfType<Hash256>();

    private static byte[] BodyKeyOf(ChunkRecord chunk) =>
        RecordKey.Of(StatusArchive.Bodies, (chunk.Slot << OrdinalBits) | (ushort)chunk.Ordinal);

    private ulong? FindBelow(ulong bound)
    {
        ulong? cached = Cached.FirstOrDefault(slot => slot.Slot < bound && !slot.IsEmpty)?.Slot;
        return cached + 1 == bound
            ? cached
            : new[] { cached, archive.FindBelow(StatusArchive.Slots, bound), recall.FindBelow(bound) }.Max();
    }

    private Entry Load(ulong slot)
    {
        if (_slots.TryGetValue(slot, out Entry? cached))
        {
            return cached;
        }

        if (archive.Find(RecordKey.Of(StatusArchive.Slots, slot)) is not { } stored)
        {
            return new Entry(new SlotRecord { Slot = slot });
        }

        byte[] json = StoredForm.Expand(stored);
        return new(JsonSerializer.Deserialize<SlotRecord>(json, StoredForm.Options)!) { Saved = Keccak256.Hash(json) };
    }

    private SlotRecord Keep(Entry entry)
    {
        if (entry.Use == 0)
        {
            _slots.Add(entry.Record.Slot, entry);
            _bytes += BytesOf(entry.Record);
            foreach (ChunkRecord chunk in entry.Record.Chunks.Where(static chunk => chunk.IsLive).Reverse())
            {
                _byNumber.TryAdd(chunk.Number, chunk);
            }
        }

        entry.Use = ++_uses;
        return entry.Record;
    }

    private sealed class Entry(SlotRecord record)
    {
        public SlotRecord Record => record;

        /// <summary>When it was used last, in uses of the store; 0 while it is not cached.</summary>
        public long Use { get; set; }

        /// <summary>The hash of what the disk has.</summary>
        public Hash256 Saved { get; set; }

        /// <summary>Of the recall that has completed it.</summary>
        public int Generation { get; set; }
    }
}
