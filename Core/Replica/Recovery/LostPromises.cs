using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Ingress;
using Cloud.Replica.Journaling;
using Cloud.Replica.Statuses;
using Cloud.Replica.Turns;
using Cloud.Replica.Views;

namespace Cloud.Replica.Recovery;

/// <summary>Finds promises that the node's data no longer holds, and reports each as broken.</summary>
internal sealed class LostPromises(
    ConsensusTimetable timetable,
    IChainStorage storage,
    BlockTree tree,
    TurnQueue turns,
    NodeJournal journal,
    TransactionStatuses statuses,
    TransactionHistories histories,
    TransactionReports reports,
    TransactionIngress ingress,
    CurrentView view) : IDisposable
{
    // A turn recovers the senders of so many transactions at most.
    private const int TurnSize = 256;

    // A transaction has up to seven entries. So the log is rewritten when about a third or more is obsolete.
    private const int EntriesPerStatus = 10;
    private const int SpareEntries = 50_000;

    // What the log had at the start and the journal had not. L1 or peers may still bring it back.
    private readonly Dictionary<Hash256, PromisedBlock> _missing = [];
    private PromiseLog? _log;
    private bool _isWriteDue;

    /// <summary>Whether a promise of the log is neither kept nor reported. Read in turns only.</summary>
    internal bool HasMissing => _missing.Count > 0;

    /// <summary>Compares a log with the replayed journal, and writes to it from now on. Called in a turn.</summary>
    /// <returns>How many promises are missing, without those of blocks below a snapshot.</returns>
    internal int Start(string file)
    {
        _log = new PromiseLog(file);
        foreach ((Hash256 hash, PromisedBlock block) in _log.Read())
        {
            if (IsReported(in hash, block))
            {
                Log(in hash, BlockOf(in hash));
            }
            else if (!(BlockOf(in hash) is { } actual && block.IsKeptBy(actual)))
            {
                _missing.Add(hash, block);
            }
        }

        histories.Added = Record;
        turns.Afterwards(_log.Write);
        return _missing.Values.Count(block => block.Number == 0 || block.Number >= storage.MissingBlocks);
    }

    /// <summary>Whether a transaction is in its promised block with a lower status. Called in turns only.</summary>
    internal bool LacksCertificates() =>
        _missing.Any(promise => BlockOf(promise.Key) is { } actual && promise.Value.LacksOnlyRankIn(actual));

    public void Dispose() => _log?.Dispose();

    /// <summary>Reports what is still missing, and returns what it can to the mempool. Not called in a turn.</summary>
    /// <param name="salvaged">Records of journals that were set aside.</param>
    /// <param name="reverted">Settled blocks that the chain does not have any more, oldest first.</param>
    /// <returns>How many promises were broken.</returns>
    internal async Task<int> ReportAsync(List<NodeRecord> salvaged, IEnumerable<Block> reverted)
    {
        Dictionary<Hash256, PromisedBlock> missing = await turns.AskAsync(_ => _missing.ToDictionary());
        int broken = 0;
        foreach (Promise[] some in ListPromises(salvaged, reverted, missing).Chunk(TurnSize))
        {
            broken += await turns.AskAsync(now => some.Count(promise => Report(promise, now)));
        }

        // What was dropped before a snapshot may have been sent again, and be in a block that is not back yet.
        await RecallAsync([.. salvaged.OfType<NodeRecord.Dropped>()
            .Where(drop => view.Value.CanSearchSince(drop.At))
            .Reverse().DistinctBy(static drop => drop.Transaction).Reverse()
            .Select(static drop => KeyValuePair.Create(drop.Transaction, drop.Reason))]);
        return broken;
    }

    /// <summary>Reports a locked chunk that the chain lacks, unless that is done. Not called in a turn.</summary>
    /// <remarks>Its transactions do not return to the mempool, because their conditions are unknown.</remarks>
    /// <returns>How many promises were broken.</returns>
    internal async Task<int> ReportLockedAsync(ChunkHeader chunk)
    {
        int broken = 0;
        foreach (Hash256[] some in chunk.Transactions.Chunk(TurnSize))
        {
            broken += await turns.AskAsync(now => some.Count(
                hash => !histories.Find(in hash).ToSteps().Any(static step => step.Broken is not null)
                    && Report(new(hash, PromisedBlock.Of(chunk.Block), default, default), now)));
        }

        return broken;
    }

    /// <summary>Takes over the newest drops of an earlier folder that displace none. Not called in a turn.</summary>
    internal async Task RecallAsync(KeyValuePair<Hash256, string>[] drops)
    {
        KeyValuePair<Hash256, string>[] fitting = await turns.AskAsync(
            _ => drops.Where(drop => statuses.Find(drop.Key) is null).TakeLast(statuses.RoomForDrops).ToArray());
        foreach (KeyValuePair<Hash256, string>[] some in fitting.Chunk(TurnSize))
        {
            await turns.AskAsync(now => some.Count(drop => Recall(drop.Key, drop.Value, now)));
        }
    }

    /// <summary>Journals a drop, unless the node knows the transaction. Called in turns only.</summary>
    internal bool Recall(Hash256 hash, string reason, DateTimeOffset now)
    {
        if (statuses.Find(in hash) is not null || _missing.ContainsKey(hash) || FindSettled(in hash) is not null)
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
            statuses.Find(in hash) is null && FindSettled(in hash) is { } block
                ? [new StatusChange(hash, reports.Find(in hash)?.Status ?? reports.StatusOf(block), reason, now)]
                : statuses.Lost(in hash, reason, now),
            now);
    }

    /// <summary>Lazily, so that only one turn's transactions are in memory.</summary>
    private static IEnumerable<Promise> ListPromises(
        List<NodeRecord> salvaged, IEnumerable<Block> reverted, Dictionary<Hash256, PromisedBlock> missing)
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
                yield return new(transaction.Hash, PromisedBlock.Of(block.Header), transaction.Raw, its);
            }
        }

        foreach (NodeRecord.Submitted submitted in salvaged.OfType<NodeRecord.Submitted>())
        {
            if (missing.Remove(submitted.Hash, out PromisedBlock block))
            {
                yield return new(submitted.Hash, block, submitted.Raw, submitted.Terms);
            }
        }

        foreach ((Hash256 hash, PromisedBlock block) in missing)
        {
            yield return new(hash, block, default, default);
        }
    }

    private bool Report(Promise promise, DateTimeOffset now)
    {
        Hash256 hash = promise.Transaction;

        // Such blocks cannot be searched until the history is back, and any of them can keep a promise of no block.
        bool isHidden = promise.Block.Number < storage.MissingBlocks;
        if (BlockOf(in hash) is null && !promise.Raw.IsEmpty)
        {
            ingress.Resubmit(promise.Raw, promise.Terms, now);
        }

        PromisedBlock? block = BlockOf(in hash);
        if (block is null && isHidden)
        {
            return false;
        }

        _missing.Remove(hash);
        if (block is { } actual && promise.Block.IsKeptBy(actual))
        {
            return false;
        }

        Break(hash, now, wasInBlock: promise.Block.Number > 0);
        return true;
    }

    /// <summary>A crash can come between the journal's record of a promise's end and the log's.</summary>
    /// <remarks>A promise without a stamp counts as made by the last step.</remarks>
    private bool IsReported(in Hash256 hash, PromisedBlock promised)
    {
        ImmutableArray<StatusEntry> steps = histories.Find(in hash).ToSteps();
        return steps.SkipWhile((step, at) => !(promised.IsOf(TimeOf(step.Status)) ?? at == steps.Length - 1))
            .Any(static step => step is { Broken: not null } or { Status: TransactionStatus.Dropped });
    }

    /// <summary>Where a transaction is now; null if it is dropped or unknown.</summary>
    private PromisedBlock? BlockOf(in Hash256 hash) =>
        statuses.Find(in hash)?.Status is { } status ? BlockOf(status)
        : FindSettled(in hash) is { } header ? PromisedBlock.Of(header)
        : null;

    private PromisedBlock? BlockOf(TransactionStatus status) =>
        statuses.BlockOf(status) is { } number ? PromisedBlock.Of(number, TimeOf(status), status) : null;

    /// <summary>A settled or parked block loses its statuses at once, and reaches the storage later.</summary>
    private BlockHeader? FindSettled(in Hash256 hash)
    {
        foreach (ulong number in tree.Index.Find(in hash))
        {
            int depth = (int)((long)number - (long)tree.Chain[0].Number);
            if (tree.Chain.ElementAtOrDefault(depth)?.Proposal?.Header is { } chunk
                && chunk.Transactions.Contains(hash))
            {
                return chunk.Block;
            }
        }

        return storage.TryFindTransaction(in hash, out Execution.Blocks.TransactionPlace place)
            ? storage.TryGetHeader(place.BlockNumber)
            : null;
    }

    /// <summary>The latest timestamp of a block that keeps a status's promise; null if it promises none.</summary>
    private ulong? TimeOf(TransactionStatus status) =>
        status is TransactionStatus.Ordered order ? timetable.ChunkTimestamp(order.List.Header.Round.Slot + 1, 0) - 1
        : status is TransactionStatus.Preconfirmed open ? timetable.ChunkTimestamp(open.Slot, open.Chunk)
        : TransactionStatuses.SealedPlaceOf(status) is { } place ? timetable.ChunkTimestamp(place.Slot, place.Chunk)
        : null;

    /// <summary>A lost promise stays in the log until it is reported, because the node may restart before.</summary>
    private void Log(in Hash256 hash, PromisedBlock? now)
    {
        bool isLost = _missing.TryGetValue(hash, out PromisedBlock lost) && !(now is { } at && lost.IsKeptBy(at));
        _log!.Add(in hash, isLost ? lost : now ?? PromisedBlock.Released);
    }

    private void Record(StatusChange change)
    {
        bool isLoss = change.Broken is BreakReason.DataLost;
        if (change.Broken is not null || change.Status is TransactionStatus.Pending or TransactionStatus.Ordered
            or TransactionStatus.Preconfirmed or TransactionStatus.Proposed or TransactionStatus.Attested
            or TransactionStatus.Locked or TransactionStatus.Dropped)
        {
            // A loss can come with the status of a settled block, which names no slot.
            Log(change.Transaction, isLoss ? BlockOf(change.Transaction) : BlockOf(change.Status));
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
                    _log.Add(transaction.Hash, PromisedBlock.Of(parked.Outline.Header.Block));
                }
            }

            foreach (Hash256 hash in statuses.Hashes.Concat(_missing.Keys))
            {
                Log(in hash, BlockOf(in hash));
            }

            _log.Replace();
        }
    }

    private long CountParked() => tree.Parked.Sum(static parked => (long)parked.Transactions);

    /// <summary>A transaction with its promised block, and with its bytes where they are known.</summary>
    private sealed record Promise(Hash256 Transaction, PromisedBlock Block, Bytes Raw, InclusionTerms Terms);
}
