using System.Collections.Immutable;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Time;
using Cloud.Replica.Attestation;
using Cloud.Replica.Batches;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Ingress;

/// <summary>Journals batches, lists and their certificates, and sets their transactions' statuses. In turns.</summary>
internal sealed class StoredBatches(
    BatchStore store,
    AcceptedLists lists,
    AcceptedOrder order,
    BatchRules rules,
    Timetable timetable,
    NodeJournal journal,
    TransactionStatuses statuses,
    BlockTree tree)
{
    private readonly ProducerDebts _debts = new(rules);

    // The number of the newest block that has repaid debts.
    private ulong _repaidThrough;

    // The head when Follow last ran; null if a list has been accepted since.
    private Hash256? _followed;

    private ulong? HeadSlot => tree.Head.Slot ?? tree.Tips.Restart.Slot;

    /// <summary>The chain's time: that of the newest accepted list, or the start of the head's slot.</summary>
    /// <remarks>No list of a slot that can still be executed has an earlier time. A clock would not say that.</remarks>
    private DateTimeOffset ChainTime
    {
        get
        {
            DateTimeOffset built = timetable.Consensus.FrameStart(HeadSlot ?? 0);
            return lists.Newest?.Header.Round is { } round
                && rules.TimeOfList(round, timetable.Consensus) is var listed && listed > built
                ? listed
                : built;
        }
    }

    /// <summary>When <see cref="Follow"/> has something to do; null if only the chain can bring that about.</summary>
    internal DateTimeOffset? NextDeadline(DateTimeOffset now) =>
        _followed != tree.Head.Hash ? now
        : lists.OpenSlots is [var oldest, ..] ? timetable.Deadlines(oldest).Orphaned.AddTicks(1)
        : null;

    /// <summary>Checks a batch against its producer's budgets, and adds a new batch to its debt.</summary>
    internal BatchRefusal? Charge(Batch batch, DateTimeOffset now) =>
        CheckRoom(batch) ?? (IsNewBatch(batch.Header) ? _debts.Charge(batch.Header, now) : null);

    /// <summary>Keeps a batch within its producer's budgets, in one turn so that two cannot pass together.</summary>
    internal BatchRefusal? Admit(Batch batch, DateTimeOffset now)
    {
        BatchRefusal? refusal = CheckRoom(batch);
        if (refusal is null)
        {
            Keep(batch, now);
        }

        return refusal;
    }

    /// <summary>Handles a record of the journal again, if it is about batches.</summary>
    internal void Replay(NodeRecord record)
    {
        DateTimeOffset at = record.At;
        switch (record)
        {
            case NodeRecord.BatchStored stored:
                Keep(stored.Batch, at);
                break;
            case NodeRecord.BatchCertified certified:
                Certify(certified.Certificate, at);
                break;
            case NodeRecord.BatchReleased released:
                Release(released.Batch, released.Slot, at);
                break;
            case NodeRecord.BatchesExpired expired:
                Expire(expired.ChainTime, expired.Unlocked, at);
                break;
            default:
                break;
        }
    }

    internal void Keep(Batch batch, DateTimeOffset now)
    {
        if (store.Add(batch))
        {
            journal.Record(new NodeRecord.BatchStored(now, batch));
        }
    }

    internal void Certify(BatchCertificate certificate, DateTimeOffset now)
    {
        if (store.Certify(certificate) is not { } batch)
        {
            return;
        }

        journal.Record(new NodeRecord.BatchCertified(now, certificate));
        if (BatchList.Of(batch) is { } accepted)
        {
            lists.Accept(certificate, accepted);
            _followed = null;
        }
        else
        {
            journal.Raise(statuses.Stored(certificate, batch.Hashes, now), now);
        }

        foreach ((BatchCertificate votes, BatchList list, int index, Batch next) in lists.Extend())
        {
            TransactionStatus.Ordered status = new(list.Certificates[index], next.Hashes, votes, list.Hashes);
            journal.Raise(statuses.Ordered(status, now), now);
            _followed = null;
        }
    }

    /// <summary>Releases the batches that the chain has passed, and removes those that its time has passed.</summary>
    internal void Follow(DateTimeOffset now)
    {
        _followed = tree.Head.Hash;
        RepayDebts();
        foreach (ulong slot in lists.OpenSlots)
        {
            bool isOver = HeadSlot > slot || now > timetable.Deadlines(slot).Orphaned
                || (tree.Head.Slot == slot && tree.Head.Proposal!.Header.IsLast);
            foreach (Batch batch in lists.FindPassed(slot, isOver ? int.MaxValue : order.PlaceOfHead(slot) ?? 0))
            {
                Release(batch.Header.Hash, slot, now);
            }
        }

        foreach (BatchHeader waiting in store.FindWaiting().Select(static certificate => certificate.Header))
        {
            if (lists.HasSkipped(waiting))
            {
                Release(waiting.Hash, null, now);
            }
        }

        // A later slot may still adopt a chunk without a lock, and members then check it against its lists.
        (DateTimeOffset chainTime, ImmutableArray<ulong> unlocked) = (ChainTime, order.FindUnlocked());
        lists.Unlocked = unlocked;
        Expire(chainTime, unlocked, now);
        lists.Forget(slot => timetable.Consensus.AttestationDeadline(slot) < chainTime && !unlocked.Contains(slot));
    }

    /// <summary>What a batch has not brought into a block waits for another batch.</summary>
    /// <param name="hash">The batch.</param>
    /// <param name="slot">The slot in which it was ordered; null if it never was.</param>
    /// <param name="now">The present.</param>
    internal void Release(Hash256 hash, ulong? slot, DateTimeOffset now)
    {
        journal.Record(new NodeRecord.BatchReleased(now, hash, slot));
        store.Release(in hash, wasOrdered: slot is not null);
        if (slot is not null)
        {
            lists.Pass(slot.Value, in hash);
        }

        if (store.Find(in hash).Batch is not { } batch)
        {
            return;
        }

        if (slot is { } of)
        {
            journal.Raise(statuses.Passed(of, batch, StatusByPlace, now), now);
        }

        Unstore(batch, new BreakReason.BatchExpired(batch.Header), now);
    }

    internal void Expire(DateTimeOffset chainTime, ImmutableArray<ulong> unlocked, DateTimeOffset now)
    {
        IReadOnlyList<Batch> expired = store.Expire(chainTime, unlocked);
        if (expired.Count > 0 || journal.IsReplaying)
        {
            journal.Record(new NodeRecord.BatchesExpired(now, chainTime, unlocked));
        }

        foreach (Batch batch in expired)
        {
            Unstore(batch, new BreakReason.BatchExpired(batch.Header), now);
        }
    }

    private bool IsNewBatch(BatchHeader header) => header.Listing is null && store.Find(header.Hash).Batch is null;

    private BatchRefusal? CheckRoom(Batch batch) =>
        order.CheckLoad(batch.Header) ?? store.CheckBudget(batch.Header, store.WasOrdered)
        ?? (IsNewBatch(batch.Header) ? store.CheckMemory(batch) : null);

    private void RepayDebts()
    {
        Hash256 hash = tree.Head.Hash;
        while (tree.Find(in hash) is { Slot: not null } block && block.Number > _repaidThrough)
        {
            _debts.Repay(block.Transactions.Sum(static transaction => transaction.Raw.Length));
            hash = block.Header.ParentHash;
        }

        _repaidThrough = tree.Head.Number;
    }

    private TransactionStatus StatusByPlace(Hash256 transaction) =>
        store.PlaceOf(transaction) is { Certificate: var other }
            ? new TransactionStatus.Stored(other, store.Find(other.Header.Hash).Batch!.Hashes)
            : TransactionStatus.Pending.Instance;

    private void Unstore(Batch batch, BreakReason reason, DateTimeOffset now)
    {
        foreach (Hash256 transaction in batch.Hashes.Where(hash => !store.Holds(hash)))
        {
            journal.Raise(statuses.Unstored(in transaction, reason, now), now);
        }
    }
}
