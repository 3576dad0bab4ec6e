using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Journaling;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Turns;
using Cloud.Replica.Views;

namespace Cloud.Replica.Recovery;

/// <summary>Finds promises that the node's data no longer holds, and reports each as broken.</summary>
internal sealed class LostPromises(
    IChainStorage storage,
    BlockTree tree,
    TurnQueue turns,
    NodeJournal journal,
    TransactionStatuses statuses,
    TransactionHistories histories,
    TransactionReports reports,
    TransactionPool pool,
    TransactionIngress ingress,
    CurrentView view) : IDisposable
{
    // A turn recovers the senders of so many transactions at most.
    private const int TurnSize = 256;

    // A transaction has up to three entries, so the log is rewritten when about half of it is obsolete.
    private const int EntriesPerStatus = 6;
    private const int SpareEntries = 50_000;

    // What the log had at the start and the journal had not. L1 or peers may still bring it back.
    private readonly Dictionary<Hash256, ulong> _missing = [];
    private PromiseLog? _log;
    private bool _isWriteDue;

    /// <summary>Compares a log with the replayed journal, and writes to it from now on. Called in a turn.</summary>
    /// <returns>How many promises are missing.</returns>
    internal int Start(string file)
    {
        _log = new PromiseLog(file);
        foreach ((Hash256 hash, ulong block) in _log.Read())
        {
            // A crash can come between the journal's record of a broken promise and the log's.
            if (histories.Find(in hash).Last is not ({ Broken: not null } or { Status: TransactionStatus.Dropped })
                && !IsKept(in hash, block))
            {
                _missing.Add(hash, block);
            }
        }

        histories.Added = Record;
        return _missing.Count;
    }

    public void Dispose() => _log?.Dispose();

    /// <summary>Reports what is still missing, and returns what it can to the mempool. Not called in a turn.</summary>
    /// <param name="salvaged">Records of journals that were set aside.</param>
    /// <param name="reverted">Settled blocks that the chain does not have any more, oldest first.</param>
    /// <returns>How many promises were broken.</returns>
    internal async Task<int> ReportAsync(List<NodeRecord> salvaged, IEnumerable<Block> reverted)
    {
        Dictionary<Hash256, ulong> missing = await turns.AskAsync(_ => new Dictionary<Hash256, ulong>(_missing));
        int broken = 0;
        foreach (Promise[] some in ListPromises(salvaged, reverted, missing).Chunk(TurnSize))
        {
            broken += await turns.AskAsync(now => some.Count(promise => Report(promise, now)));
        }

        // What was dropped before a snapshot may be in one of the blocks that cannot be searched.
        ulong oldest = view.Value is { Oldest: > 0 } pruned
            ? pruned.FindHeader(pruned.Oldest)?.Timestamp ?? ulong.MaxValue
            : 0;
        await RecallAsync(salvaged.OfType<NodeRecord.Dropped>()
            .Where(drop => (ulong)drop.At.ToUnixTimeSeconds() > oldest)
            .Reverse().DistinctBy(static drop => drop.Transaction).Reverse()
            .Select(static drop => KeyValuePair.Create(drop.Transaction, drop.Reason)));
        return broken;
    }

    /// <summary>Takes over the drops of an earlier folder, with their reasons. Not called in a turn.</summary>
    internal async Task RecallAsync(IEnumerable<KeyValuePair<Hash256, string>> drops)
    {
        foreach (KeyValuePair<Hash256, string>[] some in drops.Chunk(TurnSize))
        {
            await turns.AskAsync(now => some.Count(drop => Recall(drop.Key, drop.Value, now)));
        }
    }

    /// <summary>Journals a drop, unless the node knows the transaction. Called in turns only.</summary>
    internal bool Recall(Hash256 hash, string reason, DateTimeOffset now)
    {
        if (statuses.Find(in hash) is not null || storage.TryFindTransaction(in hash, out _))
        {
            return false;
        }

        journal.Record(new NodeRecord.Dropped(now, hash, reason));
        journal.Raise(statuses.SetDropped(in hash, reason, now), now);
        return true;
    }

    /// <summary>Journals a broken promise, and emits it. Called in turns only.</summary>
    internal void Break(Hash256 hash, DateTimeOffset now, bool wasInBlock = false)
    {
        journal.Record(new NodeRecord.PromiseLost(now, hash));
        BreakReason reason = new BreakReason.DataLost { WasInBlock = wasInBlock };
        journal.Raise(
            statuses.Find(in hash) is null && storage.TryFindTransaction(in hash, out _)
                && reports.Find(in hash) is { } settled
                ? [new StatusChange(hash, settled.Status, reason, now)]
                : statuses.Lost(in hash, reason, now),
            now);
    }

    /// <summary>Lazily, so that only one turn's transactions are in memory.</summary>
    private static IEnumerable<Promise> ListPromises(
        List<NodeRecord> salvaged, IEnumerable<Block> reverted, Dictionary<Hash256, ulong> missing)
    {
        Dictionary<Hash256, InclusionTerms> terms = [];
        foreach (NodeRecord.Submitted submitted in salvaged.OfType<NodeRecord.Submitted>())
        {
            terms[submitted.Hash] = submitted.Terms;
        }

        foreach (Block block in reverted)
        {
            foreach (Transaction transaction in block.Transactions)
            {
                missing.Remove(transaction.Hash);
                InclusionTerms its = terms.GetValueOrDefault(transaction.Hash);
                yield return new(transaction.Hash, block.Header.Number, transaction.Raw, its, block.Header.Timestamp);
            }
        }

        Dictionary<(Hash256 Transaction, ulong Block), ulong?> times = [];
        foreach (ChunkHeader chunk in salvaged.OfType<NodeRecord.Executed>().Select(static one => one.Proposal.Header))
        {
            foreach (Hash256 hash in chunk.Transactions)
            {
                times[(hash, chunk.Block.Number)] = chunk.Block.Timestamp;
            }
        }

        foreach (NodeRecord.Submitted submitted in salvaged.OfType<NodeRecord.Submitted>())
        {
            if (missing.Remove(submitted.Hash, out ulong block))
            {
                ulong? time = times.GetValueOrDefault((submitted.Hash, block));
                yield return new(submitted.Hash, block, submitted.Raw, submitted.Terms, time);
            }
        }

        foreach ((Hash256 hash, ulong block) in missing)
        {
            yield return new(hash, block, default, default, times.GetValueOrDefault((hash, block)));
        }
    }

    private bool Report(Promise promise, DateTimeOffset now)
    {
        Hash256 hash = promise.Transaction;
        _missing.Remove(hash);
        if (BlockOf(in hash) is null
            && !promise.Raw.IsEmpty
            && (promise.Terms.Anchor is not { } anchor || view.Value.FindAnchor(in anchor) is not null)
            && pool.Add(promise.Raw.Span, promise.Terms) is PoolAdmission.Added added)
        {
            _ = ingress.HandleSubmission(added, promise.Terms, isOwn: true, now);
        }

        // After a roll-back or a prune, a block of a later slot has the promised number.
        if (IsKept(in hash, promise.Block) && !(view.Value.FindHeader(promise.Block)?.Timestamp > promise.Time))
        {
            return false;
        }

        Break(hash, now, wasInBlock: promise.Block != PromiseLog.Accepted);
        return true;
    }

    /// <summary>Blocks below a snapshot are proven, and cannot be searched until the history is back.</summary>
    private bool IsKept(in Hash256 hash, ulong promised) => BlockOf(in hash) is { } block
        ? promised == PromiseLog.Accepted || block == promised
        : promised != PromiseLog.Accepted && promised < storage.Oldest;

    private ulong? BlockOf(in Hash256 hash) => statuses.BlockOf(in hash)
        ?? (storage.TryFindTransaction(in hash, out Execution.Blocks.TransactionPlace place)
            ? place.BlockNumber
            : null);

    private void Record(StatusChange change)
    {
        if (change.Status is TransactionStatus.Pending or TransactionStatus.Preconfirmed
            or TransactionStatus.Proposed or TransactionStatus.Dropped)
        {
            _log!.Add(change.Transaction, statuses.BlockOf(change.Status) ?? PromiseLog.Released);
            if (!_isWriteDue)
            {
                _isWriteDue = true;
                turns.Afterwards(Write);
            }
        }
    }

    private void Write()
    {
        _isWriteDue = false;
        _log!.Write();
        if (_log.Count > SpareEntries
            && _log.Count > (EntriesPerStatus * (statuses.Count + _missing.Count + CountParked())) + SpareEntries)
        {
            // Parked transactions have no status in memory, and L1 cannot bring them back.
            foreach (ParkedChunk parked in tree.Parked.Where(static parked => parked.Transactions > 0))
            {
                foreach (Transaction transaction in storage.TryGetBlock(parked.Block.Number)!.Transactions)
                {
                    _log.Add(transaction.Hash, parked.Block.Number);
                }
            }

            foreach ((Hash256 hash, ulong block) in statuses.Blocks.Concat(_missing))
            {
                _log.Add(in hash, block);
            }

            _log.Replace();
        }
    }

    private long CountParked() => tree.Parked.Sum(static parked => (long)parked.Transactions);

    /// <summary>A transaction with its promised block, and with its bytes and time where they are known.</summary>
    private sealed record Promise(Hash256 Transaction, ulong Block, Bytes Raw, InclusionTerms Terms, ulong? Time);
}
