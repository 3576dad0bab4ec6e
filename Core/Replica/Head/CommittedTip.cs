using System.Collections.Immutable;
using Cloud.Protocol.Voting;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Journaling;

namespace Cloud.Replica.Head;

/// <summary>The committed tip that readers see. Called in turns only, also when the journal is replayed.</summary>
/// <remarks>
/// It goes back only with blocks that leave the chain, whose promises are reported as broken. A block that only loses
/// its place on L1 stays final, although the node may never have had its commit certificate.
/// </remarks>
internal sealed class CommittedTip(BlockTree tree, NodeJournal journal)
{
    /// <summary>Null where the rollup has no such tip.</summary>
    internal BlockId? Block { get; private set; } = tree.Tips.L1.PostsLate ? tree.Tips.Committed : null;

    /// <summary>The chain starts again at a settled block.</summary>
    internal void Restart() => Block = Block is null ? null : tree.Tips.Committed;

    /// <summary>Follows a step of the chain.</summary>
    /// <returns>Whether the tip has moved.</returns>
    internal bool Follow(ImmutableArray<ChainEffect> effects, DateTimeOffset now)
    {
        BlockId? before = Block;
        if (effects.OfType<ChainEffect.Pruned>().FirstOrDefault()?.Chunks[0].Header.Block is { } lost
            && Block is { } high && lost.Number <= high.Number)
        {
            Move(new(high, new BlockId(lost.Number - 1, lost.ParentHash), null, []), now);
        }

        if (Block is { } from && tree.Tips.Committed is { } to && to.Number > from.Number)
        {
            ViewCertificate? commits = tree.Tips.Final;
            Move(new(from, to, commits, commits is null ? [] : [.. tree.Tips.Checkpoints.Lineage(commits.Proposal.Head)
                .TakeWhile(header => header.FirstBlock + header.Chunks > from.Number + 1)]), now);
        }

        return Block != before;
    }

    private void Move(ReplicaEvent.CommitMoved moved, DateTimeOffset now)
    {
        Block = moved.To;
        journal.Raise(moved, now);
    }
}
