using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>Completes a slot's record from the chain and from L1's events.</summary>
/// <remarks>The store lacks what happened before it began, or while it was away, such as after a restore.</remarks>
internal sealed class ChainRecall(
    ReplicaNode node, CommitteeBook committees, SettlementBook settlement, StatusArchive archive)
{
    /// <summary>The newest block of which no event is still to come. Those tell more than the chain does.</summary>
    public ulong Through { get; set; }

    public static DateTimeOffset TimeOf(ulong seconds) =>
        DateTimeOffset.FromUnixTimeSeconds((long)Math.Min(seconds, 253_402_300_798));

    /// <summary>The slot of a block; null for block 0, and where the chain lacks its header.</summary>
    /// <remarks>A block's timestamp is the start of its chunk, rounded down to a second.</remarks>
    public ulong? SlotOf(ReplicaView view, ulong number) => number > 0 && view.FindHeader(number) is { } header
        ? node.Timetable.Consensus.BuildingSlotAt(TimeOf(header.Timestamp).AddTicks(TimeSpan.TicksPerSecond - 1))
        : null;

    /// <summary>The newest slot below one whose blocks the chain has; null for none.</summary>
    public ulong? FindBelow(ulong slot) =>
        node.View is var view && LastBefore(view, slot) is var last && last >= view.Oldest ? SlotOf(view, last) : null;

    public void Complete(SlotRecord slot)
    {
        ReplicaView view = node.View;
        ulong top = Math.Min(Through, view.Latest.Number), first = LastBefore(view, slot.Slot) + 1;

        // Without the block before, nothing says that this one begins the slot.
        bool isWhole = first == 1 || view.FindHeader(first - 1) is not null;
        for (ulong number = first; isWhole && number <= top && SlotOf(view, number) == slot.Slot; number++)
        {
            Hash256 hash = view.FindHeader(number)!.ComputeHash();
            if (!slot.Chunks.Exists(chunk => chunk.BlockHash == hash) && view.FindBlock(number) is { } block)
            {
                Add(slot, (uint)(number - first), block, view);
            }
        }

        // A repair replaces blocks without an event.
        foreach (ChunkRecord chunk in slot.Chunks.Where(chunk => chunk.Number <= top))
        {
            if (view.FindHeader(chunk.Number) is { } header)
            {
                chunk.IsPruned = chunk.IsSealed && header.ComputeHash() != chunk.BlockHash;
                chunk.IsAbandoned |= !chunk.IsSealed;
                chunk.CommittedAt = !chunk.IsLive ? null
                    : chunk.CommittedAt ?? (chunk.Number <= view.Committed?.Number ? chunk.ExecutedAt : null);
            }
        }

        if (slot.Checkpoint is { IsOnL1: true, Skipped: null, LastBlock: var end } stale
            && slot.Chunks.Exists(chunk => chunk.BlockHash == end.Hash && chunk.IsPruned))
        {
            stale.Unpost();
            stale.IsInvalidated = true;
        }

        if (slot.Chunks.Where(chunk => chunk.IsLive && chunk.Number <= top).MaxBy(chunk => chunk.Number) is { } last)
        {
            AddCheckpoint(slot, last, view);
            slot.Chunks.ForEach(chunk => AddReleased(slot, chunk));
        }
    }

    /// <summary>Adds the producer's signature of a checkpointed block, if an earlier release has stored it.</summary>
    public void AddReleased(SlotRecord slot, ChunkRecord chunk)
    {
        if (chunk is not { IsSigned: false, IsLive: true, Transactions: > 0 }
            || archive.Find(RecordKey.Of(StatusArchive.Chunks, chunk.Number)) is not { } stored)
        {
            return;
        }

        (Hash256 block, Hash256 checkpoint, Address producer, bool isLast, Signature signature) = RecordFields.Decode(
            stored,
            static reader => (reader.ReadHash(), reader.ReadHash(), reader.ReadAddress(), reader.ReadBoolean(),
                new Signature(reader.ReadUInt256(), reader.ReadUInt256(), reader.ReadByte())));
        if (block == chunk.BlockHash && slot.Checkpoint is { } known && known.Hash == checkpoint
            && archive.Find(RecordKey.Of(StatusArchive.Checkpoints, checkpoint)) is { } listed)
        {
            (_, byte[] encoded, ImmutableArray<Hash256> hashes) = RecordFields.Decode(
                listed,
                static reader => (reader.ReadUInt64(), reader.ReadData(), reader.ReadList(RecordFields.ReadHash)));
            known.Header = StoredForm.Require(CheckpointHeader.Decode(encoded));
            (chunk.Producer, chunk.IsLast, chunk.Signature) = (producer, isLast, signature);
            foreach (ChunkRecord one in slot.Chunks.Where(one => one.IsLive && one.Index < hashes.Length))
            {
                (one.Hash, one.InHash) = (one.Hash ?? hashes[(int)one.Index], known.Header.InHash);
            }
        }
    }

    private void Add(SlotRecord slot, uint index, BlockView block, ReplicaView view)
    {
        BlockHeader header = block.Header;
        DateTimeOffset at = TimeOf(header.Timestamp);
        ChunkRecord chunk = slot.Live(index) is { IsSealed: false } open && open.Number == block.Number
            ? open
            : slot.Add(index, block.Number, committees.ProposerAt(slot.Slot) ?? default, at);
        chunk.Seal(header, block.Hash, block.Transactions, at);
        ParkedChunk? parked = view.FindParked(block.Number);
        chunk.Certificate = parked?.Certificate;
        chunk.IsLast = SlotOf(view, block.Number + 1) != slot.Slot;
        if ((view.FindRecent(block.Hash)?.Proposal ?? parked?.Restore(block.Transactions)) is { } proposal)
        {
            chunk.Sign(proposal.Header, proposal.Signature);
        }
    }

    private void AddCheckpoint(SlotRecord slot, ChunkRecord last, ReplicaView view)
    {
        if (slot.Checkpoint?.Lock is null
            && view.Locks.FirstOrDefault(one => one.Checkpoint.Slot == slot.Slot) is { } held)
        {
            slot.CheckpointOf(held.Checkpoint).Lock = held;
        }

        if (slot.Checkpoint is not { IsOnL1: true } && last.Number <= view.Tips.Checkpointed.Number
            && settlement.L1?.FindFrom(slot.Slot) is { } posted && posted.Record.Slot == slot.Slot)
        {
            slot.Checkpoint = slot.Checkpoint?.Hash == posted.Record.PayloadHash ? slot.Checkpoint : new()
            {
                Hash = posted.Record.PayloadHash,
                Slot = slot.Slot,
                FirstBlock = last.Number - last.Index,
                LastBlock = new BlockId(last.Number, last.BlockHash ?? default),
                GasUsed = slot.Chunks.Where(static one => one.IsLive)
                    .Aggregate(0UL, static (sum, one) => sum + one.GasUsed),
                StateRoot = last.Block?.StateRoot ?? default,
            };
            (slot.Checkpoint.IsOnL1, slot.Checkpoint.IsInvalidated, slot.Checkpoint.Number) =
                (true, false, posted.Number);
        }
    }

    /// <summary>The newest block before a slot; 0 for none. Missing headers are the oldest ones.</summary>
    private ulong LastBefore(ReplicaView view, ulong slot)
    {
        ulong high = Math.Min(Through, view.Latest.Number), low = SlotOf(view, high) >= slot ? 0 : high;
        while (low < high)
        {
            ulong middle = high - ((high - low) / 2);
            (low, high) = SlotOf(view, middle) >= slot ? (low, middle - 1) : (middle, high);
        }

        return low;
    }
}
