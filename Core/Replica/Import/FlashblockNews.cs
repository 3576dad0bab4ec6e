using System.Collections.Immutable;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;

namespace Cloud.Replica.Import;

/// <summary>Tells everybody who relies on it of flashblocks that are shown, and of those that are taken back.</summary>
internal sealed class FlashblockNews(
    NodeJournal journal,
    BlockTree tree,
    CurrentView view,
    ProofBook proofs,
    AttestedFlashblocks attested,
    TransactionStatuses statuses,
    PoolFollower poolFollower)
{
    /// <summary>A flashblock is part of what is pending now.</summary>
    internal void Show(PendingSession session, Flashblock flashblock, DateTimeOffset now)
    {
        journal.Record(new NodeRecord.Shown(now, flashblock));
        PendingBlock block = session.Block!;
        int first = block.FirstNew;
        for (int i = first; i < block.Transactions.Length; i++)
        {
            Hash256 hash = block.Transactions[i].Hash;
            tree.Index.Add(in hash, block.Number);
        }

        proofs.Add(flashblock, block);
        poolFollower.Commit(session, first);
        journal.Raise(new ReplicaEvent.FlashblockShown(flashblock, block), now);
        journal.Raise(statuses.Preconfirmed(flashblock.Payload, now), now);
        view.Change();
        if (attested.TakeEarly(flashblock.Payload) is { } certificate)
        {
            Certify(certificate, now);
        }
    }

    /// <summary>Keeps the flashblock at which an unsigned chunk ends, for the voters on its adoption.</summary>
    /// <returns>Whether it is new here.</returns>
    internal bool KeepSeal(Flashblock flashblock, DateTimeOffset now)
    {
        bool isNew = proofs.TryAddSeal(flashblock);
        if (isNew)
        {
            journal.Record(new NodeRecord.Seal(now, flashblock));
        }

        return isNew;
    }

    /// <summary>A quorum has signed a chunk under construction up to a flashblock.</summary>
    /// <returns>Whether that says anything new here.</returns>
    internal bool Certify(FlashblockCertificate certificate, DateTimeOffset now)
    {
        ImmutableArray<Flashblock> covered = attested.Take(certificate);
        if (covered.IsEmpty)
        {
            return false;
        }

        journal.Record(new NodeRecord.FlashblockCertified(now, certificate));
        journal.Raise(new ReplicaEvent.FlashblockCertified(certificate), now);
        journal.Raise(statuses.Attested(certificate, covered, now), now);
        return true;
    }

    /// <summary>A chunk under construction is given up.</summary>
    internal void Withdraw(PendingSession session, DateTimeOffset now)
    {
        if (session.Block is { } block)
        {
            tree.Forget(block);
            poolFollower.Discard(block);
            attested.Forget(block.Slot, block.Chunk);
            ReplicaEvent.FlashblocksWithdrawn gone =
                new(block.Slot, block.Chunk, block.Number, block.Flashblocks.Length);
            journal.Raise(gone with { Block = block }, now);
            BreakReason reason = new BreakReason.FlashblockAbandoned(block.Slot, block.Chunk, null);
            journal.Raise(statuses.Abandoned(block.Slot, block.Chunk, reason, now), now);
        }

        view.Change();
    }
}
