using System.Collections.Immutable;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;

namespace Cloud.Replica.Node;

/// <summary>Tells everybody who relies on it of flashblocks that are shown, and of those that are taken back.</summary>
internal sealed class FlashblockNews(ReplicaParts parts)
{
    /// <summary>A flashblock is part of what is pending now.</summary>
    internal void Show(PendingSession session, Flashblock flashblock, DateTimeOffset now)
    {
        parts.Journal.Record(new NodeRecord.Shown(now, flashblock));
        PendingBlock block = session.Block!;
        int first = block.Counts.Length > 1 ? block.Counts[^2] : 0;
        for (int i = first; i < block.Transactions.Length; i++)
        {
            Hash256 hash = block.Transactions[i].Hash;
            parts.Tree.Index.Add(in hash, block.Number);
        }

        parts.Proofs.Add(flashblock, block);
        parts.PoolFollower.Commit(session, first);
        parts.Journal.Raise(new ReplicaEvent.FlashblockShown(flashblock, block), now);
        parts.Journal.Raise(parts.Statuses.Preconfirmed(flashblock.Payload, now), now);
        parts.View.Change();
        if (parts.Attested.TakeEarly(flashblock.Payload) is { } certificate)
        {
            Certify(certificate, now);
        }
    }

    /// <summary>A quorum has signed a chunk under construction up to a flashblock.</summary>
    /// <returns>Whether that says anything new here.</returns>
    internal bool Certify(FlashblockCertificate certificate, DateTimeOffset now)
    {
        ImmutableArray<Flashblock> covered = parts.Attested.Take(certificate);
        if (covered.IsEmpty)
        {
            return false;
        }

        parts.Journal.Record(new NodeRecord.FlashblockCertified(now, certificate));
        parts.Journal.Raise(new ReplicaEvent.FlashblockCertified(certificate), now);
        parts.Journal.Raise(parts.Statuses.Attested(certificate, covered, now), now);
        return true;
    }

    /// <summary>A chunk under construction is given up.</summary>
    internal void Withdraw(PendingSession session, DateTimeOffset now)
    {
        if (session.Block is { } block)
        {
            parts.Tree.Forget(block);
            parts.PoolFollower.Discard(block);
            parts.Attested.Forget(block.Slot, block.Chunk);
            parts.Journal.Raise(new ReplicaEvent.FlashblocksWithdrawn(block.Slot, block.Chunk, block.Number, block.Flashblocks.Length), now);
            BreakReason reason = new BreakReason.FlashblockAbandoned(block.Slot, block.Chunk, null);
            parts.Journal.Raise(parts.Statuses.Abandoned(block.Slot, block.Chunk, reason, now), now);
        }

        parts.View.Change();
    }
}
