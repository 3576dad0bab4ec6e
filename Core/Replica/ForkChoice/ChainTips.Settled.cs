using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;
using static Cloud.Protocol.Voting.ChainStanding;

namespace Cloud.Replica.ForkChoice;

// What L1 rules out: checkpoints that it can never take, and slots whose windows a settled block has closed.
public sealed partial class ChainTips
{
    private readonly SettledL1 _settledL1;

    // Unsettled checkpoints that L1 has had, or whose lock has expired. What builds on one shares its fate.
    private readonly Dictionary<Hash256, CheckpointHeader> _former = [];

    // Expired locks, with the L1 block that ended each: the block that replaces it must be able to end them again.
    private readonly List<(LockCertificate Lock, ulong L1Block)> _expired = [];

    // Slots of checkpoints whose deposits a settled L1 block has displaced.
    private readonly HashSet<ulong> _displaced = [];

    // Slots whose committee L1 has drawn anew. A lock that is good for the new one still counts.
    private readonly HashSet<ulong> _voided = [];

    // What such a committee has adopted of an earlier epoch. A sound committee's certificate for it still counts.
    private readonly HashSet<CheckpointHeader> _disowned = [];

    // Slots at which L1 has rolled the chain back, with the L1 block that did it.
    private readonly List<(ulong Slot, ulong L1Block)> _rolledBack = [];

    private Landmark SettledTip => new(_settled.CheckpointHash, _rootSlot + 1 ?? 0);

    /// <summary>L1's newest checkpoint with good attestations and data. Its chunks may not be here.</summary>
    private Landmark L1Tip => SoundTip is { } tip ? Landmark.Of(tip.Header) : SettledTip;

    private LandedCheckpoint? SoundTip => _landed.All.LastOrDefault(static landed => landed.Skipped is null);

    /// <summary>The first slot whose checkpoint L1 can still take, with a lock if its contract takes those.</summary>
    private ulong PostableFrom => PostsLate ? _lockedFrom : LandsFrom;

    /// <summary>Whether L1 can never take a checkpoint, or has gone beyond it. False where that is not known.</summary>
    internal bool IsRuledOut(Hash256 checkpoint)
    {
        (Landmark tip, ulong next) = (L1Tip, (SoundTip?.LastBlock ?? _root.Block).Number + 1);
        List<Hash256> asked = [];
        bool isRuledOut;
        for (Hash256 at = checkpoint; !_ruledOut.TryGetValue(at, out isRuledOut);)
        {
            asked.Add(at);
            CheckpointHeader? header = FindHeader(at) ?? _former.GetValueOrDefault(at);
            isRuledOut = at != tip.Hash && (header is null
                ? at == _settled.CheckpointHash || HasExpired(at)
                : header.Slot < tip.NextSlot || IsLost(header)
                    || (header.FirstBlock <= next && header.Parent != tip.Hash));
            if (isRuledOut || header is null || at == tip.Hash)
            {
                break;
            }

            at = header.Parent;
        }

        asked.ForEach(hash => _ruledOut[hash] = isRuledOut);
        return isRuledOut;
    }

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

    /// <summary>The slots between a checkpoint and its parent; null if the parent is not known.</summary>
    internal SkippedSlots? FindPassed(ulong slot, Hash256 parent) =>
        (parent == _settled.CheckpointHash ? SettledTip.NextSlot : FindHeader(parent)?.Slot + 1) is { } from
            ? new SkippedSlots(from, slot, PostsLate ? LapsedBefore(slot) : new LapsedSlots(0, slot))
            : null;

    /// <summary>On an unknown parent, a checkpoint may pass any slot.</summary>
    /// <remarks>
    /// Until an expiry has settled, a reorganisation can bring a lock back, so nothing has lapsed. An expiry after the
    /// checkpoint's votes was no reason for them, and with short epochs there is always an unsettled one.
    /// </remarks>
    private SkippedSlots PassedBy(CheckpointHeader header)
    {
        ulong voted = Views.All.FirstOrDefault(known => known.Proposal.Checkpoints.Contains(header))?.View.Slot ?? 0;
        ulong expired = Math.Min(_lockedFrom, _options.Late.FirstOpen(Math.Max(voted, header.Slot) + 1));
        return FindPassed(header.Slot, header.Parent) is not { } passed ? new SkippedSlots(0, header.Slot, default)
            : passed.From < expired && _settledL1.Newest?.LockedFrom < expired ? passed with { Lapsed = default }
            : passed;
    }

    /// <summary>Whether a checkpoint whose header is forgotten has expired, as a proposal on top of it shows.</summary>
    private bool HasExpired(Hash256 checkpoint) =>
        Views.All.Any(known => known.Proposal.Base == checkpoint && known.Proposal.Previous?.Slot < PostableFrom);

    private bool IsLost(CheckpointHeader header) => IsClosed(header.Slot) || _displaced.Contains(header.Slot)
        || ((_voided.Contains(header.Slot) || IsDisowned(header)) && FindLock(header.Slot)?.Checkpoint != header);

    private bool IsDisowned(CheckpointHeader header) =>
        _disowned.Contains(header) && !Views.All.Any(known => known.Proposal.Checkpoints.Contains(header));

    /// <summary>Whether L1 takes no checkpoint of a slot any more: it has expired, or was rolled back.</summary>
    private bool IsClosed(ulong slot) => slot < PostableFrom || _rolledBack.Exists(one => one.Slot == slot);

    /// <summary>The slot of a checkpoint's parent if L1 lacks that one, and replaces a body only at its tip.</summary>
    private ulong? FindUnpostedParent(CheckpointHeader header) =>
        _options is { BacklogSlots: > 0, AwaitsParent: true }
        && FindHeader(header.Parent)?.Slot is { } slot && slot >= L1Tip.NextSlot
            ? slot
            : null;

    internal bool IsLanded(Hash256 checkpoint) =>
        _landed.All.Any(landed => landed.Skipped is null && landed.Header.Hash == checkpoint);

    /// <summary>Finds a locked or certified checkpoint whose deposits a settled block has displaced.</summary>
    /// <param name="firstChunkOf">The executed first chunk of a checkpoint; null where it is not here.</param>
    /// <returns>What to give to <see cref="Displace"/>; null for none.</returns>
    internal BreakReason.DepositsReorged? FindDisplaced(Func<CheckpointHeader, ChunkHeader?> firstChunkOf) =>
        _settledL1.Newest is { } settled
        && FirstBeyond(settled.Inbox).FirstOrDefault(header => IsDisplacedIn(settled.Inbox, header, firstChunkOf))
            is { } found
            ? new BreakReason.DepositsReorged(found.Slot, settled.Block)
            : null;

    /// <summary>Finds one that L1 can neither take nor rule out, because its inbox is too short.</summary>
    /// <remarks>A message that is only late has had until a settled block closed the checkpoint's window.</remarks>
    /// <param name="inbox">The inbox at L1's head.</param>
    /// <param name="firstChunkOf">The executed first chunk of a checkpoint; null where it is not here.</param>
    internal CheckpointHeader? FindAwaitingDeposit(Inbox inbox, Func<CheckpointHeader, ChunkHeader?> firstChunkOf) =>
        _settledL1.Newest is { } settled
            ? FirstBeyond(inbox).FirstOrDefault(header => header.Slot < settled.LandsFrom && !IsRuledOut(header.Hash)
                && settled.Inbox.CountAt(header.InHash) is null && !IsDisplacedIn(inbox, header, firstChunkOf))
            : null;

    /// <summary>The locked or certified checkpoints whose messages an inbox lacks, but not their parent's.</summary>
    private IEnumerable<CheckpointHeader> FirstBeyond(Inbox inbox) => !PostsLate
        ? []
        : _locks.Values.Select(static held => held.Checkpoint).Concat(Lineage(Views.Newest?.Proposal.Head ?? default))
            .Where(header => inbox.CountAt(header.InHash) is null && !_displaced.Contains(header.Slot)
                && FindInHashBefore(header) is { } before && inbox.CountAt(before) is not null);

    private Hash256? FindInHashBefore(CheckpointHeader header) =>
        header.Parent == _settled.CheckpointHash ? _settled.InHash : FindHeader(header.Parent)?.InHash;

    private bool IsDisplacedIn(
        Inbox inbox, CheckpointHeader header, Func<CheckpointHeader, ChunkHeader?> firstChunkOf) =>
        FindInHashBefore(header) is { } before
        && DisplacedDeposits.Exist(inbox, before, header.InHash, firstChunkOf(header)?.Transactions);

    /// <summary>Rules out a checkpoint, and abandons its chunks with all that builds on them.</summary>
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

    /// <summary>Rules out a checkpoint that a repair has left behind, and all that is certified on top of it.</summary>
    internal ChainStep Void(CheckpointHeader checkpoint, bool isAdopted)
    {
        _former[checkpoint.Hash] = checkpoint;
        _ = isAdopted ? _disowned.Add(checkpoint) : _voided.Add(checkpoint.Slot);
        Choose(null);
        return Step(ChainOutcome.Accepted.Instance);
    }

    /// <summary>Takes back the expiries and roll-backs of the L1 blocks above one.</summary>
    private void RewindExpiries(ulong l1Block)
    {
        _lockedFrom = _settledL1.Head?.LockedFrom ?? 0;
        foreach ((LockCertificate expired, _) in _expired.Where(one => one.L1Block > l1Block))
        {
            _locks.TryAdd(expired.Checkpoint.Slot, expired);
        }

        _expired.RemoveAll(one => one.L1Block > l1Block);
        _rolledBack.RemoveAll(one => one.L1Block > l1Block);
    }

    private ulong? TipSlotBefore(ulong slot) =>
        _landed.All.LastOrDefault(landed => landed.Skipped is null && landed.Header.Slot < slot)?.Header.Slot
        ?? _rootSlot;

    private void RecordHead(L1Update.Block block) =>
        _settledL1.Add(new(block.Id, LandsFrom, _lockedFrom, TipSlotBefore(ulong.MaxValue), block.Inbox));
}
