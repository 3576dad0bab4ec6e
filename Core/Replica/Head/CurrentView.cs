using System.Collections.Immutable;
using Cloud.Replica.Blocks;
using Cloud.Replica.Journaling;
using Cloud.Replica.Views;

namespace Cloud.Replica.Head;

/// <summary>What readers see: a new immutable view after each turn that changes something.</summary>
internal sealed class CurrentView(IChainStorage storage, BlockTree tree, PendingChunks pending, L1Inbox inbox, NodeJournal journal)
{
    private ReplicaView? _view;
    private bool _isStale = true;

    /// <summary>The newest view. Safe for use by several threads.</summary>
    internal ReplicaView Value => Volatile.Read(ref _view)!;

    /// <summary>Messages from L1 that the next slot would consume.</summary>
    internal int WaitingDeposits { get; private set; }

    /// <summary>Whether flashblocks of the newest chunk are missing.</summary>
    internal bool IsDegraded { get; set; }

    internal CommittedTip Committed { get; } = new(tree, journal);

    internal void Change() => _isStale = true;

    internal void Show()
    {
        if (_isStale)
        {
            _isStale = false;
            ImmutableArray<PendingBlock> open = pending.Above(tree.Head.Hash);
            tree.Memory.CountOpen(open);
            Volatile.Write(ref _view, new ReplicaView(
                storage,
                tree.Index,
                tree.Chain,
                open,
                tree.Tips.Tips,
                tree.Tips.Landed.Count > 0 ? tree.Tips.Landed[^1].Number : tree.Tips.Restart.Checkpoint,
                tree.Tips.L1.Head,
                journal.LastSequence,
                IsDegraded)
            {
                Committed = Committed.Block,
                Views = tree.Tips.Checkpoints.Views,
                NeededFrom = tree.Tips.Checkpoints.NeededFrom,
                Locks = tree.Tips.Backlog,
                LastBeforeGap = tree.Tips.LastBeforeGap,
                Parked = tree.Parked,
                MissingLocked = tree.Tips.MissingLocked,
                Inbox = inbox.Known,
                Abandoned = tree.Abandoned,
                CheckpointedSlot = tree.Tips.CheckpointedSlot,
                SettledSlot = tree.Tips.Restart.Slot,
            });
            WaitingDeposits = inbox.CountWaiting(tree.InHashOf(tree.Head));
        }
    }
}
