using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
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
    internal (ulong Slot, Hash256 Parent)? Own { get; set; }

    /// <summary>Whether a chunk of an earlier slot would stand beside the running one.</summary>
    internal bool Refuses(ChunkHeader chunk, Hash256 block, DateTimeOffset now) =>
        HasOvertaken(chunk.Slot, now) && !IsBuiltOn(block, chunk.Slot);

    /// <summary>Whether a block would replace the open chunk of an earlier slot that still has time for it.</summary>
    internal bool IsEarly(ulong slot, ulong number, DateTimeOffset now) => pending.ToArray().Any(
        open => open.Slot < slot && open.Number >= number && HasTime(open.Slot, open.Chunk, now));

    /// <summary>Whether an open chunk can still be completed, so that no later slot may replace it.</summary>
    internal bool HasTime(ulong slot, uint chunk, DateTimeOffset now) =>
        now <= timetable.BetweenOperators.ReceiveDeadline(slot) && pending.Find(slot, chunk)?.IsBroken != true
        && !tree.Tips.IsOver(slot) && !(tree.Tips.Views.Newest?.View.Slot > slot);

    /// <summary>Whether attestations would turn the chain to a rival of an earlier slot's chunk.</summary>
    internal bool Refuses(ChunkCertificate attested, DateTimeOffset now) => HasOvertaken(attested.Slot, now)
        && tree.Blocks.Except(tree.Chain).Any(block => block.Proposal?.Header.Hash == attested.ChunkHash);

    /// <summary>Whether votes would end an earlier slot at another block than the one that is built on.</summary>
    internal bool Refuses(ViewCertificate votes, DateTimeOffset now)
    {
        if (votes.IsCommit || tree.Tips.Views.Newest?.View >= votes.View || !HasOvertaken(votes.View.Slot, now))
        {
            return false;
        }

        Hash256 end = tree.Tips.FindLastBlock(votes.Proposal) ?? default;
        return votes.Proposal.IsLast
            ? end != FindEndBefore(votes.View.Slot + 1)
            : !tree.Tips.IsAncestor(end, tree.Head.Hash) && !IsBuiltOn(end, votes.View.Slot);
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
            && !(tree.Tips.Views.Newest?.View.Slot >= later);
    }

    /// <summary>The block on which the slots from one on stand here, or else the head.</summary>
    private Hash256 FindEndBefore(ulong slot) =>
        tree.Chain.FirstOrDefault(block => block.Slot >= slot)?.Header.ParentHash
        ?? pending.Above(tree.Head.Hash).FirstOrDefault(block => block.Slot >= slot)?.Header.ParentHash
        ?? tree.Head.Hash;
}
