using Cloud.Execution.Building;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Attestation;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Import;
using Cloud.Replica.Journaling;

namespace Cloud.Replica.Production;

/// <summary>The steps of block production that read or change the chain. Called in turns only.</summary>
internal sealed class ProductionHandler(
    ParentFinder parents,
    ChunkPlanner planner,
    BuiltChunks builtChunks,
    OwnTerms terms,
    IntendedFlashblocks intents,
    ChainEngine engine,
    BlockTree tree,
    RunningSlot running,
    SecondExecutions second,
    NodeJournal journal)
{
    private volatile bool _isSynced = true;

    /// <summary>False while the node must first catch up with L1. Safe for use by several threads.</summary>
    internal bool IsSynced
    {
        get => _isSynced;
        set => _isSynced = value;
    }

    /// <summary>Chooses the block that a slot is built on.</summary>
    internal ParentChoice ChooseParent(ulong slot, DateTimeOffset now) =>
        engine.IsRebuildNeeded ? new ParentChoice.NotSynced("the node must be rebuilt from L1")
        : !IsSynced ? new ParentChoice.NotSynced("the node has not caught up with L1 since its start")
        : tree.Tips.IsBehindL1 ? new ParentChoice.NotSynced("this node lacks the chunks of a checkpoint on L1")
        : tree.Tips.IsBehindLocks ? new ParentChoice.NotSynced("this node lacks the chunks of a locked checkpoint")
        : parents.Choose(slot, isSealable: FindSealable() is not null, now);

    /// <summary>What a chunk is built from; both null where its deposits have to be waited for.</summary>
    internal (BuildOutcome? Refusal, BuildPlan? Plan) Prepare(BuildRequest request, DateTimeOffset now)
    {
        // The parent was chosen in an earlier turn. The place must still be free, because the first flashblock cannot
        // be signed again.
        ulong? sealable = request.Beginning is null ? null : FindSealable()?.Header.Slot;
        bool isTaken = request.Beginning is { } beginning
            && (request.Parent != tree.Head.Hash || (beginning.AdoptsOpen && sealable < request.Slot)
                || parents.FindAwaited(request.Slot, sealable is not null, now) is not null);
        return planner.Prepare(request, isTaken, now);
    }

    /// <summary>Keeps a chunk that is built, until it is signed.</summary>
    internal BuildOutcome Seal(BuildRequest request, BuildPlan plan, BuiltChunk chunk) =>
        builtChunks.Add(request, plan, chunk);

    /// <summary>The open chunk as it ends at its newest flashblock; null for none, or if that is invalid.</summary>
    internal ChunkProposal? FindSealable() =>
        planner.FindOpen() is { } chunk && !engine.HasFailed(chunk.Header) ? chunk : null;

    /// <summary>Journals a flashblock. It must not be signed before the turn is durable.</summary>
    /// <returns>False if another one may be signed at its position, or if it would not be shown.</returns>
    internal bool Intend(FlashblockPayload payload, DateTimeOffset now)
    {
        // A compaction puts the term behind the flashblocks that it keeps, so a replay refuses none of them.
        if (!running.KeepPlace(payload.Slot) || !terms.TryClaim(payload))
        {
            return false;
        }

        journal.Record(new NodeRecord.Intended(now, payload));
        intents.Add(payload);
        terms.Journaled(payload);
        return true;
    }

    /// <summary>Publishes a flashblock that this node built and signed.</summary>
    /// <returns>Null if it is shown. Otherwise how the build ends, and the signature must not leave.</returns>
    internal BuildOutcome? Publish(
        Flashblock flashblock, ChunkPrefix built, SlotBeginning? beginning, DateTimeOffset now)
    {
        FlashblockPayload payload = flashblock.Payload;
        if (!terms.TryClaim(payload))
        {
            return new BuildOutcome.SigningRefused(payload.Index);
        }

        // A later slot would break its promises: by beginning on another silo, by adopting the chunk without this
        // flashblock, or by beginning here.
        if ((payload.Index == 0 && now > beginning?.ShowsBy) || engine.IsSealing(payload.Slot, payload.Chunk)
            || !running.KeepPlace(payload.Slot))
        {
            return new BuildOutcome.Superseded(new FeedOutcome.Decided(new FlashblockDecision.Stale()));
        }

        bool isJournaled = false;
        FeedOutcome outcome = engine.ShowOwn(flashblock, built, Shown, now);
        return isJournaled ? null : new BuildOutcome.Superseded(outcome);

        void Shown(ulong slot, uint chunk)
        {
            intents.Remove(slot, chunk);
            terms.Journaled(payload);
            isJournaled = true;
        }
    }

    /// <summary>Adds a signed chunk that this node built to the chain.</summary>
    internal AdoptOutcome Adopt(ChunkProposal proposal, DateTimeOffset now)
    {
        Hash256 hash = proposal.Header.Block.ComputeHash();
        if (tree.Find(in hash)?.Proposal?.Header.Hash == proposal.Header.Hash)
        {
            return AdoptOutcome.Adopted.Instance;
        }

        _ = running.KeepPlace(proposal.Header.Slot);
        if (running.Refuses(proposal.Header, hash, now))
        {
            return new AdoptOutcome.Refused(new ChainOutcome.Ignored(ChainIgnoreReason.Overtaken));
        }

        if (builtChunks.Find(proposal, in hash) is not { } block)
        {
            return AdoptOutcome.NotBuiltHere.Instance;
        }

        block.Second = second.Of(block);
        ChainOutcome outcome = engine.Add(block, now);
        if (outcome is not ChainOutcome.Accepted)
        {
            return new AdoptOutcome.Refused(outcome);
        }

        // The feed gets it too, so that its echo from the stream is a duplicate and a different one is evidence.
        Validity accepted = new Validity.Accepted(proposal.Header.Producer);
        engine.HandleChunk(new Validated<ChunkProposal>(proposal.WithoutBodies(), accepted), now);
        builtChunks.ForgetThrough(block.Number);
        return AdoptOutcome.Adopted.Instance;
    }
}
