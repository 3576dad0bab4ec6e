using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using static Cloud.Protocol.Voting.ChainStanding;

namespace Cloud.Replica.ForkChoice;

/// <summary>
/// What the committee has decided above L1's last block: first the locked checkpoints, and then those of the newest
/// certified proposal. Each fork choice finds it anew.
/// </summary>
/// <param name="last">The last block on L1 that is here.</param>
/// <param name="onL1">The checkpoint that it ends.</param>
internal sealed class HeldChain(ChainNode last, Landmark onL1)
{
    private readonly HashSet<Hash256> _blocks = [];
    private readonly HashSet<ulong> _awaited = [];

    /// <summary>Its last block that is here.</summary>
    internal ChainNode Last { get; private set; } = last;

    /// <summary>The checkpoint that ends with that block.</summary>
    internal Landmark Top { get; private set; } = onL1;

    /// <summary>The last checkpoint that is on L1, or locked without a gap.</summary>
    internal Landmark Ground { get; private set; } = onL1;

    /// <summary>The next checkpoint, if its chunks are not here.</summary>
    internal CheckpointHeader? Lacking { get; private set; }

    /// <summary>Why other chunks are lost, if a lock has the last word.</summary>
    internal BreakReason.LockedOtherwise? Reason { get; private set; }

    /// <summary>The certified chain has ended the slots before this one.</summary>
    internal ulong PassedBefore { get; private set; }

    internal bool Has(Hash256 block) => _blocks.Contains(block);

    /// <summary>Whether a slot has a lock or a certified proposal whose chunks are still to come.</summary>
    internal bool Awaits(ulong slot) => _awaited.Contains(slot);

    /// <summary>Follows the checkpoints that can come next on L1, and prefers their chunks in the tree.</summary>
    internal void Follow(ChunkTree tree, KnownCheckpoints checkpoints, bool locksBind)
    {
        // Of two locks on one parent the later one counts: the committee has given up the other.
        Dictionary<Hash256, CheckpointHeader> children = checkpoints.Certified
            .TakeWhile(header => header.Slot >= Top.NextSlot).ToDictionary(static header => header.Parent);
        foreach (LockCertificate held in checkpoints.BindingLocks.Where(held => !checkpoints.IsLost(held.Checkpoint)))
        {
            children[held.Checkpoint.Parent] = held.Checkpoint;
        }

        while (children.GetValueOrDefault(Top.Hash) is { } header && !checkpoints.IsLost(header)
            && header.FirstBlock == Last.Block.Number + 1)
        {
            if (tree.Find(header.BlockHash) is not { } end)
            {
                Await(header, children);
                return;
            }

            List<ChainNode> path = end.PathAbove(Last);
            if (path is not [var first, ..] || first.Parent != Last)
            {
                return;
            }

            foreach (ChainNode step in path)
            {
                _blocks.Add(step.Block.Hash);
                step.Hold();
            }

            bool isLocked = locksBind && checkpoints.IsLocked(header);
            Reason = isLocked ? new BreakReason.LockedOtherwise(checkpoints.FindLock(header.Slot)!) : null;
            Ground = isLocked && Ground == Top ? Landmark.Of(header) : Ground;
            (Last, Top) = (end, Landmark.Of(header));
        }

        // A slot is over with its lock, and with a certified proposal that ends it or is of a later slot.
        PassedBefore = Ground.NextSlot;
        if (checkpoints.Views.Newest?.Proposal is Proposal newest && newest.Next.Slot > PassedBefore
            && (newest.Head == Top.Hash || checkpoints.IsRuledOutAbove(Top, newest.Head)))
        {
            (PassedBefore, Reason) = (newest.Next.Slot, null);
        }
    }

    private void Await(CheckpointHeader lacking, Dictionary<Hash256, CheckpointHeader> children)
    {
        Lacking = lacking;
        for (CheckpointHeader? header = lacking; header is not null; header = children.GetValueOrDefault(header.Hash))
        {
            _awaited.Add(header.Slot);
        }
    }
}
