using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;

namespace Cloud.Replica.Head;

/// <summary>Rule 5: only what is final takes the parent from a slot that has begun and waits for its votes.</summary>
/// <remarks>
/// Its proposer cannot sign its flashblocks again on another block. The tallies repeat what is refused here, and it is
/// taken once the slot is certified or overdue. It runs in the replica's turns.
/// </remarks>
internal sealed class RunningSlot(BlockTree tree, PendingChunks pending, ConsensusTimetable timetable)
{
    /// <summary>The slot that a proposer here has begun, with its parent. It may have shown nothing yet.</summary>
    internal OwnSlot? Own { get; set; }

    /// <summary>A proposer here builds a slot's first chunk. A stalled one takes no later slot's place back.</summary>
    internal OwnSlot Begin(ulong slot, Hash256 parent, DateTimeOffset now)
    {
        OwnSlot begun = Own is { HasGivenWay: false } same && (same.Slot, same.Parent) == (slot, parent)
            ? same
            : new(slot, parent);

        // A slot whose frame is still to come has begun before the clock went back.
        if (Own is not { } own || own.Slot <= slot || now < timetable.FrameStart(own.Slot))
        {
            Own = begun;
        }

        return begun;
    }

    /// <summary>Whether a proposer here has begun a later slot, which would replace this one's flashblocks.</summary>
    /// <remarks>It has no deadline, because both builds can stall for any time.</remarks>
    internal bool IsDisplaced(ulong slot) =>
        Own is { HasGivenWay: false } own && own.Slot > slot && FindEndBefore(own.Slot) == own.Parent;

    /// <summary>Whether a slot that is built here keeps its place. The next one gives way until it signs.</summary>
    /// <remarks>It gives way to no flashblock from outside, or a faulty proposer could end all its windows.</remarks>
    internal bool KeepPlace(ulong slot)
    {
        if (Own is { } next && next.Slot == slot + 1 && next.TryGiveWay())
        {
            Own = null;
        }

        return !IsDisplaced(slot);
    }

    /// <summary>Whether a chunk of an earlier slot would stand beside the running one.</summary>
    internal bool Refuses(ChunkHeader chunk, Hash256 block, DateTimeOffset now) =>
        HasOvertaken(chunk.Slot, now) && !IsBuiltOn(block, chunk.Slot);

    /// <summary>Whether a block would replace the open chunk of an earlier slot that still has time for it.</summary>
    internal bool IsEarly(ulong slot, ulong number, DateTimeOffset now) => pending.ToArray().Any(
        open => open.Slot < slot && open.Number >= number && HasTime(open.Slot, open.Chunk, now));

    /// <summary>Whether an open chunk can still be completed, so that no later slot may replace it.</summary>
    internal bool HasTime(ulong slot, uint chunk, DateTimeOffset now) =>
        now <= timetable.BetweenOperators.ReceiveDeadline(slot) && pending.Find(slot, chunk)?.IsBroken != true
        && !tree.Tips.IsOver(slot) && !(tree.Tips.Checkpoints.Views.Newest?.View.Slot > slot);

    /// <summary>Whether attestations would turn the chain to a rival of an earlier slot's chunk.</summary>
    internal bool Refuses(ChunkCertificate attested, DateTimeOffset now) => HasOvertaken(attested.Slot, now)
        && tree.Blocks.Except(tree.Chain).Any(block => block.Proposal?.Header.Hash == attested.ChunkHash);

    /// <summary>Whether votes would end an earlier slot at another block than the one that is built on.</summary>
    internal bool Refuses(ViewCertificate votes, DateTimeOffset now)
    {
        if (votes.IsCommit || tree.Tips.Checkpoints.Views.Newest?.View >= votes.View
            || !HasOvertaken(votes.View.Slot, now))
        {
            return false;
        }

        Hash256 end = tree.Tips.Checkpoints.FindLastBlock(votes.Proposal) ?? default;
        return votes.Proposal.IsLast
            ? end != FindEndBefore(votes.View.Slot + 1)
            : !tree.Tips.Tree.IsAncestor(end, tree.Head.Hash) && !IsBuiltOn(end, votes.View.Slot);
    }

    /// <summary>Whether a later slot's flashblocks stand on a block that only lacks its seal.</summary>
    private bool IsBuiltOn(Hash256 block, ulong slot) =>
        pending.Above(tree.Head.Hash).SkipWhile(shown => shown.Hash != block).Any(shown => shown.Slot > slot);

    private bool HasOvertaken(ulong slot, DateTimeOffset now)
    {
        if (Own is { } own && IsRunning(own.Slot) && FindEndBefore(own.Slot) == own.Parent)
        {
            return true;
        }

        // A slot that was seen keeps its time, or a faulty successor could end it by beginning early.
        return IsRunning(pending.Above(tree.Head.Hash).LastOrDefault()?.Slot ?? tree.Head.Slot ?? 0)
            && (now > timetable.BetweenOperators.SyncedDeadline(slot)
                || !(pending.HasBegun(slot) || tree.Chain.Any(block => block.Slot == slot)));

        bool IsRunning(ulong later) => later > slot && now <= timetable.BetweenOperators.SyncedDeadline(later)
            && !(tree.Tips.Checkpoints.Views.Newest?.View.Slot >= later);
    }

    /// <summary>The block on which the slots from one on stand here, or else the head.</summary>
    private Hash256 FindEndBefore(ulong slot) =>
        tree.Chain.FirstOrDefault(block => block.Slot >= slot)?.Header.ParentHash
        ?? pending.Above(tree.Head.Hash).FirstOrDefault(block => block.Slot >= slot)?.Header.ParentHash
        ?? tree.Head.Hash;
}

/// <summary>A slot that a proposer here has begun. It either signs on its parent, or gives way.</summary>
/// <remarks>Safe for several threads, so that the first flashblock waits for no turn before it is signed.</remarks>
internal sealed class OwnSlot(ulong slot, Hash256 parent)
{
    private Stage _stage;

    private enum Stage
    {
        Building,
        Signing,
        GivenWay,
    }

    internal ulong Slot => slot;

    internal Hash256 Parent => parent;

    internal bool HasGivenWay => _stage == Stage.GivenWay;

    internal bool TrySign() => TryMove(Stage.Signing);

    internal bool TryGiveWay() => TryMove(Stage.GivenWay);

    private bool TryMove(Stage next) =>
        Interlocked.CompareExchange(ref _stage, next, Stage.Building) is var before
        && (before == Stage.Building || before == next);
}
