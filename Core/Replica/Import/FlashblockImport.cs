using Cloud.Execution.Building;
using Cloud.Protocol.Flashblocks;
using Cloud.Replica.Attestation;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Feed;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;

namespace Cloud.Replica.Import;

/// <summary>Executes flashblocks in their order, and publishes them as the pending block. Called in turns.</summary>
internal sealed class FlashblockImport(
    PendingChunks pending,
    ImportRuns runs,
    FlashblockNews news,
    SecondExecutions second,
    PoolFollower poolFollower,
    CurrentView view,
    NodeJournal journal)
{
    /// <summary>The execution of a flashblock has ended. The sealed chunk may have waited for that.</summary>
    internal event Action<PendingSession, DateTimeOffset>? Executed;

    /// <summary>The chunks under construction.</summary>
    internal PendingSession[] Sessions => pending.ToArray();

    /// <summary>Queues the next flashblock of a chunk for execution.</summary>
    internal void Add(Flashblock flashblock)
    {
        if (Open(flashblock) is { } session)
        {
            session.Queue.Enqueue(flashblock);
            Execute(session);
        }
    }

    /// <summary>Publishes a flashblock that was built here, and so needs no execution.</summary>
    /// <remarks>Calls <paramref name="shown"/> with its slot and chunk if it becomes pending.</remarks>
    internal void AddOwn(Flashblock flashblock, ChunkPrefix built, Action<ulong, uint> shown, DateTimeOffset now)
    {
        if (Open(flashblock) is { } session)
        {
            PendingChunks.Take(session, flashblock, built);
            shown(session.Slot, session.Chunk);
            news.Show(session, flashblock, now);
            second.Follow(session);
        }
    }

    internal void Withdraw(FeedEffect.Withdraw effect, DateTimeOffset now)
    {
        if (pending.Withdraw(effect.Chunk.Slot, effect.Chunk.Chunk) is { } withdrawn)
        {
            news.Withdraw(withdrawn, now);
        }
    }

    /// <summary>A flashblock could not be fetched, so the pending block is behind.</summary>
    internal void Degrade(FeedEffect.Degraded effect, DateTimeOffset now)
    {
        view.IsDegraded = true;
        view.Change();
        journal.Raise(new ReplicaEvent.FlashblocksMissing(effect.Slot, effect.Chunk), now);
    }

    /// <summary>Ends the sessions that a new head has sealed, and gives the mempool the one on top of it.</summary>
    /// <param name="before">The <see cref="Sessions"/> from before the feed knew of the head.</param>
    /// <param name="head">The new head.</param>
    /// <param name="isDegraded">Whether a flashblock above it is missing.</param>
    internal void MoveHead(PendingSession[] before, ExecutedBlock head, bool isDegraded)
    {
        pending.Seal(before, head.Number);
        view.IsDegraded = isDegraded;
        view.Change();
        if (pending.FindOn(head.Hash) is { } next)
        {
            poolFollower.Commit(next, 0);
        }
    }

    /// <summary>Goes on with the flashblocks that have waited for a parent.</summary>
    internal void ExecuteOn(Hash256 parent) => Array.ForEach(pending.StandingOn(parent), Execute);

    /// <summary>Goes on with the flashblocks that have waited for L1's messages.</summary>
    internal void ExecuteAll() => Array.ForEach(Sessions, Execute);

    private PendingSession? Open(Flashblock flashblock)
    {
        PendingSession? session = pending.Open(flashblock);
        view.IsDegraded &= session is null;
        return session;
    }

    private void Execute(PendingSession session)
    {
        if (pending.Next(session) is { } next)
        {
            runs.Execute(next, (result, at) => HandleResult(next, result, at));
        }
    }

    private void HandleResult(FlashblockRun run, object result, DateTimeOffset now)
    {
        PendingSession session = run.Session;
        if (PendingChunks.Take(run, result))
        {
            news.Show(session, run.Flashblock, now);
            if (session.Second is not null)
            {
                // It was begun here, and another silo has taken it over.
                second.Follow(session);
            }

            Execute(session);
        }

        Executed?.Invoke(session, now);
        if (session.Block is { IsComplete: true } block)
        {
            ExecuteOn(block.Hash);
        }
    }
}
