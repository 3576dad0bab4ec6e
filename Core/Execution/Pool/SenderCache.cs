using System.Runtime.CompilerServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;

namespace Cloud.Execution.Pool;

/// <summary>Senders by transaction hash, shared by pool, builder and verifier so that a process recovers each only once. Bounded; safe for use by several threads.</summary>
public sealed class SenderCache
{
    private const int ShardCount = 16;

    private readonly Shard[] _shards = new Shard[ShardCount];
    private long _recoveries;

    /// <summary>Makes an empty cache.</summary>
    /// <param name="capacity">About how many senders to keep, from 16; about 70 bytes each. A transaction is met for the last time when its checkpoint is read back from L1, which can take a minute.</param>
    public SenderCache(int capacity = 1 << 19)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, ShardCount);
        for (int i = 0; i < ShardCount; i++)
        {
            _shards[i] = new Shard(Math.Max(1, capacity / ShardCount / 2));
        }
    }

    /// <summary>How often a signature was recovered.</summary>
    public long Recoveries => Interlocked.Read(ref _recoveries);

    /// <summary>The sender of a transaction, recovered where it is not known yet. While one thread recovers it, others wait for it.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="sender">The sender, or zero where the result is false.</param>
    /// <returns>False where no key fits the signature.</returns>
    public bool TryGetSender(Transaction transaction, out Address sender)
    {
        if (transaction.KnownSender is { } own)
        {
            sender = own;
            return true;
        }

        Hash256 hash = transaction.Hash;
        Shard shard = ShardOf(in hash);
        if (!shard.TryGetOrBegin(in hash, waits: true, out Address? known))
        {
            Interlocked.Increment(ref _recoveries);
            Address? recovered = null;
            try
            {
                recovered = transaction.TryGetSender(out Address address) ? address : null;
            }
            finally
            {
                shard.End(in hash, recovered);
            }

            known = recovered;
        }
        else if (known is { } cached)
        {
            transaction.RememberSender(in cached);
        }

        sender = known ?? default;
        return known is not null;
    }

    /// <summary>Recovers the senders of many transactions on several threads.</summary>
    /// <param name="transactions">The transactions.</param>
    /// <param name="senders">Where the senders go, by index; null where no key fits. At least as long as the transactions.</param>
    /// <param name="maxThreads">Most threads to use, from 1.</param>
    /// <param name="cancellationToken">Gives up between two batches of recoveries.</param>
    public void Recover(IReadOnlyList<Transaction> transactions, Address?[] senders, int maxThreads, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(senders.Length, transactions.Count);
        ArgumentOutOfRangeException.ThrowIfLessThan(maxThreads, 1);
        int batches = (transactions.Count + Secp256k1Batch.MaxCount - 1) / Secp256k1Batch.MaxCount;
        if (maxThreads == 1 || batches < 2)
        {
            for (int batch = 0; batch < batches; batch++)
            {
                cancellationToken.ThrowIfCancellationRequested();
                RecoverBatch(transactions, senders, batch);
            }

            return;
        }

        ParallelOptions options = new() { MaxDegreeOfParallelism = maxThreads, CancellationToken = cancellationToken };
        Parallel.For(0, batches, options, batch => RecoverBatch(transactions, senders, batch));
    }

    /// <summary>Compares the known senders with libsecp256k1's, and corrects those that differ.</summary>
    /// <returns>Whether one differed. The fast paths are off then.</returns>
    internal bool Correct(IEnumerable<Transaction> transactions, CancellationToken cancellationToken)
    {
        bool isCorrected = false;
        foreach (Transaction transaction in transactions.Where(static each => each.Type != TransactionType.Deposit))
        {
            cancellationToken.ThrowIfCancellationRequested();
            Address? known = TryGetSender(transaction, out Address sender) ? sender : null;
            if (transaction.RecoverSenderAgain() != known)
            {
                isCorrected = true;
                FastPaths.TurnOff($"Transaction {transaction.Hash} had another sender than libsecp256k1 recovers.");
                ShardOf(transaction.Hash).Remove(transaction.Hash);
            }
        }

        return isCorrected;
    }

    private Shard ShardOf(in Hash256 hash) => _shards[Hash256.AsSpan(in hash)[0] & (ShardCount - 1)];

    private void RecoverBatch(IReadOnlyList<Transaction> transactions, Address?[] senders, int batch)
    {
        int first = batch * Secp256k1Batch.MaxCount;
        int end = Math.Min(transactions.Count, first + Secp256k1Batch.MaxCount);
        Batch room = default;
        Span<Transaction> begun = room;
        int count = 0;
        for (int i = first; i < end; i++)
        {
            // Who has begun some must not wait for another thread's: that one might wait for these.
            Transaction transaction = transactions[i];
            senders[i] = transaction.KnownSender;
            if (senders[i] is null && !ShardOf(transaction.Hash).TryGetOrBegin(transaction.Hash, waits: false, out senders[i]))
            {
                begun[count++] = transaction;
            }
            else if (senders[i] is { } cached)
            {
                // Receipts, statuses and the address index ask the transaction, which would recover it again.
                transaction.RememberSender(in cached);
            }
        }

        try
        {
            Interlocked.Add(ref _recoveries, count);
            Transaction.RecoverSenders(begun[..count]);
        }
        finally
        {
            foreach (Transaction transaction in begun[..count])
            {
                ShardOf(transaction.Hash).End(transaction.Hash, transaction.KnownSender);
            }
        }

        for (int i = first; i < end; i++)
        {
            senders[i] ??= TryGetSender(transactions[i], out Address sender) ? sender : null;
        }
    }

    [InlineArray(Secp256k1Batch.MaxCount)]
    private struct Batch
    {
        private Transaction _transaction;
    }

    /// <summary>Two generations: when the younger is full it becomes the older, and what was in the older and not asked for since is gone.</summary>
    private sealed class Shard(int generationSize)
    {
        private readonly object _gate = new();
        private readonly HashSet<Hash256> _running = [];
        private Dictionary<Hash256, Address> _young = [];
        private Dictionary<Hash256, Address> _old = [];
        private int _waiting;

        /// <summary>Finds the sender; or, where the result is false, leaves it to the caller to recover it and to call <see cref="End"/>. Who does not wait for another thread finds null.</summary>
        public bool TryGetOrBegin(in Hash256 hash, bool waits, out Address? sender)
        {
            lock (_gate)
            {
                while (true)
                {
                    if (_young.TryGetValue(hash, out Address found))
                    {
                        sender = found;
                        return true;
                    }

                    if (_old.TryGetValue(hash, out found))
                    {
                        Keep(in hash, in found);
                        sender = found;
                        return true;
                    }

                    bool isBegun = _running.Add(hash);
                    if (isBegun || !waits)
                    {
                        sender = null;
                        return !isBegun;
                    }

                    _waiting++;
                    Monitor.Wait(_gate);
                    _waiting--;
                }
            }
        }

        public void End(in Hash256 hash, Address? sender)
        {
            lock (_gate)
            {
                _running.Remove(hash);
                if (sender is { } address)
                {
                    Keep(in hash, in address);
                }

                if (_waiting > 0)
                {
                    Monitor.PulseAll(_gate);
                }
            }
        }

        public void Remove(in Hash256 hash)
        {
            lock (_gate)
            {
                _young.Remove(hash);
                _old.Remove(hash);
            }
        }

        private void Keep(in Hash256 hash, in Address sender)
        {
            if (_young.Count >= generationSize)
            {
                (_young, _old) = (_old, _young);
                _young.Clear();
            }

            _young[hash] = sender;
        }
    }
}
