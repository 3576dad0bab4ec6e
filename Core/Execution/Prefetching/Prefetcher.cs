using System.Collections.Immutable;
using Cloud.Execution.Pool;
using Cloud.Execution.Processing;
using Cloud.Execution.State;

namespace Cloud.Execution.Prefetching;

/// <summary>Reads the state of transactions before their execution needs it, several at a time. Thread-safe.</summary>
/// <remarks>Nobody waits for it or gets a value from it, so it drops whatever is beyond its bounds.</remarks>
/// <param name="pool">The mempool.</param>
/// <param name="budget">When and how much to read.</param>
/// <param name="read">Reads for one transaction, with the reader's own EVM.</param>
/// <param name="faulted">Told of a bug or a disk's failure.</param>
internal sealed class Prefetcher(
    TransactionPool pool,
    PrefetchBudget budget,
    Action<BlockExecution, Transaction, Address> read,
    Action<Transaction, Exception> faulted) : IDisposable
{
    /// <summary>They wait for the disk most of the time, so they are not threads of the pool.</summary>
    internal const int MostReaders = 8;

    internal const int MostWaiting = 1024;

    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(5);

    // Also the lock of all fields and of the budget.
    private readonly Queue<Job> _jobs = [];
    private int _readers;
    private int _unfinished;
    private bool _isClosed;

    /// <summary>Transactions that wait or are being read.</summary>
    internal int Unfinished => Volatile.Read(ref _unfinished);

    public void Dispose()
    {
        lock (_jobs)
        {
            _isClosed = true;
            Monitor.PulseAll(_jobs);
        }
    }

    /// <summary>Offers a transaction that the mempool has taken. It counts only if it is about to pay.</summary>
    internal void Offer(PoolAdmission.Added added)
    {
        if (added is { IsPending: true, Replaced: null, Transaction: var transaction })
        {
            lock (_jobs)
            {
                if (budget.IsCold())
                {
                    Add(new Job(transaction, added.Sender, pool.IsAboutToPay));
                }
            }
        }
    }

    /// <summary>Offers the transactions of a flashblock or a chunk whose execution begins.</summary>
    /// <param name="transactions">In their order.</param>
    /// <param name="senders">Null for an invalid signature.</param>
    /// <param name="isWanted">False once the execution is over. Called on other threads.</param>
    internal void Offer(ImmutableArray<Transaction> transactions, Address?[] senders, Predicate<Transaction> isWanted)
    {
        lock (_jobs)
        {
            // The execution is at the first one before any reader.
            for (int i = 1; i < transactions.Length && budget.IsCold(); i++)
            {
                if (transactions[i].Deposit is null && senders[i] is { } sender)
                {
                    Add(new Job(transactions[i], sender, isWanted));
                }
            }
        }
    }

    private void Add(Job job)
    {
        if (_isClosed || _unfinished >= MostWaiting || !budget.TryCharge(job.Transaction, job.Sender))
        {
            return;
        }

        _jobs.Enqueue(job);
        Monitor.Pulse(_jobs);
        if (++_unfinished > _readers && _readers < MostReaders)
        {
            try
            {
                new Thread(Serve) { IsBackground = true, Name = "prefetch" }.UnsafeStart();
                _readers++;
            }
            catch (OutOfMemoryException exception)
            {
                // The process may start no more threads. The caller must still journal or execute its transaction.
                faulted(job.Transaction, exception);
            }
        }
    }

    private void Serve()
    {
        using BlockExecution runner = new();
        TimeSpan charged = default;
        while (Next() is var (transaction, sender, isWanted))
        {
            try
            {
                if (isWanted(transaction))
                {
                    read(runner, transaction, sender);
                }
            }
            catch (Exception exception) when (exception is StateUnavailableException or ObjectDisposedException)
            {
                // The chain has left that state, or the node has stopped.
            }
            catch (Exception exception)
            {
                faulted(transaction, exception);
            }

            TimeSpan used = ResourceUse.OfThread().Processor;
            lock (_jobs)
            {
                budget.ChargeProcessor(used - charged);
                charged = used;
                _unfinished--;
            }
        }
    }

    /// <returns>Null if the reader shall end.</returns>
    private Job? Next()
    {
        lock (_jobs)
        {
            do
            {
                for (; _jobs.TryDequeue(out Job job); _unfinished--)
                {
                    if (!_isClosed && budget.HasProcessor)
                    {
                        return job;
                    }
                }
            }
            while ((!_isClosed && Monitor.Wait(_jobs, Linger)) || _jobs.Count > 0);
            _readers--;
            return null;
        }
    }

    private readonly record struct Job(Transaction Transaction, Address Sender, Predicate<Transaction> IsWanted);
}
