using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Flashblocks;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;
using Cloud.Replica.Turns;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Attestation;

/// <summary>
/// Holds back the verdict on what this process built, and on all that builds on it, until an execution besides the
/// builder's gave the same block hash. Nothing is attested without a verdict. Called in turns only.
/// </summary>
/// <remarks>
/// Only a proposer's choices are taken from the builder. Ancestors and the base fee come from the headers below, the
/// fork from the slot's time, and deposits from L1's inbox. Nothing here is journaled: a replay executes every
/// flashblock and chunk with the verifier anyway.
/// </remarks>
internal sealed class SecondExecutions(
    BlockTree tree,
    PendingChunks pending,
    L1Inbox inbox,
    BlockRules rules,
    ChunkVerifier verifier,
    ChunkVerdicts verdicts,
    TurnQueue turns,
    WorkLane lane)
{
    // Each tries to answer somebody, and says whether it did.
    private readonly List<Func<bool>> _waiters = [];
    private long _agreed;

    /// <summary>Raised in a turn after each executed part, when more blocks may have a verdict.</summary>
    internal event Action<DateTimeOffset>? Progressed;

    /// <summary>How many parts gave the builder's block hash. Thread-safe.</summary>
    internal long Agreed => Interlocked.Read(ref _agreed);

    /// <summary>A flashblock was added to a chunk that is built here.</summary>
    internal void Follow(PendingSession session)
    {
        PendingBlock block = session.Block!;
        if (session.Second is { } second)
        {
            second.Add(block.Transactions[block.FirstNew..], block.Header, (block.Changes[^1], block.State));
        }
        else
        {
            // A chunk that is resumed has earlier flashblocks, which the fork needs too.
            session.Second = second = Open(
                session.Slot,
                session.Chunk,
                pending.InHashOf(session),
                block.Header,
                block.Transactions,
                block.Changes is [var only] ? (only, block.State) : null);
        }

        if (block.IsComplete)
        {
            second.End();
        }

        // After the flashblock is durable and its preconfirmations are out.
        turns.Afterwards(second.Run);
    }

    /// <summary>The second execution of a chunk that was built here; null if the verifier has executed it.</summary>
    internal SecondExecution? Of(ExecutedBlock built)
    {
        (ulong slot, uint index) = (built.Slot!.Value, built.Proposal!.Header.Index);
        if (pending.Find(slot, index) is { IsBroken: false, Block: { IsComplete: true } shown } session
            && shown.Hash == built.Hash)
        {
            return session.Second;
        }

        SecondExecution whole = Open(slot, index, built.Proposal.Header.InHash, built.Header, built.Transactions);
        whole.End();
        turns.Afterwards(whole.Run);
        return whole;
    }

    /// <summary>Gives the verdict on a block of the tree, as soon as there is one.</summary>
    internal void Decide(ExecutedBlock block, Hash256 chunkHash) => Try(() =>
    {
        if (Check(block.Second, block.Hash, block.Header.ParentHash) is not { } check)
        {
            return false;
        }

        block.Second = check.Verdict == ChunkVerdict.Valid ? null : block.Second;
        verdicts.Decide(chunkHash, check);
        if (tree.Find(block.Hash) is null)
        {
            // It left the tree while it waited.
            verdicts.Forget(chunkHash);
        }

        return true;
    });

    /// <summary>Whether a block of the tree may be attested now.</summary>
    internal bool IsAgreed(ExecutedBlock block) =>
        Check(block.Second, block.Hash, block.Header.ParentHash)?.Verdict == ChunkVerdict.Valid;

    /// <summary>Tells whether a chunk may be attested up to a flashblock, as soon as that is known.</summary>
    internal void Decide(FlashblockPayload flashblock, Action<bool> answer)
    {
        Hash256 hash = flashblock.Diff.BlockHash;
        if (pending.Find(flashblock.Slot, flashblock.Chunk) is not { Block.Flashblocks: var shown } session
            || flashblock.Index >= (uint)shown.Length || shown[(int)flashblock.Index].Payload.Diff.BlockHash != hash)
        {
            answer(false);
            return;
        }

        Try(() =>
        {
            if (Check(session.Second, hash, session.ParentHash) is not { } check)
            {
                return false;
            }

            answer(check.Verdict == ChunkVerdict.Valid);
            return true;
        });
    }

    private void Try(Func<bool> waiter)
    {
        if (!waiter())
        {
            _waiters.Add(waiter);
        }
    }

    /// <summary>The verdict on a block and on all below it that L1 does not have; null while one is open.</summary>
    private ChunkCheck? Check(SecondExecution? second, Hash256 hash, Hash256 parent)
    {
        ChunkCheck? own = second is null ? new ChunkCheck(ChunkVerdict.Valid, hash) : second.Check(in hash);
        if (own?.Verdict != ChunkVerdict.Valid)
        {
            return own;
        }

        for (Hash256 at = parent; FindUnposted(at) is var (below, next); at = next)
        {
            if (below is null)
            {
                continue;
            }

            if (below.Check(in at) is not { } check)
            {
                return null;
            }

            if (check.Verdict != ChunkVerdict.Valid)
            {
                return new ChunkCheck(ChunkVerdict.ParentNotFound, hash, $"its ancestor {at} failed re-execution");
            }
        }

        return own;
    }

    private (SecondExecution? Second, Hash256 Parent)? FindUnposted(Hash256 hash)
    {
        if (tree.Find(in hash) is { } block)
        {
            return block.Number > tree.Tips.Tips.Checkpointed.Number
                ? (block.Second, block.Header.ParentHash)
                : null;
        }

        return pending.FindComplete(hash) is { } session ? (session.Second, session.ParentHash) : null;
    }

    private SecondExecution Open(
        ulong slot,
        uint index,
        Hash256? inHash,
        BlockHeader header,
        ImmutableArray<Transaction> transactions,
        (StateChanges, IStateLayer)? built = null)
    {
        if (pending.FindParent(header.ParentHash) is not { } parent)
        {
            return Start(_ => throw new ForkDiscardedException(header.Number));
        }

        if (parent.InHash is not { } before || inHash is not { } after
            || inbox.Expect(in before, index, in after) is not DepositOutcome.Expected deposits)
        {
            return Start(_ => throw new InvalidOperationException(
                $"L1's inbox does not have the deposits of block {header.Number}."));
        }

        ChunkLimits limits = rules.In(slot).LimitsAfter(parent.UsedInSlot(slot));
        ChunkContext context = rules.ContextOf(
            parent.Header, parent.Hash, slot, index, header.FeeRecipient,
            pending.HashesAbove(parent.Hash, parent.Header.Number), header.ExtraData) with
        {
            Deposits = deposits.Transactions,
        };
        return Start(second => verifier.Open(new RepeatedLayer(parent.State, () => second.Built), context, limits));

        SecondExecution Start(Func<SecondExecution, ChunkVerification> open)
        {
            SecondExecution second = new(open, lane, OnProgress);
            second.Add(transactions, header, built);
            return second;
        }
    }

    private void OnProgress(bool agrees, DateTimeOffset now)
    {
        if (agrees)
        {
            Interlocked.Increment(ref _agreed);
        }

        _waiters.RemoveAll(static waiter => waiter());
        Progressed?.Invoke(now);
    }
}
