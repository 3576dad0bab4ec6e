using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Verification;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Flashblocks;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Journaling;

namespace Cloud.Replica.Head;

/// <summary>Chunks under construction, own ones and others': their flashblocks are executed one after the other, so that a sealed chunk is known when it comes.</summary>
internal sealed class PendingChunks(
    BlockTree tree, L1Inbox inbox, IChainStorage storage, BlockRules rules, TargetJudge targets, ChunkVerifier verifier,
    NodeJournal journal)
{
    // What is stored or was checked by its hash is not checked again for length.
    internal static readonly TransactionRules BodyRules = new() { AllowDeposits = true, MaxLength = int.MaxValue };

    private const int BlockHashDepth = 256;

    // A chunk comes by the feed until two slots after its own.
    private const int SlotsKept = 4;

    private readonly List<PendingSession> _sessions = [];

    // The newest slots of which a flashblock was taken.
    private readonly SortedSet<ulong> _begun = [];

    internal IEnumerable<(ulong Slot, uint Chunk)> Positions => _sessions.Select(session => (session.Slot, session.Chunk));

    internal PendingSession? Find(ulong slot, uint chunk) => _sessions.Find(session => session.Slot == slot && session.Chunk == chunk);

    /// <summary>The chunk that stands on a block and has flashblocks.</summary>
    internal PendingSession? FindOn(Hash256 parent) => _sessions.Find(session => session.ParentHash == parent && session.Block is not null);

    /// <summary>Whether a flashblock of a recent slot has ever been taken.</summary>
    internal bool HasBegun(ulong slot) => _begun.Contains(slot);

    /// <summary>The same as <see cref="FindOn"/>, where it holds together.</summary>
    internal PendingBlock? FindSoundOn(Hash256 parent) =>
        _sessions.Find(session => session.ParentHash == parent && session is { IsBroken: false, Block: not null })?.Block;

    /// <summary>The chunk whose last flashblock gives a block.</summary>
    internal PendingSession? FindComplete(Hash256 hash) =>
        _sessions.Find(session => session.Block is { IsComplete: true } block && block.Hash == hash);

    internal PendingSession[] StandingOn(Hash256 parent) => [.. _sessions.Where(session => session.ParentHash == parent)];

    internal PendingSession[] ToArray() => [.. _sessions];

    /// <summary>The chunks that stand on a block, one on the other. All but the last are complete.</summary>
    internal ImmutableArray<PendingBlock> Above(Hash256 top)
    {
        ImmutableArray<PendingBlock>.Builder pending = ImmutableArray.CreateBuilder<PendingBlock>();
        while (FindOn(top)?.Block is { } block)
        {
            pending.Add(block);
            if (!block.IsComplete)
            {
                break;
            }

            top = block.Hash;
        }

        return pending.ToImmutable();
    }

    /// <summary>The transactions of a slot in a block and its ancestors.</summary>
    internal IEnumerable<Transaction> TransactionsOf(ulong slot, Hash256 top)
    {
        while ((tree.Find(top) is { } block ? (block.Slot, block.Header, block.Transactions)
            : FindComplete(top)?.Block is { } open ? (open.Slot, open.Header, open.Transactions)
            : default) is ({ } its, var header, var transactions) && its == slot)
        {
            foreach (Transaction transaction in transactions)
            {
                yield return transaction;
            }

            top = header.ParentHash;
        }
    }

    /// <summary>A block to execute on: one of the tree, or a complete chunk under construction.</summary>
    internal ParentState? FindParent(in Hash256 hash)
    {
        if (tree.Find(in hash) is { } block)
        {
            return new ParentState(
                block.Header, block.Hash, block.State, block.Slot, block.UsedInSlot, tree.InHashOf(block))
            {
                Used = block.Used,
            };
        }

        if (FindComplete(hash) is { IsBroken: false, Block: { } pending } open
            && storage.Seal(pending.State, pending.Number) is { } state)
        {
            ChunkLimits below = open.UsedBelow;
            return new ParentState(
                pending.Header,
                pending.Hash,
                state,
                pending.Slot,
                new ChunkLimits(below.Gas + pending.Used.Gas, below.Transactions + pending.Used.Transactions, below.Data + pending.Used.Data),
                InHashOf(open))
            {
                Used = pending.Used,
            };
        }

        return null;
    }

    /// <summary>Hashes for BLOCKHASH in a block on top of one that <see cref="FindParent"/> finds.</summary>
    internal AncestorHashes HashesAbove(Hash256 parent, ulong number)
    {
        List<BlockHeader> unstored = [];
        for (Hash256 at = parent; unstored.Count < BlockHashDepth; at = unstored[^1].ParentHash)
        {
            if ((tree.Find(in at)?.Header ?? FindComplete(at)?.Block!.Header) is not { } header
                || header.Number <= tree.Chain[0].Number)
            {
                break;
            }

            unstored.Add(header);
        }

        return new AncestorHashes(new BlockId(number, parent), unstored, storage);
    }

    /// <summary>The running hash of the inbox up to which a chunk consumes it; null as long as that is not known here.</summary>
    internal Hash256? InHashOf(PendingSession session)
    {
        if (session.InHash is null && FindParent(session.ParentHash)?.InHash is { } before)
        {
            session.InHash =
                session.Deposits.IsEmpty || session.Chunk > 0 ? before : inbox.HashAfter(in before, session.Deposits);
        }

        return session.InHash;
    }

    /// <summary>The chunk that a flashblock belongs to, opened with its first one; null where that is missing.</summary>
    internal PendingSession? Open(Flashblock flashblock)
    {
        PendingSession? session = Find(flashblock.Payload.Slot, flashblock.Payload.Chunk);
        if (flashblock.Payload.Index == 0 || session is null)
        {
            if (flashblock.Payload.Base is null)
            {
                return null;
            }

            session = new PendingSession(flashblock);
            _sessions.Add(session);
            if (_begun.Add(session.Slot) && _begun.Count > SlotsKept)
            {
                _begun.Remove(_begun.Min);
            }
        }

        session.UsedBelow = FindParent(session.ParentHash)?.UsedInSlot(session.Slot) ?? default;
        return session;
    }

    /// <summary>Takes the chunk's next flashblock where its parent's state is here; null where nothing can be executed now.</summary>
    internal FlashblockRun? Next(PendingSession session)
    {
        if (session.IsExecuting || session.IsBroken || session.IsDropped || session.Queue.Count == 0 || !IsReady(session))
        {
            return null;
        }

        Flashblock next = session.Queue.Dequeue();
        ImmutableArray<Bytes> added = next.Payload.Diff.Transactions;
        session.RawLeft -= added.Sum(static raw => (long)raw.Length);
        if (!BlockRules.IsPostable((session.Block?.Transactions.Length ?? 0) + added.Length, session.RawLeft))
        {
            session.IsBroken = true;
            return null;
        }

        session.IsExecuting = true;
        return new FlashblockRun(session, session.Verification!, next);
    }

    /// <summary>Takes what executing a flashblock gave.</summary>
    /// <returns>Whether the flashblock is part of the chunk now.</returns>
    internal static bool Take(FlashblockRun run, object result)
    {
        PendingSession session = run.Session;
        session.IsExecuting = false;
        if (session.IsDropped)
        {
            session.Dispose();
            return false;
        }

        if (result is not VerificationResult.Valid { Chunk: { Used.IsUnprovable: false } chunk })
        {
            session.IsBroken = true;
            return false;
        }

        session.Add(run.Flashblock, chunk.Header, chunk.Transactions, chunk.Receipts, chunk.State, chunk.Changes[^1], chunk.Used);
        return true;
    }

    /// <summary>Takes an own flashblock as it was built.</summary>
    internal static void Take(PendingSession session, Flashblock flashblock, ChunkPrefix built)
    {
        PendingBlock? before = session.Block;
        session.Add(
            flashblock,
            built.Header,
            (before?.Transactions ?? []).AddRange(built.Transactions),
            (before?.Receipts ?? []).AddRange(built.Receipts),
            built.State,
            built.Changes,
            built.Used);
    }

    /// <summary>Drops a chunk whose flashblocks were withdrawn.</summary>
    internal PendingSession? Withdraw(ulong slot, uint chunk)
    {
        if (Find(slot, chunk) is not { } session)
        {
            return null;
        }

        Remove(session);
        return session;
    }

    /// <summary>Drops those of some chunks that are sealed, or passed by.</summary>
    internal void Seal(PendingSession[] sessions, ulong headNumber)
    {
        foreach (PendingSession session in sessions)
        {
            if (session.Number <= headNumber && Remove(session) && session.Block is { } block && tree.Find(block.Hash) is null)
            {
                tree.Forget(block);
            }
        }
    }

    private bool Remove(PendingSession session)
    {
        bool isHere = _sessions.Remove(session);
        if (isHere)
        {
            session.Dispose();
        }

        return isHere;
    }

    /// <summary>Opens what executes the chunk's flashblocks. A chunk that was built here, or that a restart interrupted, goes on where it stands.</summary>
    private bool IsReady(PendingSession session)
    {
        if (session.Verification is not null)
        {
            return true;
        }

        if (!journal.IsReplaying && rules.FindObstacle(session.Slot) is not null)
        {
            return false;
        }

        // L1 may show the deposits with its next block.
        if (FindParent(session.ParentHash) is not { } parent || DepositsOf(session, parent) is not { } deposits || deposits is DepositOutcome.Unknown)
        {
            return false;
        }

        session.UsedBelow = parent.UsedInSlot(session.Slot);
        ChunkContext context = rules.ContextOf(
            parent.Header, session.ParentHash, session.Slot, session.Chunk, session.Base.FeeRecipient,
            HashesAbove(parent.Hash, parent.Header.Number), session.Base.ExtraData) with
        {
            Deposits = deposits is DepositOutcome.Expected expected ? expected.Transactions : [],
            Pace = rules.PaceAfter(session.Slot, parent.Slot, parent.Used),
        };
        if (session.Base != context.ToBase() || deposits is not DepositOutcome.Expected
            || (!journal.IsReplaying && targets.Overcharges(session.Base.ExtraData, parent.Header, parent.Used)))
        {
            session.IsBroken = true;
            return false;
        }

        session.RawLeft = rules.RawRoomAfter(TransactionsOf(session.Slot, parent.Hash))
            - (session.Block?.Transactions.Sum(static one => (long)one.Raw.Length) ?? 0);
        session.Verification =
            verifier.Open(parent.State, context, rules.In(session.Slot).LimitsAfter(session.UsedBelow));
        session.IsBroken = session.Block is { } shown
            && session.Verification.Append(shown.Transactions, shown.Header, DateTimeOffset.MaxValue, CancellationToken.None) is not VerificationResult.Valid;
        return !session.IsBroken;
    }

    /// <summary>What a chunk has to begin with; null where that is not known yet.</summary>
    private DepositOutcome? DepositsOf(PendingSession session, ParentState parent)
    {
        if (session.Block is { } shown)
        {
            // It was checked before it was shown.
            return new DepositOutcome.Expected(L1Inbox.Leading(shown.Transactions), 0);
        }

        if (journal.IsReplaying)
        {
            return new DepositOutcome.Expected(
                [.. session.Queue.Peek().Payload.Diff.Transactions.Take(session.Deposits.Length)
                    .Select(raw => Transaction.Decode(raw.Span, BodyRules)).OfType<TransactionDecoding.Decoded>().Select(decoded => decoded.Transaction)],
                0);
        }

        return parent.InHash is { } before && InHashOf(session) is { } inHash ? inbox.Expect(in before, session.Chunk, in inHash) : null;
    }
}
