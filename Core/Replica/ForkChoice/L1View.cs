using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Settlement.L1Events;
using static Cloud.Protocol.Voting.ChainStanding;

namespace Cloud.Replica.ForkChoice;

/// <summary>L1's view of the chain: the checkpoints that it has, their proofs, and the slots it still takes.</summary>
internal sealed class L1View(ConsensusTimetable timetable, ChainStart start, ChainOptions options)
{
    private readonly LandedCheckpoints _landed = new(start.Checkpoint, start.L1, options.MaxL1Blocks);
    private readonly SettledL1 _blocks = new(options);

    // Slots at which L1 has rolled the chain back, with the L1 block that did it.
    private readonly List<(ulong Slot, ulong L1Block)> _rolledBack = [];

    // The newest block whose proof is in a final L1 block. Only a veto can take it back, so memory need not wait.
    private BlockId _firm = start.Finalized ?? start.Block;

    // The newest block that L1 has reported as beyond every veto. This chain may not have come that far.
    private BlockId _unchallenged = start.Finalized ?? start.Block;

    /// <summary>The newest checkpoint that has left memory.</summary>
    internal ChainStart Settled { get => field ?? start; private set; }

    /// <summary>Checkpoints on L1 above the final ones, in order.</summary>
    internal IReadOnlyList<LandedCheckpoint> Landed => _landed.All;

    /// <summary>The first of them whose chunks are not here, as the fork choice has found; null for none.</summary>
    internal LandedCheckpoint? Missing { get; set; }

    /// <summary>The newest L1 block that was reported; null before the first one.</summary>
    internal L1BlockRef? Head => _landed.Head;

    /// <summary>The L1 block below which nothing can be taken back.</summary>
    internal L1BlockRef? Floor => _landed.Floor;

    /// <summary>The contract as of the newest L1 block that is final or deep enough; null while none is.</summary>
    internal SettledL1.State? SettledState => _blocks.Newest;

    /// <summary>Whether L1 takes a checkpoint after its window. Without that a commit promises nothing.</summary>
    internal bool PostsLate => options.Late.IsPossible;

    /// <summary>The first slot whose checkpoint the next L1 block can take without a lock.</summary>
    internal ulong LandsFrom { get; private set; }

    /// <summary>The same with a lock.</summary>
    internal ulong LockedFrom { get; private set; }

    /// <summary>The first slot whose checkpoint L1 can still take, with a lock if its contract takes those.</summary>
    internal ulong PostableFrom => PostsLate ? LockedFrom : LandsFrom;

    internal Landmark SettledTip => new(Settled.CheckpointHash, Settled.Slot + 1 ?? 0);

    /// <summary>L1's newest checkpoint with good attestations and data. Its chunks may not be here.</summary>
    internal Landmark Tip => SoundTip is { } tip ? Landmark.Of(tip.Header) : SettledTip;

    /// <summary>The number of the block after <see cref="Tip"/>.</summary>
    internal ulong NextBlock => (SoundTip?.LastBlock ?? Settled.Block).Number + 1;

    /// <summary>The checkpoints on L1 that are part of the chain.</summary>
    internal IEnumerable<LandedCheckpoint> Sound => Landed.Where(static landed => landed.Skipped is null);

    /// <summary>How many proven checkpoints wait for their execution.</summary>
    internal int ProvenAhead => Landed.Count(one => one.Number >= Missing?.Number && one.ProvenIn is not null);

    /// <summary>Whether memory starts at a checkpoint that L1 has no longer.</summary>
    internal bool HasLostSettled => Settled.Block.Number > Math.Max(_firm.Number, start.Block.Number)
        && !Sound.Any(landed => landed.LastBlock == Settled.Block);

    /// <summary>L1's tip, if it is a prefix of a slot, which a lock can replace.</summary>
    internal LandedCheckpoint? Prefix =>
        _landed.CertifiedTip is { IsPrefix: true, ProvenIn: null } tip && tip.LastBlock.Number > Settled.Block.Number
            ? tip
            : null;

    private LandedCheckpoint? SoundTip => Landed.LastOrDefault(static landed => landed.Skipped is null);

    internal bool Has(Hash256 checkpoint) => Sound.Any(landed => landed.Header.Hash == checkpoint);

    /// <summary>Whether L1 takes no checkpoint of a slot any more: it has expired, or was rolled back.</summary>
    internal bool IsClosed(ulong slot) => slot < PostableFrom || _rolledBack.Exists(one => one.Slot == slot);

    /// <summary>Whether the slot has a checkpoint on L1 whose chunks are still to come.</summary>
    internal bool IsAwaited(ulong slot) =>
        Missing is { } missing && Sound.Any(landed => landed.Number >= missing.Number && landed.Header.Slot == slot);

    /// <summary>The newest slots before one that L1 has passed for good without a checkpoint.</summary>
    /// <returns>None while L1 has a checkpoint that is not in this chain yet.</returns>
    internal LapsedSlots LapsedBefore(ulong slot)
    {
        if (Missing is not null || SettledState is not { } settled || slot <= Settled.Slot)
        {
            return default;
        }

        // A checkpoint that only the settled block has can come back: its removal may be reorganised.
        ulong from = TipSlotBefore(slot) + 1 ?? 0;
        from = settled.TipSlot is { } tip && tip < slot ? Math.Max(from, tip + 1) : from;
        return new LapsedSlots(from, Math.Min(settled.LandsFrom, slot));
    }

    /// <summary>The last of the leading checkpoints that meet a condition, and end at a block or below it.</summary>
    internal LandedCheckpoint? FindLast(ulong block, Func<LandedCheckpoint, bool> condition) => Landed
        .TakeWhile(landed => landed.Skipped is null && landed.LastBlock.Number <= block && condition(landed))
        .LastOrDefault();

    /// <summary>The newest proven block.</summary>
    /// <param name="checkpoints">How many of the landed checkpoints are here.</param>
    internal BlockId FindProven(int checkpoints)
    {
        BlockId atStart = start.Proven ?? start.Block;
        BlockId proven = atStart.Number > _firm.Number ? atStart : _firm;
        BlockId? last = Landed.Take(checkpoints).TakeWhile(static landed => landed.ProvenIn is not null)
            .MaxBy(static landed => landed.LastBlock.Number)?.LastBlock;
        return last?.Number > proven.Number ? last.Value : proven;
    }

    // An L1 block is applied in steps, because the fork choice follows each of them.

    /// <summary>Starts on a block. It can still bring a checkpoint that expires with it.</summary>
    /// <returns>False if it is not the next one.</returns>
    internal bool TryBegin(L1Update.Block block)
    {
        if (!_landed.Follows(block))
        {
            return false;
        }

        LockedFrom = options.Late.FirstOpen(timetable.SlotAt(block.Timestamp) ?? 0);
        _landed.Begin(block.Id);
        return true;
    }

    /// <inheritdoc cref="LandedCheckpoints.Apply(RollupChange)"/>
    internal bool TryApply(RollupChange change)
    {
        bool isApplied = _landed.Apply(change);
        if (isApplied && change is RollupChange.CheckpointInvalidated { RolledBackSlot: { } slot })
        {
            _rolledBack.Add((slot, Head!.Value.Number));
        }

        return isApplied;
    }

    /// <summary>Moves <see cref="LockedFrom"/> to what the block after this one can take.</summary>
    internal void ExpireLocks(L1Update.Block block) => LockedFrom = options.Late.FirstOpen(SlotAfter(block));

    /// <summary>Moves <see cref="LandsFrom"/> to what the block after this one can take.</summary>
    internal void CloseWindows(L1Update.Block block)
    {
        (ulong next, ulong window) = (SlotAfter(block), (ulong)timetable.Timing.InclusionWindow);
        LandsFrom = next >= window ? next - window + 1 : 0;
    }

    /// <summary>Records the contract's state after a block.</summary>
    internal void End(L1Update.Block block) =>
        _blocks.Add(new(block.Id, LandsFrom, LockedFrom, TipSlotBefore(ulong.MaxValue), block.Inbox));

    /// <summary>Takes back the blocks above one. Which windows are closed is for the blocks to come to say.</summary>
    /// <returns>False where that one is below what is remembered.</returns>
    internal bool TryRewind(L1BlockRef ancestor)
    {
        if (!_landed.Rewind(ancestor))
        {
            return false;
        }

        _blocks.Rewind(ancestor.Number);
        (LockedFrom, LandsFrom) = (_blocks.Head?.LockedFrom ?? 0, 0);
        _rolledBack.RemoveAll(one => one.L1Block > ancestor.Number);
        return true;
    }

    /// <inheritdoc cref="LandedCheckpoints.Overrule"/>
    internal void Overrule(ulong? number) => _landed.Overrule(number);

    /// <summary>An L1 block is final.</summary>
    /// <param name="block">The L1 block.</param>
    /// <param name="checkpointed">The last block on L1 that is here.</param>
    /// <returns>The last checkpoint up to there whose proof is final; null for none.</returns>
    internal LandedCheckpoint? Finalize(L1BlockRef block, ulong checkpointed)
    {
        _landed.Finalize(block);
        _blocks.SettleThrough(block.Number);
        LandedCheckpoint? last = FindLast(checkpointed, landed => landed.ProvenIn?.Number <= block.Number);
        _firm = last?.LastBlock ?? _firm;
        return last;
    }

    /// <summary>The newest block whose proof is final, and beyond every veto if the contract has those.</summary>
    internal BlockId FindFinalized(bool hasVetoes) =>
        hasVetoes && _unchallenged.Number < _firm.Number ? _unchallenged : _firm;

    /// <summary>A block is beyond every veto.</summary>
    /// <param name="last">The block.</param>
    /// <param name="isNewlyProven">Whether this is the first news of its proof.</param>
    /// <returns>False if that was known.</returns>
    internal bool TryUnchallenge(BlockId last, out bool isNewlyProven)
    {
        bool isNew = last.Number > _unchallenged.Number;
        _unchallenged = isNew ? last : _unchallenged;

        // After a restart the checkpoints up to the start are not here, and their proofs move no tip.
        isNewlyProven = isNew && last.Number > _firm.Number && last.Number <= start.Block.Number;
        _firm = isNewlyProven ? last : _firm;
        return isNew;
    }

    /// <summary>Memory starts at the last chunk of a landed checkpoint now.</summary>
    internal void Settle(ChainChunk last)
    {
        LandedCheckpoint landed = Landed.First(checkpoint => checkpoint.LastBlock == last.Block);
        Settled = new ChainStart(
            last.Block, last.Slot, landed.Number, landed.Block, CheckpointHash: landed.Header.Hash,
            InHash: landed.Header.InHash);
    }

    /// <summary>Forgets the checkpoints up to one whose proof is final.</summary>
    internal void ForgetThrough(LandedCheckpoint last) => _landed.Settle(last.Number);

    internal void ForgetSettled() => _rolledBack.RemoveAll(one => one.Slot <= Settled.Slot);

    private ulong SlotAfter(L1Update.Block block) => timetable.SlotAt(block.Timestamp + timetable.Timing.L1Slot) ?? 0;

    private ulong? TipSlotBefore(ulong slot) =>
        Sound.LastOrDefault(landed => landed.Header.Slot < slot)?.Header.Slot ?? Settled.Slot;
}
