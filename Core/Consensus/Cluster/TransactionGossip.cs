using System.Collections.Concurrent;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Execution.Inclusion;
using Cloud.Replica.Events;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Cluster;

/// <summary>
/// Sends the transactions that were submitted here to the other silos, and again while they stay in the pool: streams
/// may lose what they carry, above all when a silo dies.
/// </summary>
/// <remarks>
/// With certified batches they go to their producer alone the first time, and to nobody once they are stored.
/// </remarks>
internal sealed class TransactionGossip(
    IFeedSender streams,
    PipelineOptions options,
    ILocal<IReplicaReader> replica,
    IValidators validators,
    DutyScope scope)
{
    private const int ResentPerSender = 32;

    // Own transactions, and when they went out last.
    private readonly ConcurrentDictionary<Hash256, DateTimeOffset> _sent = new();
    private readonly List<byte[]> _next = [];
    private readonly SortedDictionary<Address, List<byte[]>> _routed = [];

    private bool Resends => options.ResendTransactionsAfter > TimeSpan.Zero;

    /// <summary>Queues a transaction that was submitted here, until <see cref="Flush"/> at the latest.</summary>
    internal void Add(ReplicaEvent.TransactionAccepted accepted, TransactionRoute route)
    {
        if (Resends)
        {
            _sent[accepted.Transaction.Hash] = scope.Now;
        }

        InclusionTerms terms = new(accepted.Anchor, accepted.Conditions);
        if (route is TransactionRoute.ToAll)
        {
            Add(_next, accepted.Transaction, terms);
        }
        else if (route is TransactionRoute.ToProducer { Member: var producer })
        {
            if (!_routed.TryGetValue(producer, out List<byte[]>? its))
            {
                _routed.Add(producer, its = []);
            }

            its.Add(AnchoredTransaction.Encode(accepted.Transaction.Raw, terms));
        }
    }

    internal void Flush()
    {
        Send(_next);
        foreach ((Address producer, List<byte[]> transactions) in _routed)
        {
            foreach (byte[][] part in transactions.Chunk(options.MaxTransactionsPerItem))
            {
                validators.Find(producer).Bundle([.. part]).Forget(scope.Runner);
            }
        }

        _routed.Clear();
    }

    /// <summary>
    /// Nobody knows which of the pool's transactions the others have: before this process started, while it fell
    /// behind, or when they come back from what only this silo may have seen.
    /// </summary>
    internal void SendAllAgain()
    {
        if (!Resends)
        {
            return;
        }

        foreach (Address sender in replica.Node.Pool.Senders())
        {
            // A queued one goes out once its nonce gap is filled, and nothing notes it then.
            (IReadOnlyList<Transaction> pending, IReadOnlyList<Transaction> queued) =
                replica.Node.Pool.Content(in sender);
            foreach (Transaction transaction in pending.Concat(queued))
            {
                _sent.TryAdd(transaction.Hash, DateTimeOffset.MinValue);
            }
        }
    }

    /// <summary>Sends again what stays in the pool.</summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(options.ResendTransactionsAfter / 2, scope.Time, cancellationToken);
            DateTimeOffset now = scope.Now;
            foreach (Hash256 hash in _sent.Keys)
            {
                if (!replica.Node.Pool.TryGet(in hash, out _))
                {
                    _sent.TryRemove(hash, out _);
                }
            }

            // In the order of nonces, and the first ones of each sender: others' pools hold few that wait for one
            // before them.
            List<byte[]> again = [];
            foreach (Address sender in replica.Node.Pool.Senders())
            {
                foreach (Transaction transaction in replica.Node.Pool.Content(in sender).Pending.Take(ResentPerSender))
                {
                    if (_sent.TryGetValue(transaction.Hash, out DateTimeOffset at)
                        && now - at >= options.ResendTransactionsAfter
                        && replica.Node.Batches?.PlaceOf(transaction.Hash) is null
                        && replica.Node.Pool.TermsOf(transaction.Hash) is { } terms)
                    {
                        _sent[transaction.Hash] = now;
                        Add(again, transaction, terms);
                    }
                }
            }

            Send(again);
        }
    }

    private void Add(List<byte[]> transactions, Transaction transaction, InclusionTerms terms)
    {
        transactions.Add(AnchoredTransaction.Encode(transaction.Raw, terms));
        if (transactions.Count >= options.MaxTransactionsPerItem)
        {
            Send(transactions);
        }
    }

    private void Send(List<byte[]> transactions)
    {
        if (transactions.Count > 0)
        {
            streams.Publish(FeedTopic.Transactions, [.. transactions]);
            transactions.Clear();
        }
    }
}
