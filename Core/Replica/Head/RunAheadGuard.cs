using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.Views;

namespace Cloud.Replica.Head;

/// <summary>Applies the <see cref="RunAheadRule"/> to this node's chain. The public members are thread-safe.</summary>
public sealed class RunAheadGuard
{
    /// <summary>
    /// After a pause of the process, the two checkpoints that were on their way to L1 look like a full backlog. L1
    /// gets so many slots to accept them before transactions are rejected. A new process gets as many to read L1.
    /// </summary>
    private const int GraceSlots = 2;

    private const long Never = -1;

    private readonly RunAheadRule _rule;
    private readonly ConsensusTimetable _timetable;
    private readonly BlockTree _tree;
    private readonly CurrentView _view;
    private readonly L1Inbox _inbox;
    private readonly TimeProvider _time;
    private readonly ulong _firstSlot;
    private long _stoppedSince = Never;
    private long _rejected;

    internal RunAheadGuard(
        RunAheadRule rule,
        ConsensusTimetable timetable,
        BlockTree tree,
        CurrentView view,
        L1Inbox inbox,
        TimeProvider time)
    {
        (_rule, _timetable, _tree, _view, _inbox, _time) = (rule, timetable, tree, view, inbox, time);
        _firstSlot = BuildingSlot;
    }

    /// <summary>The rollup's bounds.</summary>
    public BacklogRules Bounds => _rule.Bounds;

    /// <summary>The slot of the oldest locked checkpoint that is not on L1; null for none.</summary>
    public ulong? OldestSlot => _view.Value.Locks is [var first, ..] ? first.Checkpoint.Slot : null;

    /// <summary>The first slot above the backlog; 0 without a backlog.</summary>
    public ulong FirstUnlockedSlot => _view.Value.Locks is [.., var last] ? last.Checkpoint.Slot + 1 : 0;

    /// <summary>The backlog's length in slots.</summary>
    public ulong Slots => RunAheadRule.LengthAt(BuildingSlot, OldestSlot);

    /// <summary>How many transactions this process has rejected because the chain had stopped.</summary>
    public long Rejected => Interlocked.Read(ref _rejected);

    private ulong BuildingSlot => _timetable.BuildingSlotAt(_time.GetUtcNow()) ?? 0;

    /// <summary>Finds out whether the chain has stopped to wait for L1, and so rejects transactions.</summary>
    /// <returns>Null while it runs.</returns>
    public RunAheadStop? FindStop()
    {
        // Such a chain gets no further than one without a bound, and keeps transactions waiting as that one does.
        if (Bounds.MaxSlots <= GraceSlots)
        {
            return null;
        }

        ReplicaView view = _view.Value;
        ulong slot = BuildingSlot;
        ulong? newest = view.Pending?.Slot ?? view.Latest.Slot ?? view.CheckpointedSlot;
        if (newest >= slot || _rule.CheckDistance(slot, newest ?? 0, OldestSlot, _inbox.SeenUntil) is not { } stop)
        {
            Volatile.Write(ref _stoppedSince, Never);
            return null;
        }

        long since = Interlocked.CompareExchange(ref _stoppedSince, (long)slot, Never);
        bool needsNoGrace = view.Locks.Length > GraceSlots && slot >= _firstSlot + GraceSlots;
        return needsNoGrace || (since != Never && (long)slot >= since + GraceSlots) ? stop : null;
    }

    /// <summary>Like <see cref="FindStop"/>, and counts a rejected transaction. Thread-safe.</summary>
    internal RunAheadStop? Reject()
    {
        RunAheadStop? stop = FindStop();
        if (stop is not null)
        {
            Interlocked.Increment(ref _rejected);
        }

        return stop;
    }

    /// <summary>Checks a slot that this node would build. Called in turns only.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="parentSlot">The slot of the block that it builds on; null for genesis.</param>
    /// <param name="inHash">The running hash that this block names; null if its messages are not known.</param>
    internal RunAheadStop? CheckOwn(ulong slot, ulong? parentSlot, Hash256? inHash) => inHash is { } before
        ? Check(slot, parentSlot ?? 0, in before, _inbox.Choose(in before).InHash)
        : new RunAheadStop.MessagesUnknown();

    /// <summary>Checks a checkpoint that local validators would attest. Called in turns only.</summary>
    internal RunAheadStop? CheckProposed(CheckpointHeader header)
    {
        ExecutedBlock? parent = _tree.Find(header.BlockHash);
        while (parent is not null && parent.Number >= header.FirstBlock)
        {
            parent = _tree.Find(parent.Header.ParentHash);
        }

        if (parent is null)
        {
            return new RunAheadStop.MessagesUnknown();
        }

        // L1 may take back a message below a slot that has begun. No later one is due yet, so the slot can be kept.
        Hash256 before = _tree.InHashOf(parent);
        RunAheadStop? stop = Check(header.Slot, parent.Slot ?? _tree.Tips.Restart.Slot ?? 0, before, header.InHash);
        return stop is RunAheadStop.MessagesUnknown && header.InHash == before ? null : stop;
    }

    private RunAheadStop? Check(ulong slot, ulong parentSlot, in Hash256 before, in Hash256 after) =>
        _rule.CheckDistance(slot, parentSlot, OldestSlot, _inbox.SeenUntil)
        ?? _rule.CheckMessages(_inbox.Known, parentSlot, in before, in after);
}
