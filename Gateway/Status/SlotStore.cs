using Cloud.Duties.Memory;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chain;

namespace Cloud.Gateway.Status;

/// <summary>Slots with their chunks and checkpoints, as many as are remembered. Not safe for several threads.</summary>
/// <param name="options">How many, and how many bytes of proofs.</param>
/// <param name="memory">What the proofs count against.</param>
internal sealed class SlotStore(StatusOptions options, MemoryShare memory)
{
    private readonly SortedDictionary<ulong, SlotRecord> _slots = [];
    private readonly Dictionary<ulong, ChunkRecord> _byNumber = [];
    private readonly Dictionary<Hash256, CheckpointRecord> _checkpoints = [];
    private readonly Queue<ChunkRecord> _proofOrder = [];
    private long _proofBytes;
    private ulong _first;

    /// <summary>Slots, lowest first.</summary>
    public IEnumerable<SlotRecord> All => _slots.Values;

    /// <summary>Slots, newest first.</summary>
    public IEnumerable<SlotRecord> Newest => _slots.Values.Reverse();

    /// <summary>The lowest slot that can be told of: chunks and slots without any are known from there on.</summary>
    public ulong Oldest => _slots.Count > 0 && (_slots.Count >= options.MaxSlots || _slots.Keys.First() < _first) ? _slots.Keys.First() : _first;

    /// <summary>The highest slot; null for none.</summary>
    public ulong? Last => _slots.Count > 0 ? _slots.Keys.Last() : null;

    /// <summary>Blocks up to here are proven on L1.</summary>
    public ulong ProvenThrough { get; set; }

    /// <summary>Blocks up to here are final on L1.</summary>
    public ulong FinalThrough { get; set; }

    /// <summary>What was before is not known here.</summary>
    /// <param name="building">The slot that runs.</param>
    public void BeginAt(ulong building) => _first = _slots.Count > 0 ? _slots.Keys.First() : building;

    /// <summary>A slot; null where it is not remembered.</summary>
    public SlotRecord? Find(ulong slot) => _slots.GetValueOrDefault(slot);

    /// <summary>The chunk at a height; null where it is not remembered.</summary>
    public ChunkRecord? At(ulong number) => _byNumber.GetValueOrDefault(number);

    /// <summary>The sealed chunk of a block, also beside the chain; null where it is not remembered.</summary>
    public ChunkRecord? Find(BlockId block) => At(block.Number) is not { } placed ? null
        : placed.BlockHash == block.Hash ? placed
        : Newest.SelectMany(static slot => slot.Chunks).FirstOrDefault(chunk => chunk.BlockHash == block.Hash);

    /// <summary>A checkpoint by its hash; null where it is not remembered.</summary>
    public CheckpointRecord? FindCheckpoint(in Hash256 hash) => _checkpoints.GetValueOrDefault(hash);

    /// <summary>A slot's record, made where there is none.</summary>
    public SlotRecord Open(ulong slot)
    {
        if (!_slots.TryGetValue(slot, out SlotRecord? record))
        {
            _slots.Add(slot, record = new SlotRecord(slot));
            while (_slots.Count > options.MaxSlots)
            {
                Forget(_slots.First().Value);
            }
        }

        return record;
    }

    /// <summary>Begins a chunk.</summary>
    public ChunkRecord Open(SlotRecord slot, uint index, ulong number, Address producer, DateTimeOffset at)
    {
        ChunkRecord record = new(slot.Slot, index, number, producer, at);
        slot.Chunks.Add(record);
        _byNumber[number] = record;
        _proofOrder.Enqueue(record);
        return record;
    }

    /// <summary>A chunk stands at its height again, or for the first time.</summary>
    public void Place(ulong number, ChunkRecord record) => _byNumber[number] = record;

    /// <summary>The record of a slot's checkpoint, made where there is none, or another one.</summary>
    public CheckpointRecord CheckpointOf(CheckpointHeader header)
    {
        SlotRecord slot = Open(header.Slot);
        if (slot.Checkpoint?.Header.Hash != header.Hash)
        {
            slot.Checkpoint = new CheckpointRecord(header);
            _checkpoints[header.Hash] = slot.Checkpoint;
        }

        return slot.Checkpoint!;
    }

    /// <summary>Adds a signed message to what proves a chunk; the oldest chunks' proofs make room.</summary>
    /// <param name="record">The chunk.</param>
    /// <param name="add">Adds it; not called where the chunk's proofs are kept no more.</param>
    public void AddProof(ChunkRecord record, Action<ChunkProofs> add)
    {
        if (record.Proofs is not { } proofs)
        {
            return;
        }

        long before = proofs.Bytes;
        add(proofs);
        _proofBytes += proofs.Bytes - before;
        long maxBytes = Math.Min(options.MaxProofBytes, memory.Limit);
        while (_proofBytes > maxBytes && _proofOrder.TryDequeue(out ChunkRecord? oldest))
        {
            _proofBytes -= oldest.Proofs?.Bytes ?? 0;
            oldest.ForgetProofs();
        }

        memory.Resize(_proofBytes);
    }

    private void Forget(SlotRecord record)
    {
        _slots.Remove(record.Slot);
        foreach (ChunkRecord chunk in record.Chunks)
        {
            if (_byNumber.TryGetValue(chunk.Number, out ChunkRecord? known) && ReferenceEquals(known, chunk))
            {
                _byNumber.Remove(chunk.Number);
            }
        }

        if (record.Checkpoint is { } checkpoint)
        {
            _checkpoints.Remove(checkpoint.Header.Hash);
        }
    }
}
