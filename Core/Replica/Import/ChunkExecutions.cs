using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Pool;
using Cloud.Execution.Verification;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Options;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Import;

/// <summary>Delivered chunks on their way to a verdict: from their flashblocks where those are here, or executed as a whole. Says what has to follow; the node does it.</summary>
internal sealed class ChunkExecutions(
    BlockTree tree,
    PendingChunks pending,
    RunningSlot running,
    L1Inbox inbox,
    TransactionPool pool,
    BlockRules rules,
    TargetJudge targets,
    ConsensusTimetable timetable,
    ReplicaOptions options,
    NodeJournal journal)
{
    private static readonly ChunkStep.Reject Overtaken =
        new(ChunkVerdict.TimedOut, "a later slot has begun in its place");

    // By header, since anybody's slot can have a false header for a block. The flag of the last chunk does not count.
    private readonly Dictionary<Hash256, ChunkWork> _works = [];

    internal ChunkWork? Find(ChunkHeader header) => _works.GetValueOrDefault(KeyOf(header));

    /// <summary>The works of all headers of a block.</summary>
    internal IEnumerable<ChunkWork> Of(Hash256 blockHash) => _works.Values.Where(work => work.BlockHash == blockHash);

    /// <summary>The same for two headers that differ only in whether they end their slot.</summary>
    internal static Hash256 KeyOf(ChunkHeader header) => header.WithLast(false).Hash;

    internal ChunkWork[] ToArray() => [.. _works.Values];

    /// <summary>Those that wait for something.</summary>
    internal ChunkWork[] Waiting(ChunkWorkState state, Func<ChunkWork, bool> isMeant) => Waiting(its => its == state, isMeant);

    /// <summary>Those that wait for one of several things.</summary>
    internal ChunkWork[] Waiting(Func<ChunkWorkState, bool> state, Func<ChunkWork, bool> isMeant) => [.. _works.Values.Where(work => state(work.State) && isMeant(work))];

    internal void Remove(ChunkWork work)
    {
        if (_works.GetValueOrDefault(work.Key) == work)
        {
            _works.Remove(work.Key);
        }
    }

    /// <summary>Takes a chunk that is not executed here yet, again where it was judged.</summary>
    internal ChunkWork Take(ChunkProposal proposal, in Hash256 blockHash, ChunkOrigin origin, DateTimeOffset now)
    {
        Hash256 key = KeyOf(proposal.Header);
        if (!_works.TryGetValue(key, out ChunkWork? work))
        {
            _works[key] = work = new ChunkWork(proposal, blockHash) { Key = key };
        }
        else if (work.State == ChunkWorkState.Done)
        {
            work.State = ChunkWorkState.Parent;
        }

        DateTimeOffset due = timetable.AttestationDeadline(proposal.Header.Slot);
        work.Deadline = (due > now ? due : now) + options.ExecutionPatience;
        work.Origin = origin > work.Origin ? origin : work.Origin;
        if (proposal.Bodies is { } bodies)
        {
            TakeBodies(work, bodies);
        }

        return work;
    }

    /// <summary>Whether a chunk's verdict has been kept long enough.</summary>
    internal bool HasExpired(ChunkWork work, DateTimeOffset now) =>
        work.State == ChunkWorkState.Done && now > work.Deadline + options.ExecutionPatience;

    /// <summary>Gives a chunk up that waited too long, or asks again for what it lacks.</summary>
    internal ChunkStep Tick(ChunkWork work, DateTimeOffset now)
    {
        if (work.State is ChunkWorkState.Done or ChunkWorkState.Execution || now <= work.Deadline || work.IsAgreed)
        {
            return work.State is ChunkWorkState.Bodies or ChunkWorkState.LateFlashblocks ? Advance(work, now) : ChunkStep.Wait.Instance;
        }

        return work.State switch
        {
            ChunkWorkState.Bodies => new ChunkStep.Reject(ChunkVerdict.TransactionsMissing, "the deadline passed"),
            ChunkWorkState.Deposits => new ChunkStep.Reject(
                ChunkVerdict.TimedOut,
                rules.FindObstacle(work.Header.Slot)
                    ?? $"this node has not synced the L1 inbox up to {work.Header.InHash}"),
            _ => new ChunkStep.Reject(ChunkVerdict.ParentNotFound, "the deadline passed"),
        };
    }

    /// <summary>Ends executions that the head has passed, since slow gas would take later slots' CPU.</summary>
    /// <remarks>A slot keeps its time, or a faulty successor could end it by beginning early.</remarks>
    internal void AbortPassed(DateTimeOffset now)
    {
        foreach (ChunkWork work in _works.Values)
        {
            ulong slot = work.Header.Slot;
            if (!work.IsAgreed && tree.Head.Slot > slot && now > timetable.BetweenOperators.SyncedDeadline(slot))
            {
                work.Abort?.Cancel();
            }
        }
    }

    internal DateTimeOffset? NextDeadline()
    {
        DateTimeOffset? next = null;
        foreach (ChunkWork work in _works.Values)
        {
            DateTimeOffset? due = work.State switch
            {
                ChunkWorkState.Done or ChunkWorkState.Execution => null,
                ChunkWorkState.Bodies when !work.IsPulling => work.NextPull,
                ChunkWorkState.LateFlashblocks => work.FlashblocksUntil,
                _ when work.IsAgreed => null,
                _ => work.Deadline.AddTicks(1),
            };
            next = due is not null && !(due >= next) ? due : next;
        }

        return next;
    }

    /// <summary>Takes a chunk as far as it comes now.</summary>
    internal ChunkStep Advance(ChunkWork work, DateTimeOffset now)
    {
        if (work.State is ChunkWorkState.Done or ChunkWorkState.Execution)
        {
            return ChunkStep.Wait.Instance;
        }

        ChunkHeader header = work.Header;
        if (tree.Find(header.Block.ParentHash) is not { } parent)
        {
            return Wait(work, ChunkWorkState.Parent);
        }

        if (tree.Tips.FindParent(header.Block.ParentHash) is not { } position)
        {
            return new ChunkStep.Reject(ChunkVerdict.ParentNotFound, "the parent left the chain");
        }

        if (header.Block.Number <= tree.Tips.Tips.Checkpointed.Number)
        {
            return new ChunkStep.Reject(ChunkVerdict.NumberTaken, $"block {header.Block.Number} is on L1");
        }

        if ((work.Origin != ChunkOrigin.Feed ? ChunkLink.CheckAgreed(timetable, position, header)
            : ChunkLink.Check(timetable, position, header)) is { } fault)
        {
            return new ChunkStep.Reject(ChunkVerdict.WrongLink, fault.ToString());
        }

        if (IsOvertaken(work, now))
        {
            return Overtaken;
        }

        if (!work.IsAgreed && !journal.IsReplaying && running.IsEarly(header.Slot, header.Block.Number, now))
        {
            work.FlashblocksUntil = now + ConsensusTimetable.ClockTolerance;
            return Wait(work, ChunkWorkState.LateFlashblocks);
        }

        DepositOutcome outcome = journal.IsReplaying ? L1Inbox.Nothing : inbox.Expect(tree.InHashOf(parent), header.Index, header.InHash);

        // The inbox forgets what proven checkpoints have consumed. Their proof vouches for their deposits.
        bool isChecked = journal.IsReplaying || (outcome is DepositOutcome.Unknown && IsProven(work));
        outcome = isChecked ? L1Inbox.Nothing : outcome;

        // Like its deposits, a chunk's rules come from L1. Without them a verdict could blame an honest producer.
        if (outcome is DepositOutcome.Unknown || (!journal.IsReplaying && rules.FindObstacle(header.Slot) is not null))
        {
            return Wait(work, ChunkWorkState.Deposits);
        }

        if (outcome is not DepositOutcome.Expected { Transactions: var deposits })
        {
            return new ChunkStep.Reject(ChunkVerdict.InHashMismatch, outcome.ToString());
        }

        // Validators would refuse its checkpoint, so the next proposer must not build on it.
        if (header.Index == 0 && !isChecked && !work.IsAgreed
            && inbox.FindLeftBehind(position.Slot, tree.InHashOf(parent), header.InHash) is { } censored)
        {
            return new ChunkStep.Reject(ChunkVerdict.InHashMismatch, censored.Cause);
        }

        ChunkStep? known = pending.Find(header.Slot, header.Index) switch
        {
            null => AwaitFlashblocks(work, now),
            { IsBroken: false } session when session.ParentHash == header.Block.ParentHash
                && (journal.IsReplaying || session.Deposits.SequenceEqual(deposits.Select(static one => one.Hash))) =>
                FromFlashblocks(session, work, now),
            _ => null,
        };
        if (known is not null)
        {
            return known;
        }

        foreach (Transaction deposit in deposits)
        {
            work.Bodies.TryAdd(deposit.Hash, deposit);
        }

        if (FindMissing(work) is { IsEmpty: false } missing)
        {
            work.State = ChunkWorkState.Bodies;
            if (work.IsPulling || now < work.NextPull)
            {
                return ChunkStep.Wait.Instance;
            }

            work.IsPulling = true;
            work.NextPull = now + options.Feed.BackOff(++work.Pulls);
            return new ChunkStep.Pull(missing);
        }

        // This is no evidence, because earlier releases built such chunks.
        if (!work.IsAgreed && !journal.IsReplaying && !BlockRules.IsPostable(
            header.Transactions.Length,
            rules.RawRoomAfter(pending.TransactionsOf(header.Slot, parent.Hash))
                - header.Transactions.Sum(hash => (long)work.Bodies[hash].Raw.Length)))
        {
            return new ChunkStep.Reject(ChunkVerdict.Unpostable, "its slot may not fit into a checkpoint's blobs");
        }

        if (isChecked)
        {
            // It was checked before it was journaled or proven.
            deposits = L1Inbox.Leading([.. header.Transactions.Select(hash => work.Bodies[hash])]);
        }

        work.State = ChunkWorkState.Execution;
        return new ChunkStep.Execute(RequestOf(work, parent, deposits, work.IsAgreed ? DateTimeOffset.MaxValue : work.Deadline), parent);
    }

    /// <summary>Takes what executing a chunk as a whole gave.</summary>
    internal ChunkStep Executed(ChunkWork work, ExecutedBlock parent, object result, DateTimeOffset now)
    {
        switch (result)
        {
            case OperationCanceledException when !work.IsAgreed:
            case VerificationResult.Valid when IsOvertaken(work, now):
                return Overtaken;
            case VerificationResult.Valid { Chunk.Used.IsUnprovable: true } when !work.IsAgreed && !journal.IsReplaying:
                return new ChunkStep.Reject(ChunkVerdict.Unprovable, "its slot would take second provers too long");
            case VerificationResult.Valid when !work.IsAgreed && !journal.IsReplaying
                && targets.Overcharges(work.Header.Block.ExtraData, parent.Header, parent.Used):
                return new ChunkStep.Reject(ChunkVerdict.Overcharged, "L1's prices do not explain its fee target");
            case VerificationResult.Valid { Chunk: var chunk }:
                if (pending.Find(work.Header.Slot, work.Header.Index) is { IsBroken: false, Block: { IsComplete: true } shown } session && shown.Hash == work.BlockHash)
                {
                    // The last flashblocks came meanwhile: others may stand on their state already.
                    return Accept(work, session, shown);
                }

                return tree.Seal(chunk.State, chunk.Header.Number) is { } state
                    ? new ChunkStep.Accept(Block(work.Proposal, chunk.Header, chunk.Hash, chunk.Transactions, chunk.Receipts, state, chunk.Changes, chunk.Used, parent))
                    : new ChunkStep.Reject(ChunkVerdict.ParentNotFound, "the parent's fork was discarded");
            case VerificationResult.StateMismatch mismatch:
                return new ChunkStep.Reject(ChunkVerdict.StateMismatch, $"{mismatch.Field}: expected {mismatch.Expected}, is {mismatch.Actual}", mismatch.Fault);
            case VerificationResult.FailedTransaction failed:
                return new ChunkStep.Reject(ChunkVerdict.InvalidTransaction, $"transaction {failed.Index}, {failed.Hash}: {failed.Reason}", failed.Fault);
            case VerificationResult.LimitsExceeded exceeded:
                return new ChunkStep.Reject(ChunkVerdict.LimitExceeded, $"{exceeded.Kind}: {exceeded.Used}, limit {exceeded.Limit}", exceeded.Fault);
            case VerificationResult.ParentUnknown:
                return new ChunkStep.Reject(ChunkVerdict.ParentNotFound, "the parent's fork was discarded");
            case OperationCanceledException:
            case VerificationResult.TransactionsMissing:
                work.State = ChunkWorkState.Bodies;
                return Advance(work, now);
            case Exception defect:
                // A defect here, or of the machine: never the producer's fault, and no reason to stop.
                return new ChunkStep.Reject(ChunkVerdict.InternalError, defect.Message);
            default:
                return new ChunkStep.Reject(ChunkVerdict.TimedOut, "the deadline passed while it was executed");
        }
    }

    /// <summary>The verdict on a chunk that holds, and that the chain does not take.</summary>
    internal ChunkStep.Reject Refused(ExecutedBlock block, ChainOutcome outcome) => new(
        outcome is ChainOutcome.WrongLink ? ChunkVerdict.WrongLink
            : outcome is ChainOutcome.ParentUnknown ? ChunkVerdict.ParentNotFound
            : block.Number <= tree.Tips.Tips.Checkpointed.Number || outcome is ChainOutcome.ContradictsL1 ? ChunkVerdict.NumberTaken
            : ChunkVerdict.TimedOut,
        outcome.ToString());

    /// <summary>Ends the work on a chunk, with the evidence where its producer is to blame.</summary>
    internal static ChunkCheck Finish(ChunkWork work, ChunkStep.Reject reject)
    {
        work.State = ChunkWorkState.Done;
        Evidence? evidence = ChunkCheck.EvidenceOf(work.Proposal, reject.Fault);
        return work.Check = new ChunkCheck(reject.Verdict, work.BlockHash, reject.Detail, evidence);
    }

    /// <summary>What to execute for somebody who wants a chunk executed for himself; null where the parent or the deposits are not here.</summary>
    internal VerificationRequest? Isolated(ChunkProposal proposal, DateTimeOffset deadline)
    {
        ChunkHeader header = proposal.Header;
        if (rules.FindObstacle(header.Slot) is not null || tree.Find(header.Block.ParentHash) is not { } parent)
        {
            return null;
        }

        ChunkWork work = new(proposal, header.Block.ComputeHash());
        if (proposal.Bodies is { } bodies)
        {
            TakeBodies(work, bodies);
        }

        foreach (Transaction transaction in tree.Find(work.BlockHash)?.Transactions ?? [])
        {
            work.Bodies.TryAdd(transaction.Hash, transaction);
        }

        foreach (Hash256 hash in header.Transactions)
        {
            if (!work.Bodies.ContainsKey(hash) && pool.TryGet(in hash, out Transaction? transaction))
            {
                work.Bodies.Add(hash, transaction);
            }
        }

        if (inbox.Expect(tree.InHashOf(parent), header.Index, header.InHash) is not DepositOutcome.Expected { Transactions: var deposits })
        {
            return null;
        }

        foreach (Transaction deposit in deposits)
        {
            work.Bodies.TryAdd(deposit.Hash, deposit);
        }

        return RequestOf(work, parent, deposits, deadline);
    }

    /// <summary>Takes those of some transactions that the chunk has.</summary>
    /// <returns>How many were not here.</returns>
    internal static int TakeBodies(ChunkWork work, ImmutableArray<Bytes> bodies)
    {
        int taken = 0;
        HashSet<Hash256> wanted = [.. work.Header.Transactions];
        foreach (Bytes body in bodies)
        {
            if (Transaction.Decode(body.Span, PendingChunks.BodyRules) is TransactionDecoding.Decoded decoded && wanted.Contains(decoded.Transaction.Hash)
                && work.Bodies.TryAdd(decoded.Transaction.Hash, decoded.Transaction))
            {
                taken++;
            }
        }

        return taken;
    }

    private bool IsOvertaken(ChunkWork work, DateTimeOffset now) =>
        !work.IsAgreed && !journal.IsReplaying && running.Refuses(work.Header, work.BlockHash, now);

    private bool IsProven(ChunkWork work) => work.IsAgreed && tree.Tips.Landed.Any(landed =>
        landed is { Skipped: null, ProvenIn: not null }
        && (landed.Header.Slot, landed.Header.InHash) == (work.Header.Slot, work.Header.InHash));

    private static ChunkStep.Wait Wait(ChunkWork work, ChunkWorkState state)
    {
        work.State = state;
        return ChunkStep.Wait.Instance;
    }

    /// <summary>Whether the chunk's flashblocks give it, or will: then it is not executed a second time. Null where they do not.</summary>
    private ChunkStep? FromFlashblocks(PendingSession session, ChunkWork work, DateTimeOffset now)
    {
        if (session.Block is { IsComplete: true } block)
        {
            // The block's hash does not cover the header's list, which derivation rebuilds from the bodies.
            return block.Hash == work.BlockHash
                && block.Transactions.Select(static one => one.Hash).SequenceEqual(work.Header.Transactions)
                ? Accept(work, session, block)
                : null;
        }

        // Only a run that has begun is sure to end. Queued flashblocks may never be ready.
        return session.IsExecuting ? Wait(work, ChunkWorkState.Flashblocks) : AwaitFlashblocks(work, now);
    }

    /// <summary>A chunk can be quicker than its last flashblocks. Whoever reads those shall have all; null where the wait is over, or of no use.</summary>
    private ChunkStep? AwaitFlashblocks(ChunkWork work, DateTimeOffset now)
    {
        if (work.Origin != ChunkOrigin.Feed || now > timetable.AttestationDeadline(work.Header.Slot))
        {
            return null;
        }

        if (work.FlashblocksUntil is { } until)
        {
            return now < until ? Wait(work, ChunkWorkState.LateFlashblocks) : null;
        }

        work.FlashblocksUntil = now + options.Feed.SealedPatience;
        if (options.Feed.SealedPatience <= TimeSpan.Zero)
        {
            return null;
        }

        work.State = ChunkWorkState.LateFlashblocks;
        return ChunkStep.AwaitFlashblocks.Instance;
    }

    private ChunkStep Accept(ChunkWork work, PendingSession session, PendingBlock block) =>
        tree.Find(session.ParentHash) is { } parent && tree.Seal(block.State, block.Number) is { } state
            ? new ChunkStep.Accept(Block(work.Proposal, block.Header, block.Hash, block.Transactions, block.Receipts, state, block.Changes, block.Used, parent,
                session.Second))
            : new ChunkStep.Reject(ChunkVerdict.ParentNotFound, "the parent's state is gone");

    private static ExecutedBlock Block(
        ChunkProposal proposal,
        BlockHeader header,
        in Hash256 hash,
        ImmutableArray<Transaction> transactions,
        ImmutableArray<Receipt> receipts,
        IStateLayer state,
        ImmutableArray<Execution.State.StateChanges> changes,
        in ChunkLimits used,
        ExecutedBlock parent,
        SecondExecution? second = null)
    {
        ChunkLimits before = BlockTree.UsedInSlot(parent, proposal.Header.Slot);
        return new ExecutedBlock
        {
            Header = header,
            Hash = hash,
            Proposal = new ChunkProposal(proposal.Context, proposal.Header, proposal.Signature, [.. transactions.Select(transaction => transaction.Raw)]),
            Transactions = transactions,
            Receipts = receipts,
            State = state,
            Changes = changes,
            Used = used,
            Second = second,
            UsedInSlot = new ChunkLimits(before.Gas + used.Gas, before.Transactions + used.Transactions, before.Data + used.Data),
        };
    }

    private VerificationRequest RequestOf(ChunkWork work, ExecutedBlock parent, ImmutableArray<Transaction> deposits, DateTimeOffset deadline)
    {
        ChunkHeader header = work.Header;
        ChunkLimits used = BlockTree.UsedInSlot(parent, header.Slot);
        return new VerificationRequest
        {
            Parent = parent.State,
            Context = rules.ContextOf(
                parent.Header, parent.Hash, header.Slot, header.Index, header.Block.FeeRecipient,
                pending.HashesAbove(parent.Hash, parent.Number), header.Block.ExtraData) with
            {
                Deposits = deposits,
                Pace = rules.PaceAfter(header.Slot, parent.Slot, parent.Used),
            },
            Limits = rules.In(header.Slot).LimitsAfter(in used),
            Header = header.Block,
            TransactionHashes = header.Transactions,
            Transactions = work.Bodies,
            Deadline = deadline,
        };
    }

    /// <summary>Collects the chunk's transactions from here.</summary>
    /// <returns>Those that are not here, as many as may be asked for at once.</returns>
    private ImmutableArray<Hash256> FindMissing(ChunkWork work)
    {
        ImmutableArray<Hash256>.Builder missing = ImmutableArray.CreateBuilder<Hash256>();
        PendingBlock? shown = pending.Find(work.Header.Slot, work.Header.Index)?.Block;
        foreach (Hash256 hash in work.Header.Transactions)
        {
            if (work.Bodies.ContainsKey(hash))
            {
                continue;
            }

            if (!journal.IsReplaying && pool.TryGet(in hash, out Transaction? transaction))
            {
                work.Bodies.Add(hash, transaction);
            }
            else if (shown?.Transactions.FirstOrDefault(known => known.Hash == hash) is { } known)
            {
                work.Bodies.Add(hash, known);
            }
            else if (missing.Count < options.MaxBodiesPerPull)
            {
                missing.Add(hash);
            }
        }

        return missing.DrainToImmutable();
    }
}
