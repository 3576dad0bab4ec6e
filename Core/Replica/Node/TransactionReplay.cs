using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Replica.Head;
using Cloud.Replica.Ingress;
using Cloud.Replica.Journaling;
using Cloud.Replica.Recovery;
using Cloud.Replica.Statuses;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Node;

/// <summary>Replays the journal's records about transactions, and then refills the mempool.</summary>
internal sealed class TransactionReplay(
    TurnQueue turns,
    NodeJournal journal,
    BlockTree tree,
    PendingChunks pending,
    PoolFollower poolFollower,
    TransactionStatuses statuses,
    TransactionTerms terms,
    SenderCache senders,
    TransactionIngress ingress,
    LostPromises promises)
{
    private readonly List<Transaction> _submitted = [];

    /// <summary>Handles a record again, if it is about a transaction.</summary>
    internal void Replay(NodeRecord record)
    {
        DateTimeOffset at = record.At;
        switch (record)
        {
            case NodeRecord.Submitted transaction:
                if (Transaction.Decode(transaction.Raw.Span, PendingChunks.BodyRules)
                        is TransactionDecoding.Decoded decoded
                    && senders.TryGetSender(decoded.Transaction, out Address sender))
                {
                    _submitted.Add(decoded.Transaction);
                    terms.Set(decoded.Transaction.Hash, transaction.Terms);
                    journal.Record(record);
                    journal.Raise(TransactionIngress.EventOf(decoded.Transaction, sender, transaction), at);
                    journal.Raise(statuses.Accepted(decoded.Transaction.Hash, at).Changes, at);
                }

                break;
            case NodeRecord.PromiseLost lost:
                promises.Break(lost.Transaction, at);
                break;
            case NodeRecord.Dropped dropped when statuses.Find(dropped.Transaction) is null:
                promises.Recall(dropped.Transaction, dropped.Reason, at);
                break;
            case NodeRecord.Dropped dropped:
                journal.Record(record);
                journal.Raise(statuses.Dropped(dropped.Transaction, dropped.Reason, at).Changes, at);
                break;
            default:
                break;
        }
    }

    internal void RefillPool()
    {
        foreach ((Hash256 hash, string reason) in poolFollower.Refill(tree, statuses, _submitted))
        {
            turns.Tell(now => ingress.Drop(in hash, reason, now));
        }

        if (pending.FindOn(tree.Head.Hash) is { } open)
        {
            poolFollower.Commit(open, 0);
        }
    }
}
