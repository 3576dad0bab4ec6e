using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.Journaling;
using Cloud.Replica.Statuses;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Head;

/// <summary>Keeps the pool at the head of the chain and at what is shown above it.</summary>
internal sealed class PoolFollower(
    TransactionPool pool,
    GenesisConfig genesis,
    BlockRules rules,
    Timetable timetable,
    NodeJournal journal,
    TurnQueue turns,
    TransactionTerms terms)
{
    // What has left the chain during a replay. It came with a chunk or a flashblock, and perhaps from nowhere else.
    private List<Transaction> _left = [];

    internal static PoolHead HeadOf(ExecutedBlock block, BlockRules rules) => new(
        block.Number,
        block.Hash,
        block.State,
        rules.BaseFeeAfter(block.Header),
        rules.At(block.Header.Timestamp).Genesis.GasLimit,
        rules.Chain.ForkAt(block.Header.Timestamp));

    internal void MoveHead(BlockTree tree, List<ExecutedBlock> removed, List<ExecutedBlock> added)
    {
        terms.OnHeadMoved(removed, tree.Chain);
        if (terms.HasEarly)
        {
            JournalEarlyTerms([.. added.SelectMany(static block => block.Transactions)]);
        }

        if (journal.IsReplaying)
        {
            _left.AddRange(removed.SelectMany(static block => block.Transactions));
        }
        else
        {
            pool.SetHead(
                HeadOf(tree.Head, rules),
                [.. removed.Select(PoolBlockOf)],
                [.. added.Select(PoolBlockOf)],
                removed.Count > 0 ? terms.Lost : null);
        }
    }

    /// <summary>Takes the transactions of a chunk under construction out of the pool, from one of them on.</summary>
    internal void Commit(PendingSession session, int first)
    {
        PendingBlock block = session.Block!;
        if (terms.HasEarly)
        {
            JournalEarlyTerms([.. block.Transactions.AsSpan()[first..]]);
        }

        if (!journal.IsReplaying && block.Number == pool.Head.Number + 1 && session.ParentHash == pool.Head.Hash)
        {
            pool.Commit(new PoolFlashblock(
                block.Number, block.Flashblocks.Length - 1, [.. block.Transactions.AsSpan()[first..]], block.State, [block.Changes[^1]])
            {
                RoomEach = RoomEachOf(block.Used, rules.In(session.Slot).Genesis.SlotLimits),
            });
        }
    }

    /// <summary>The chunk's transactions wait again.</summary>
    internal void Discard(PendingBlock block)
    {
        if (journal.IsReplaying)
        {
            _left.AddRange(block.Transactions);
        }
        else
        {
            pool.Discard(block.Number);
        }
    }

    /// <summary>Fills the pool after a restart.</summary>
    /// <returns>Those that it does not take any more, and why.</returns>
    internal List<(Hash256 Transaction, string Reason)> Refill(
        BlockTree tree, TransactionStatuses statuses, List<Transaction> submitted)
    {
        pool.SetHead(HeadOf(tree.Head, rules), [], []);
        HashSet<Hash256> inChain = [.. tree.Chain.SelectMany(block => block.Transactions).Select(transaction => transaction.Hash)];

        // An anchor that memory does not know is below it, and stays.
        HashSet<Hash256> lost = [.. terms.Lost, .. tree.Blocks.SelectMany(TransactionTerms.Of)];
        lost.ExceptWith(tree.Chain.SelectMany(TransactionTerms.Of));

        IEnumerable<Transaction> left = _left.Where(static one => one.Type != TransactionType.Deposit);
        _left = [];
        List<(Hash256, string)> refused = [];
        Transaction[] waiting =
        [
            .. submitted.Concat(left).DistinctBy(static one => one.Hash).Where(one => !inChain.Contains(one.Hash)
                && statuses.Find(one.Hash)?.Status
                    is TransactionStatus.Pending or TransactionStatus.Stored or TransactionStatus.Preconfirmed),
        ];
        foreach (Transaction transaction in InNonceOrder(waiting))
        {
            InclusionTerms its = terms.Find(transaction.Hash);
            if (its.Anchor is { } named && lost.Contains(named))
            {
                refused.Add((transaction.Hash, new DropReason.AnchorLost(named).Message));
            }
            else if (pool.Add(transaction, its, TermsOrigin.Returning)
                is PoolAdmission.Refused { Reason: not PoolRefusal.AlreadyKnown } refusal)
            {
                refused.Add((transaction.Hash, refusal.Reason.Message));
            }
        }

        return refused;
    }

    /// <summary>Sorts each sender's transactions among that sender's places.</summary>
    /// <remarks>The first nonce can have the newest record, and the pool holds few that wait behind a gap.</remarks>
    private static IEnumerable<Transaction> InNonceOrder(Transaction[] transactions)
    {
        Dictionary<Address, Queue<Transaction>> sorted = transactions.GroupBy(SenderOf).ToDictionary(
            static own => own.Key, static own => new Queue<Transaction>(own.OrderBy(static one => one.Nonce)));
        return transactions.Select(one => sorted[SenderOf(one)].Dequeue());

        // The pool refuses one without a sender.
        static Address SenderOf(Transaction one) => one.TryGetSender(out Address sender) ? sender : default;
    }

    /// <summary>Journals the terms that came ahead of these transactions, in the flush of their status.</summary>
    /// <remarks>It waits for the turn's end, because the events that follow belong to the current record.</remarks>
    private void JournalEarlyTerms(Transaction[] transactions) => turns.BeforeFlush(now =>
    {
        foreach (Transaction transaction in transactions)
        {
            if (terms.TakeEarly(transaction.Hash) is { } early)
            {
                journal.Record(new NodeRecord.Submitted(now, transaction.Raw, transaction.Hash, IsOwn: false, early));
            }
        }
    });

    /// <summary>A slot's room comes evenly over the time in which it is built.</summary>
    private TimeSpan RoomEachOf(in ChunkLimits used, SlotLimits slot)
    {
        double share = Math.Max(Math.Max(used.Gas / (slot.Gas + 1.0), used.Data / (slot.DataBytes + 1.0)), used.Transactions / (slot.Transactions + 1.0));
        return genesis.Timing.Chunk * (timetable.ChunksPerSlot * Math.Min(1, share) / Math.Max(1, used.Transactions));
    }

    private static PoolBlock PoolBlockOf(ExecutedBlock block) =>
        new(block.Number, block.Hash, block.Transactions, block.Changes is { } changes ? changes : null);
}
