using System.Collections.Immutable;
using Cloud.Protocol.Primitives;

namespace Cloud.Replica.Chain;

public sealed partial class ChainTips
{
    /// <summary>Gives up chunks that no checkpoint proposal covers in time. It works while L1 is quiet.</summary>
    /// <param name="now">The present.</param>
    /// <returns>What was done, and what follows.</returns>
    public ChainStep Tick(DateTimeOffset now) => Tick(now, out _);

    /// <summary>The same, and names the blocks that were given up, without their descendants.</summary>
    internal ChainStep Tick(DateTimeOffset now, out ImmutableArray<Hash256> blocks)
    {
        blocks = [];
        while (LowestOverdue(now) is { } node)
        {
            blocks = blocks.Add(node.Block.Hash);
            BreakReason reason = GiveUpAfter(node.Chunk!.Slot).Reason;
            Remove(node);
            Choose(reason);
        }

        return Step(
            blocks.IsEmpty ? new ChainOutcome.Ignored(ChainIgnoreReason.NothingDue) : ChainOutcome.Accepted.Instance);
    }

    /// <summary>Repeats a tick from the journal.</summary>
    /// <remarks>
    /// A replay lacks the rivals of stored blocks. A slot whose checkpoint names such a rival would get the later
    /// deadline of a checkpoint that is still being fetched, so the clock alone does not repeat the tick.
    /// </remarks>
    internal ChainStep GiveUpAgain(ImmutableArray<Hash256> blocks, DateTimeOffset at)
    {
        foreach (Hash256 block in blocks)
        {
            if (_nodes.TryGetValue(block, out ChainNode? node) && node.Chunk is { Slot: var slot })
            {
                (DateTimeOffset deadline, BreakReason reason) = GiveUpAfter(slot);
                Remove(node);
                Choose(at > deadline ? reason : Orphaned(slot));
            }
        }

        return Step(ChainOutcome.Accepted.Instance);
    }

    private BreakReason.CheckpointMissing Orphaned(ulong slot) => new(slot, _timetable.Deadlines(slot).Orphaned);
}
