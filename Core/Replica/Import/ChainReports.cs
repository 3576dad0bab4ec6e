using System.Collections.Immutable;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Settling;
using Cloud.Replica.Statuses;
using Cloud.Replica.Turns;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Import;

/// <summary>Passes what happens to the chain on to statuses, readers, mempool and disk. Called in turns.</summary>
internal sealed class ChainReports(
    BlockTree tree,
    NodeJournal journal,
    TurnQueue turns,
    CurrentView view,
    TransactionStatuses statuses,
    PoolFollower poolFollower,
    SettledBlocks settled,
    ChunkVerdicts verdicts)
{
    private readonly TaskCompletionSource<Contradiction> _contradicted =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource<Contradiction> _diverged =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether L1 went back further than is remembered.</summary>
    internal bool IsRebuildNeeded { get; private set; }

    /// <summary>Completes when L1 removes settled blocks.</summary>
    internal Task<Contradiction> Contradicted => _contradicted.Task;

    /// <summary>Completes when a checkpoint on L1 gives another result here.</summary>
    internal Task<Contradiction> Diverged => _diverged.Task;

    /// <summary>Starts again at a settled block.</summary>
    internal void Restart(ChainStart start)
    {
        tree.Restart(start);
        view.Committed.Restart();
    }

    internal void Tick(DateTimeOffset now) => settled.Tick(now);

    /// <summary>Reports the effects of one step of the fork choice, and moves the head.</summary>
    /// <returns>The blocks that have left the chain, and the new head if the step names one.</returns>
    internal (List<ExecutedBlock> Removed, BlockId? Head) Report(
        ImmutableArray<ChainEffect> effects, Action<ChainEffect.FetchCheckpoint> beginFetch, DateTimeOffset now)
    {
        List<ExecutedBlock> removed = [];
        List<ExecutedBlock> added = [];
        BlockId? head = null;
        (int Removed, int Added) reported = default;
        foreach (ChainEffect effect in effects)
        {
            settled.ParkedStatuses.Report(effect, now);
            journal.Raise(statuses.Apply(effect, now), now);
            switch (effect)
            {
                case ChainEffect.Pruned pruned:
                    removed.AddRange(pruned.Chunks.Select(chunk => tree.Find(chunk.Block.Hash)!));
                    ImmutableArray<BlockId> blocks = [.. pruned.Chunks.Select(static chunk => chunk.Block)];
                    journal.Raise(new ReplicaEvent.Pruned(pruned.Slot, blocks, pruned.Reason), now);
                    break;
                case ChainEffect.Reached { Tip: Tip.Proposed } reached:
                    added.AddRange(reached.Chunks.Select(chunk => tree.Find(chunk.Block.Hash)!));
                    break;
                case ChainEffect.TipMoved moved:
                    view.Change();
                    ReplicaEvent.TipMoved change = new(moved.Tip, moved.From, moved.To);
                    if (moved.Tip == Tip.Proposed)
                    {
                        change = change with
                        {
                            Removed = [.. removed[reported.Removed..]],
                            Added = [.. added[reported.Added..]],
                        };
                        reported = (removed.Count, added.Count);
                        head = moved.To;
                    }

                    journal.Raise(change, now);
                    break;
                case ChainEffect.FetchCheckpoint fetch:
                    beginFetch(fetch);
                    break;
                case ChainEffect.Settled { Chunks: var chunks }:
                    DoubtUnverified(chunks);
                    settled.Settle(chunks, now);
                    break;
                case ChainEffect.Parked parked:
                    DoubtUnverified(parked.Chunks);
                    tree.QueueThrough(parked.Chunks[^1].Block);
                    break;
                case ChainEffect.RebuildNeeded rebuild:
                    string cause = rebuild.OverridesLock
                        ? "L1 has ruled out locked blocks that this node had stored."
                        : "L1 has removed settled blocks, by a prune, a roll-back or a deep reorganisation.";
                    _contradicted.TrySetResult(new Contradiction(cause, IsDivergence: false));
                    if (!journal.IsReplaying)
                    {
                        IsRebuildNeeded = true;
                        journal.Raise(new ReplicaEvent.RebuildNeeded(), now);
                    }

                    break;
                default:
                    break;
            }
        }

        if (view.Committed.Follow(effects, now))
        {
            view.Change();
        }

        if (head is not null || removed.Count > 0)
        {
            tree.MoveHead(removed, added);
            poolFollower.MoveHead(tree, removed, added);
        }

        return (removed, head);
    }

    /// <summary>Frees blocks that have left the chain.</summary>
    internal void Forget(List<ExecutedBlock> removed)
    {
        foreach (ExecutedBlock block in removed)
        {
            if (tree.Remove(block))
            {
                verdicts.Forget(block.Proposal!.Header.Hash);
            }
        }
    }

    /// <summary>Forgets the verdict on a chunk that has not joined the chain.</summary>
    internal void Forget(ChunkWork work) => verdicts.Forget(work.Header.Hash);

    /// <summary>Has the settled blocks written to the disk.</summary>
    internal void Store()
    {
        if (journal.IsReplaying)
        {
            settled.Store();
        }
        else if (tree.Unstored > 0)
        {
            // Once the journal has what settles them: after a crash the same blocks are settled again.
            turns.Afterwards(settled.Store);
        }
    }

    /// <summary>Ends the work on a chunk with its verdict, and with evidence if its producer is to blame.</summary>
    internal void Reject(ChunkWork work, ChunkStep.Reject reject, DateTimeOffset now)
    {
        ChunkCheck check = ChunkExecutions.Finish(work, reject);
        if (check.Evidence is { } evidence)
        {
            journal.Raise(new ReplicaEvent.EvidenceFound(evidence), now);
        }

        if (reject.Fault is not null && work.IsAgreed && tree.Tips.Landed.Any(
            landed => landed.Skipped is null && landed.Header.Slot == work.Header.Slot))
        {
            _diverged.TrySetResult(new Contradiction(
                $"Block {work.Header.Block.Number} on L1, {work.BlockHash}, gives another result on the stored state.",
                IsDivergence: true));
        }

        // What builds on the block waits until its own deadline, because the block may yet come under a true header.
        verdicts.Decide(work.Header.Hash, check);
    }

    /// <summary>The prover trusts what is stored, so a repair must execute such a block without the builder.</summary>
    private void DoubtUnverified(IEnumerable<ChainChunk> stored)
    {
        if (stored.FirstOrDefault(chunk => tree.Find(chunk.Block.Hash)?.Second?.HasFailed == true) is { } failed)
        {
            _diverged.TrySetResult(new Contradiction(
                $"The committee has block {failed.Block.Number}, {failed.Block.Hash}, whose second execution failed.",
                IsDivergence: true));
        }
    }
}
