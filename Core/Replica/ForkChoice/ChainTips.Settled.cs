using System.Collections.Immutable;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Chain;

// What settled L1 blocks rule out for good: slots that have lapsed, and locks that are void.
public sealed partial class ChainTips
{
    private readonly SettledL1 _settledL1;
    private readonly LostCheckpoints _lost = new();

    // Expired locks, with the L1 block that ended each: the block that replaces it must be able to end them again.
    private readonly List<(LockCertificate Lock, ulong L1Block)> _expired = [];

    // Slots of locked checkpoints whose deposits a settled L1 block has displaced.
    private readonly HashSet<ulong> _displaced = [];

    /// <summary>The locked checkpoints that L1 can never take, lowest first. They bind nobody.</summary>
    internal ImmutableArray<CheckpointHeader> VoidLocks => _void ??=
        [.. FindVoidLocks().Union(_lost.Newest is { } newest ? [newest] : []).OrderBy(static header => header.Slot)];

    /// <summary>The newest slots before one that L1 has passed for good without a checkpoint.</summary>
    /// <returns>None while L1 has a checkpoint that is not in this chain yet.</returns>
    internal LapsedSlots LapsedBefore(ulong slot)
    {
        if (IsBehindL1 || _settledL1.Newest is not { } settled || slot <= _rootSlot)
        {
            return default;
        }

        // A checkpoint that only the settled block has can come back: its removal may be reorganised.
        ulong from = TipSlotBefore(slot) + 1 ?? 0;
        from = settled.TipSlot is { } tip && tip < slot ? Math.Max(from, tip + 1) : from;
        return new LapsedSlots(from, Math.Min(settled.LandsFrom, slot));
    }

    /// <summary>The slots that the checkpoint of a slot skips.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="from">The first slot above its parent's; the slot itself will do for one that is on L1.</param>
    internal SkippedSlots SkippedBy(ulong slot, ulong from) => new(
        slot <= _checkpointedSlot ? Math.Min(from, TipSlotBefore(slot) + 1 ?? 0) : from, slot, LapsedBefore(slot));

    /// <summary>The first slot above a checkpoint that is locked or settled.</summary>
    /// <returns>0 for genesis; null for other checkpoints.</returns>
    internal ulong? SlotAfter(Hash256 checkpoint) => checkpoint == _settled.CheckpointHash
        ? _rootSlot + 1 ?? 0
        : _locks.Values.FirstOrDefault(held => held.Checkpoint.Hash == checkpoint)?.Checkpoint.Slot + 1;

    /// <summary>Finds a locked child of the settled checkpoint whose deposits a settled block has displaced.</summary>
    /// <param name="firstChunkOf">The executed first chunk of a checkpoint; null where it is not here.</param>
    /// <returns>What to give to <see cref="Displace"/>; null for none.</returns>
    internal BreakReason.DepositsReorged? FindDisplaced(Func<CheckpointHeader, ChunkHeader?> firstChunkOf)
    {
        if (_options.Late is null || _settledL1.Newest is not { } settled)
        {
            return null;
        }

        foreach (CheckpointHeader header in _locks.Values.Select(static held => held.Checkpoint))
        {
            if (header.Parent == _settled.CheckpointHash && header.InHash != _settled.InHash
                && !_displaced.Contains(header.Slot)
                && DisplacedDeposits.Exist(
                    settled.Inbox, _settled.InHash, header.InHash, firstChunkOf(header)?.Transactions))
            {
                return new BreakReason.DepositsReorged(header.Slot, settled.Block);
            }
        }

        return null;
    }

    /// <summary>Voids a lock, and abandons its chunks with all that builds on them.</summary>
    internal ChainStep Displace(BreakReason.DepositsReorged reason)
    {
        _displaced.Add(reason.Slot);
        while (LowestAbove(Tips.Checkpointed.Number, chunk => chunk.Slot == reason.Slot) is { } node)
        {
            Remove(node);
        }

        Choose(reason);
        return Step(ChainOutcome.Accepted.Instance);
    }

    /// <summary>L1 prunes when the window of the first of these has ended, so none can be posted again.</summary>
    private void Lose(LandedCheckpoint[] pruned, L1BlockRef block)
    {
        if (pruned is [var first, ..] && first.Header.Slot < _lockedFrom)
        {
            Array.ForEach(pruned, landed => _lost.Add(landed.Header, landed.Skipped is null, block.Number));
        }
    }

    /// <summary>A checkpoint whose lock has expired is lost, unless L1 has it.</summary>
    private void Lose(LockCertificate expired, L1BlockRef block)
    {
        _expired.Add((expired, block.Number));
        CheckpointHeader header = expired.Checkpoint;
        if (header.FirstBlock > _root.Block.Number && !_landed.All.Any(landed => landed.Header == header))
        {
            _lost.Add(header, binds: false, block.Number);
        }
    }

    /// <summary>Takes back the losses and the expiries of the L1 blocks above one.</summary>
    private void RewindLosses(ulong l1Block)
    {
        _lost.Rewind(l1Block);
        foreach ((LockCertificate expired, _) in _expired.Where(one => one.L1Block > l1Block))
        {
            _locks.TryAdd(expired.Checkpoint.Slot, expired);
        }

        _expired.RemoveAll(one => one.L1Block > l1Block);
    }

    private IEnumerable<CheckpointHeader> FindVoidLocks()
    {
        HashSet<Hash256> found = [.. _lost.Hashes];
        foreach (CheckpointHeader header in _locks.Values.Select(static held => held.Checkpoint))
        {
            // A start without a slot is genesis, or stored blocks whose checkpoint is not known.
            bool skipsSettled = header.Slot > _rootSlot
                && header.FirstBlock <= _root.Block.Number + 1
                && header.Parent != _settled.CheckpointHash;
            if (skipsSettled || _displaced.Contains(header.Slot) || found.Contains(header.Hash)
                || found.Contains(header.Parent))
            {
                found.Add(header.Hash);
                yield return header;
            }
        }
    }

    private ulong? TipSlotBefore(ulong slot) =>
        _landed.All.LastOrDefault(landed => landed.Skipped is null && landed.Header.Slot < slot)?.Header.Slot
        ?? _rootSlot;

    private void RecordHead(L1Update.Block block) =>
        _settledL1.Add(new SettledL1.State(block.Id, LandsFrom, TipSlotBefore(ulong.MaxValue), block.Inbox));
}
