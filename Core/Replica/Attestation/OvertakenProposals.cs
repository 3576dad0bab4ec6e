using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;

namespace Cloud.Replica.Node;

/// <summary>Rule 4: a node backs a late proposal, or the later slot that it displaces, but not both.</summary>
/// <remarks>
/// A proposer begins although the slot before it is undecided, if it has seen nothing of that one. Whichever of the two
/// comes first here has the node's support. It runs in the replica's turns, which order them.
/// </remarks>
internal sealed class OvertakenProposals(BlockTree tree, PendingChunks pending, ConsensusTimetable timetable)
{
    // The undecided proposals of unseen slots that the validators here may have voted for.
    private volatile Proposal[] _approved = [];

    /// <summary>Whether a proposal would take the parent from a later slot that is shown here.</summary>
    internal bool Displaces(Proposal proposal)
    {
        if (!IsOfUnseenSlot(proposal))
        {
            return false;
        }

        ulong slot = proposal.View.Slot;
        Hash256? parent = tree.Chain.FirstOrDefault(block => block.Slot > slot)?.Header.ParentHash
            ?? pending.Above(tree.Head.Hash).FirstOrDefault(block => block.Slot > slot)?.Header.ParentHash;
        Hash256 head = tree.Tips.FindLastBlock(proposal) ?? default;
        return parent is { } below && head != below && (proposal.IsLast || !tree.Tips.IsAncestor(head, below));
    }

    /// <summary>The validators here may vote for these from now on.</summary>
    /// <remarks>Votes can be late, so each is kept for a slot beyond its deadline.</remarks>
    internal void Approve(IEnumerable<Proposal> proposals, DateTimeOffset now) => _approved =
    [
        .. _approved.UnionBy(proposals.Where(IsOfUnseenSlot), static proposal => proposal.Hash).Where(proposal =>
            now <= timetable.SyncedDeadline(proposal.View.Slot + 1)
            && !(tree.Tips.Views.Newest?.View >= proposal.View)),
    ];

    /// <summary>Whether <see cref="Contests"/> can be true. Thread-safe, so that attesting rarely waits.</summary>
    internal bool MayContest(ulong slot) => _approved.Any(proposal => proposal.View.Slot < slot);

    /// <summary>Whether an approved proposal would displace a slot that is shown here.</summary>
    internal bool Contests(ulong slot, DateTimeOffset now)
    {
        Approve([], now);
        return _approved.Any(proposal => proposal.View.Slot < slot && Displaces(proposal));
    }

    // A slot that was seen keeps its time, or a faulty successor could end it by beginning early.
    private bool IsOfUnseenSlot(Proposal proposal) =>
        proposal.View.Index == 0 && !pending.HasBegun(proposal.View.Slot);
}
