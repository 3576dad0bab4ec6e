using Cloud.Execution.Pool;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Batches;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Node;

/// <summary>Journals batches and their certificates, and tells their transactions' senders and the builder of them. Called in turns only.</summary>
internal sealed class StoredBatches(
    BatchStore store,
    NodeJournal journal,
    TransactionStatuses statuses,
    TransactionPool pool,
    BlockTree tree,
    IChainStorage storage)
{
    /// <summary>When the next batch expires; null if none is stored.</summary>
    internal DateTimeOffset? NextExpiry => store.NextExpiry;

    /// <summary>Keeps a batch within its producer's budget. Both in one turn, so that two requests cannot pass the limit together.</summary>
    internal BatchRefusal? Admit(Batch batch, DateTimeOffset now)
    {
        BatchRefusal? refusal = store.CheckBudget(batch.Header, IsBuilt);
        if (refusal is null)
        {
            Keep(batch, now);
        }

        return refusal;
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
        if (store.Certify(certificate) is { } batch)
        {
            journal.Record(new NodeRecord.BatchCertified(now, certificate));
            journal.Raise(statuses.Stored(certificate, batch.Hashes, now), now);
            pool.Ranked(batch.Hashes.AsSpan());
        }
    }

    /// <summary>What was not built in time waits for another batch.</summary>
    internal void Expire(DateTimeOffset now)
    {
        IReadOnlyList<Batch> expired = store.Expire(now);
        if (expired.Count > 0)
        {
            journal.Record(new NodeRecord.BatchesExpired(now));
        }

        foreach (Batch batch in expired)
        {
            BreakReason reason = new BreakReason.BatchExpired(batch.Header);
            foreach (Hash256 transaction in batch.Hashes)
            {
                if (store.PlaceOf(transaction) is null)
                {
                    journal.Raise(statuses.Unstored(in transaction, reason, now), now);
                }
            }
        }
    }

    /// <summary>Nothing of it waits, and something is in a block: a batch of nothing but rubbish is charged until it expires.</summary>
    private bool IsBuilt(Batch batch) =>
        !batch.Hashes.Any(hash => statuses.Find(in hash) is { Status: TransactionStatus.Pending or TransactionStatus.Stored })
        && batch.Hashes.Any(hash => !tree.Index.Find(in hash).IsEmpty || storage.TryFindTransaction(in hash, out _));
}
