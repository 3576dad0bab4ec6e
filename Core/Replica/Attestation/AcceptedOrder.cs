using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Ordering;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Time;
using Cloud.Replica.Batches;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;
using Cloud.Replica.Verdicts;
using Cloud.Replica.Work;

namespace Cloud.Replica.Attestation;

/// <summary>Holds a slot's chunks to the order that the committee has accepted. Called in turns only.</summary>
internal sealed class AcceptedOrder(
    AcceptedLists lists,
    BatchStore store,
    BlockTree tree,
    PendingChunks pending,
    BlockRules rules,
    ConsensusTimetable timetable,
    IWorkRunner work,
    TimeProvider time,
    Action<ulong, Transaction, Exception> faulted)
{
    // The blocks that were executed once more, because they leave something out.
    private readonly Dictionary<Hash256, Repetition> _repeated = [];

    // The check of the open chunk so far. A worker takes it out while it goes on with it.
    private OrderReplay? _prefix;

    /// <summary>The slots with a chunk, sealed or open, that a later slot may still adopt.</summary>
    internal ImmutableArray<ulong> FindUnlocked() =>
    [
        .. tree.Blocks.Where(block => block.Number > tree.Tips.Bound.Number).Select(static block => block.Slot)
            .OfType<ulong>().Union(pending.Above(tree.Head.Hash).Select(static open => open.Slot)).Order(),
    ];

    /// <summary>Refuses a batch that no chunk can hold: it would only keep its transactions waiting.</summary>
    internal BatchRefusal? CheckLoad(BatchHeader batch)
    {
        ChunkLimits most = rules.In(batch.Round.Slot).LimitsAfter(default);
        return batch.Load is null || ChunkRoom.Holds(most, batch)
            ? null
            : new BatchRefusal(
                BatchFault.Malformed,
                $"it exceeds a chunk's {most.Gas} gas, {most.Transactions} transactions or {most.Data} bytes");
    }

    /// <summary>The place in a slot's order after the chain's head; null if the order here does not reach it.</summary>
    internal int? PlaceOfHead(ulong slot) =>
        lists.OrderOf(slot).PlaceAfter(BlocksOf(slot, tree.Head.Hash).SelectMany(HashesOf));

    /// <summary>A chunk's share, with room for the large batches that are due.</summary>
    internal ChunkLimits Widen(ulong slot, ChunkLimits share, ChunkLimits rest, DateTimeOffset now)
    {
        BatchTerms.Listing? listed = (lists.NewestOf(slot) ?? lists.Newest)?.Header.Listing;
        return ChunkRoom.Widen(
            share,
            rest,
            lists.FindPassed(slot, int.MaxValue).Select(static open => open.Header),
            store.FindWaiting().Select(static one => one.Header).Where(
                batch => listed?.HasPassed(batch) != true && batch.Expiry >= (ulong)now.ToUnixTimeMilliseconds()));
    }

    /// <summary>Makes a chunk take its transactions from the order.</summary>
    internal ChunkPlan Apply(ChunkPlan plan, ulong slot, IEnumerable<EmittedFlashblock> emitted)
    {
        FixedOrder order = lists.OrderOf(slot);
        Hash256[] included =
        [
            .. BlocksOf(slot, plan.Context.ParentHash).SelectMany(HashesOf),
            .. emitted.SelectMany(static flashblock => HashesOf(flashblock.Transactions)),
        ];
        return plan with
        {
            Ordering = order.After(IsExempt(slot) ? [] : included),
            MaxTransactionGas = Math.Max(plan.MaxTransactionGas, FixedOrder.MaxDueGas),
        };
    }

    /// <summary>Judges a block, the blocks of its slot below it, and earlier slots that it would adopt.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="hash">The block, or the parent of the open one.</param>
    /// <param name="open">A chunk under construction to judge as well; null for none.</param>
    internal List<Task<OrderVerdict>> Judge(ulong slot, Hash256 hash, PendingBlock? open)
    {
        if (IsExempt(slot))
        {
            return [];
        }

        if (open?.Chunk != 0 && tree.Find(in hash)?.Slot != slot)
        {
            return [Task.FromResult<OrderVerdict>(new OrderVerdict.Unknown())];
        }

        FixedOrder order = lists.OrderOf(slot);
        Stack<ExecutedBlock> ofSlot = BlocksOf(slot, hash);
        Hash256 parent = ofSlot.TryPeek(out ExecutedBlock? first) ? first.Header.ParentHash : hash;
        List<Task<OrderVerdict>> verdicts = tree.Tips.Uncertified.FirstOrDefault(one => one.Block.Hash == parent)
            is { Slot: var adopted }
            ? Judge(adopted, parent, null)
            : [];
        int from = 0;
        IEnumerable<Judged> blocks = ofSlot
            .Select(one => new Judged(
                slot, one.Proposal!.Header.Index, one.Hash, one.Header, one.Transactions, one.Used))
            .Concat(open is null ? [] : [new(slot, open.Chunk, open.Hash, open.Header, open.Transactions, open.Used)]);
        foreach (Judged block in blocks)
        {
            ImmutableArray<Hash256> included = [.. HashesOf(block.Transactions)];
            if (order.PlaceAfter(included, from) is not { } end)
            {
                return [Task.FromResult<OrderVerdict>(new OrderVerdict.Unknown())];
            }

            if (end - from > included.Length)
            {
                verdicts.Add(Repeat(block, order, from, included));
            }

            from = end;
        }

        return verdicts;
    }

    private static IEnumerable<Hash256> HashesOf(ExecutedBlock block) => HashesOf(block.Transactions);

    private static IEnumerable<Hash256> HashesOf(IEnumerable<Transaction> transactions) =>
        transactions.Where(static one => one.Type != TransactionType.Deposit).Select(static one => one.Hash);

    /// <summary>A release that had no lists may have begun the slot.</summary>
    private bool IsExempt(ulong slot) => timetable.FrameStart(slot) <= store.UndeclaredUntil;

    private Stack<ExecutedBlock> BlocksOf(ulong slot, Hash256 last)
    {
        Stack<ExecutedBlock> blocks = [];
        while (tree.Find(in last) is { } block && block.Slot == slot)
        {
            blocks.Push(block);
            last = block.Header.ParentHash;
        }

        return blocks;
    }

    private Task<OrderVerdict> Repeat(Judged block, FixedOrder order, int from, ImmutableArray<Hash256> included)
    {
        if (_repeated.TryGetValue(block.Hash, out Repetition? known) && !known.InTime.IsFaulted)
        {
            // A late exception is given out too, before the check runs again.
            return (_repeated[block.Hash] = known.Verdict.IsCompleted ? known with { InTime = known.Verdict } : known)
                .InTime;
        }

        // Nobody waits to the end for such a check, so each later flashblock would begin another beside it.
        bool isOpen = tree.Find(block.Hash) is null;
        bool isAbusive = block.Used.IsBeyondHonest(block.Header.GasLimit);
        if ((isOpen && isAbusive) || pending.FindParent(block.Header.ParentHash) is not { } parent)
        {
            return Task.FromResult<OrderVerdict>(new OrderVerdict.Unknown());
        }

        foreach (Hash256 gone in _repeated.Keys.Where(hash => tree.Find(in hash) is null).ToArray())
        {
            _repeated.Remove(gone);
        }

        (ulong slot, uint index) = (block.Slot, block.Index);
        ChunkContext context = rules.ContextOf(
            parent.Header, parent.Hash, slot, index, block.Header.FeeRecipient,
            pending.HashesAbove(parent.Hash, parent.Header.Number), block.Header.ExtraData) with
        {
            Deposits = L1Inbox.Leading(block.Transactions),
            Pace = block.Used.Pace,
        };
        Task<OrderVerdict> verdict = work.RunAsync(() => Task.FromResult(Check()));
        return (_repeated[block.Hash] = new(verdict, isAbusive ? AwaitInTimeAsync(verdict) : verdict)).InTime;

        OrderVerdict Check()
        {
            OrderReplay? replay = Interlocked.Exchange(ref _prefix, null);
            try
            {
                if (replay?.LeadsTo(order, parent.State, context, included) != true)
                {
                    replay?.Dispose();
                    replay = new(order, from, parent.State, context, (cause, error) => faulted(slot, cause, error));
                }

                if (replay.FindOmitted(included) is { } omitted)
                {
                    return new OrderVerdict.Omits(index, omitted);
                }

                replay = isOpen ? Interlocked.Exchange(ref _prefix, replay) : replay;
                return new OrderVerdict.Follows();
            }
            finally
            {
                replay?.Dispose();
            }
        }
    }

    /// <summary>Votes and skips wait for a verdict, and a faulty proposer's slow gas can take a whole slot.</summary>
    /// <remarks>Not for an honest block: without a verdict it is given up, if its slot is skipped.</remarks>
    private async Task<OrderVerdict> AwaitInTimeAsync(Task<OrderVerdict> verdict)
    {
        try
        {
            return await verdict.WaitAsync(timetable.Timing.Chunk, time);
        }
        catch (TimeoutException)
        {
            return new OrderVerdict.Unknown();
        }
    }

    private sealed record Repetition(Task<OrderVerdict> Verdict, Task<OrderVerdict> InTime);

    private sealed record Judged(
        ulong Slot, uint Index, Hash256 Hash, BlockHeader Header, ImmutableArray<Transaction> Transactions,
        ChunkLimits Used);
}
