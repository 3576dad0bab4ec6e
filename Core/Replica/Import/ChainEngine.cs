using System.Collections.Immutable;
using Cloud.Execution.Building;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Attestation;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Sync;

namespace Cloud.Replica.Import;

/// <summary>Brings flashblocks and chunks from their sources into the chain. Called in turns only.</summary>
internal sealed class ChainEngine(
    BlockTree tree,
    ChainFeeds feeds,
    FlashblockImport flashblocks,
    ChunkExecutions chunks,
    ImportRuns runs,
    SecondExecutions second,
    CheckpointBook checkpoints,
    ChainReports reports,
    NodeJournal journal)
{
    /// <inheritdoc cref="ChainReports.IsRebuildNeeded"/>
    internal bool IsRebuildNeeded => reports.IsRebuildNeeded;

    /// <summary>The inbox at L1's head; null until L1 has told it since the node's start.</summary>
    internal Inbox? NewestInbox { get; set; }

    /// <summary>Starts again at a settled block.</summary>
    internal void Restart(ChainStart start)
    {
        reports.Restart(start);
        feeds.Restart();
    }

    /// <summary>When something of it is due; null for nothing. Asked after each turn.</summary>
    internal DateTimeOffset? NextDeadline() => Earlier(
        Earlier(feeds.Chunks.NextDeadline(), feeds.Flashblocks.NextDeadline()),
        Earlier(chunks.NextDeadline(), feeds.Fetches.NextDeadline()));

    internal static DateTimeOffset? Earlier(DateTimeOffset? left, DateTimeOffset? right) => right < left || left is null ? right : left;

    /// <summary>Asks again for what is missing.</summary>
    internal void TickFeed(DateTimeOffset now)
    {
        Follow(feeds.Chunks.Tick(now), now);
        Follow(feeds.Flashblocks.Tick(now), now);
    }

    /// <summary>Goes on with chunks, and gives up those that waited too long.</summary>
    internal void TickChunks(DateTimeOffset now)
    {
        foreach (ChunkWork work in chunks.ToArray())
        {
            if (chunks.HasExpired(work, now))
            {
                chunks.Remove(work);
                reports.Forget(work);
            }
            else
            {
                Proceed(work, chunks.Tick(work, now), now);
            }
        }

        feeds.Fetches.Tick(now);
        reports.Tick(now);
    }

    internal FeedOutcome HandleFlashblock(Validated<Flashblock> flashblock, DateTimeOffset now) =>
        Follow(feeds.Flashblocks.Arrived(flashblock, now), now);

    internal FeedOutcome HandleAnnouncement(ulong slot, uint index, in Hash256 blockHash, DateTimeOffset now) =>
        tree.Find(in blockHash) is not null || chunks.Of(blockHash).Any()
        || tree.Tips.IsParked(in blockHash)
            ? new FeedOutcome.Duplicate()
            : Follow(feeds.Chunks.Announced(slot, index, now), now);

    internal FeedOutcome HandleChunk(Validated<ChunkProposal> proposal, DateTimeOffset now)
    {
        if (proposal.Validity is Validity.Accepted && proposal.Message.Bodies is { IsEmpty: false } bodies
            && chunks.Find(proposal.Message.Header) is { State: ChunkWorkState.Bodies } known)
        {
            // A copy that brings what the first one lacked.
            ChunkExecutions.TakeBodies(known, bodies);
            Advance(known, now);
        }

        // The feed forgets old blocks, and a proposer can pass all that stands on one.
        if (tree.Find(proposal.Message.Header.Block.ParentHash) is { } parent)
        {
            Follow(feeds.Chunks.Known(parent.Slot ?? 0, parent.Hash), now);
        }

        return Follow(feeds.Chunks.Arrived(proposal, now), now);
    }

    /// <summary>Shows an own flashblock as it was built.</summary>
    /// <remarks>Calls <paramref name="shown"/> with its slot and chunk if it becomes pending.</remarks>
    internal FeedOutcome ShowOwn(
        Flashblock flashblock, ChunkPrefix built, Action<ulong, uint> shown, DateTimeOffset now)
    {
        FeedStep step = feeds.Flashblocks.Built(flashblock, now);
        foreach (FeedEffect effect in step.Effects)
        {
            if (effect is FeedEffect.Show show && ReferenceEquals(show.Flashblock, flashblock))
            {
                flashblocks.AddOwn(flashblock, built, shown, now);
            }
            else
            {
                Follow(effect, now);
            }
        }

        return step.Outcome;
    }

    /// <summary>A chunk has a certificate: a quorum could execute it, and what this node lacked it may have now.</summary>
    internal void Certified(ChunkCertificate certificate, DateTimeOffset now)
    {
        Follow(feeds.Chunks.Certified(certificate.Slot, certificate.Index, certificate.ChunkHash, now), now);
        foreach (ChunkWork work in chunks.Waiting(ChunkWorkState.Done, work => work.Header.Hash == certificate.ChunkHash))
        {
            if (work.Check is { } check && VerdictTable.IsRetryable(check.Verdict))
            {
                Begin(work.Proposal, ChunkOrigin.Feed, now);
            }
        }
    }

    /// <summary>More of L1's messages are known: chunks that begin with them can go on.</summary>
    internal void InboxMoved(DateTimeOffset now)
    {
        foreach (ChunkWork work in chunks.Waiting(ChunkWorkState.Deposits, _ => true))
        {
            Advance(work, now);
        }

        flashblocks.ExecuteAll();
    }

    /// <summary>Takes a chunk that is to be executed.</summary>
    internal void Begin(ChunkProposal proposal, ChunkOrigin origin, DateTimeOffset now)
    {
        Hash256 blockHash = proposal.Header.Block.ComputeHash();

        // Another header of an executed block is a false one, and is judged by itself.
        if (tree.Find(in blockHash) is { } known && (known.Proposal?.Header is not { } executed
            || ChunkExecutions.KeyOf(executed) == ChunkExecutions.KeyOf(proposal.Header)))
        {
            if (origin != ChunkOrigin.Feed && known.Number > tree.Tips.Floor.Number
                && tree.Tips.FindParent(in blockHash) is null)
            {
                // Given up beside the chain, and part of it after all.
                _ = Add(known, now);
            }

            second.Decide(known, proposal.Header.Hash);
            return;
        }

        if (!tree.Tips.IsParked(in blockHash))
        {
            Advance(chunks.Take(proposal, in blockHash, origin, now), now);
        }
    }

    /// <summary>Puts an executed chunk into the chain, and goes on with what waited for it.</summary>
    internal ChainOutcome Add(
        ExecutedBlock block, DateTimeOffset now, ChunkWork? work = null, NodeRecord? record = null)
    {
        ChainStep step = tree.Add(block);
        if (step.Outcome is not ChainOutcome.Accepted)
        {
            return step.Outcome;
        }

        journal.Record(record ?? new NodeRecord.Executed(now, block.Proposal!));
        journal.Raise(new ReplicaEvent.ChunkExecuted(block), now);
        Apply(step.Effects, now);
        second.Decide(block, block.Proposal!.Header.Hash);
        if (work is not null)
        {
            work.State = ChunkWorkState.Done;
            chunks.Remove(work);
        }

        Follow(feeds.Chunks.Known(block.Slot!.Value, block.Hash), now);
        foreach (ChunkWork child in chunks.Waiting(ChunkWorkState.Parent, child => child.Header.Block.ParentHash == block.Hash))
        {
            Advance(child, now);
        }

        flashblocks.ExecuteOn(block.Hash);
        checkpoints.Answer(now);
        return step.Outcome;
    }

    /// <summary>Whether a block waits only for executions. A false header can make it wait for data in vain.</summary>
    internal bool IsUnderWay(Hash256 block) => chunks.Of(block).Any(work => work.State == ChunkWorkState.Parent
        ? IsUnderWay(work.Header.Block.ParentHash)
        : work.State is ChunkWorkState.Execution or ChunkWorkState.Flashblocks or ChunkWorkState.LateFlashblocks);

    /// <inheritdoc cref="Protocol.Voting.ChainStanding.IsImporting"/>
    internal bool IsImporting => chunks.ToArray().Any(static work => work.IsAgreed && work
        is { State: ChunkWorkState.Deposits or ChunkWorkState.Flashblocks or ChunkWorkState.Execution }
        or { State: ChunkWorkState.Done, Check.Verdict: ChunkVerdict.InternalError });

    /// <inheritdoc cref="CheckpointFetches.FindFirstChunk"/>
    internal ChunkHeader? FindFetched(CheckpointHeader checkpoint) => feeds.Fetches.FindFirstChunk(checkpoint);

    /// <summary>Whether a chunk was tried, and has not joined the chain.</summary>
    internal bool HasFailed(ChunkHeader chunk) => chunks.Find(chunk) is { State: ChunkWorkState.Done };

    /// <summary>Whether an open chunk is being sealed at the flashblocks that it had.</summary>
    internal bool IsSealing(ulong slot, uint chunk) => chunks.Waiting(
        ChunkWorkState.Execution,
        work => work.Origin == ChunkOrigin.Adoption && (work.Header.Slot, work.Header.Index) == (slot, chunk))
        .Length > 0;

    /// <summary>Moves the backlog up to a slot to the storage.</summary>
    internal void Park(ulong slot, DateTimeOffset now)
    {
        ChainStep step = tree.Tips.Park(slot);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            journal.Record(new NodeRecord.Parked(now, slot));
            Apply(step.Effects, now);
        }
    }

    /// <summary>Carries out what follows from one step of the fork choice.</summary>
    internal void Apply(ImmutableArray<ChainEffect> effects, DateTimeOffset now)
    {
        (List<ExecutedBlock> removed, BlockId? head) = reports.Report(effects, fetch => BeginFetch(fetch, now), now);
        if (head is not null || removed.Count > 0)
        {
            (ExecutedBlock top, PendingSession[] before) = (tree.Head, flashblocks.Sessions);
            Follow(feeds.Flashblocks.HeadMoved(top.Number, top.Hash, now), now);
            flashblocks.MoveHead(before, top, feeds.Flashblocks.IsDegraded);
            chunks.AbortPassed(now);
        }

        reports.Forget(removed);
        if (head is { } newest)
        {
            Follow(feeds.Chunks.HeadMoved(tree.Find(newest.Hash)!.Slot ?? 0, newest.Hash), now);
        }

        reports.Store();

        // A replay lacks the inbox that decides this, and follows the journal's records instead.
        bool mayPark = tree.Tips.Bound != tree.Tips.Tips.Locked
            || effects.Any(static effect => effect is ChainEffect.TipMoved { Tip: Tip.Locked });
        if (!journal.IsReplaying && mayPark && tree.Tips.FindParkable(NewestInbox) is { } slot)
        {
            Park(slot, now);
        }
    }

    /// <summary>Imports the chunks of a checkpoint that is locked or on L1.</summary>
    internal void HandleFetched(ImmutableArray<ChunkProposal> fetched, DateTimeOffset now)
    {
        foreach (ChunkProposal chunk in fetched)
        {
            Begin(chunk, ChunkOrigin.Agreed, now);
        }
    }

    /// <summary>Goes on with a sealed chunk that has waited for its flashblocks.</summary>
    internal void HandleExecuted(PendingSession session, DateTimeOffset now)
    {
        foreach (ChunkWork work in chunks.Waiting(
            static state => state is ChunkWorkState.Flashblocks or ChunkWorkState.LateFlashblocks,
            work => (work.Header.Slot, work.Header.Index) == (session.Slot, session.Chunk)))
        {
            work.State = ChunkWorkState.Parent;
            Advance(work, now);
        }
    }

    private void BeginFetch(ChainEffect.FetchCheckpoint fetch, DateTimeOffset now)
    {
        // A certificate often overtakes the execution of its chunk, which the feed brings.
        bool isFed = fetch.Number is null && tree.Tips.MissingLocked is null;
        feeds.Fetches.Begin(fetch.Number, fetch.Header, now, isFed ? IsUnderWay : null);
    }

    private FeedOutcome Follow(FeedStep step, DateTimeOffset now)
    {
        foreach (FeedEffect effect in step.Effects)
        {
            Follow(effect, now);
        }

        return step.Outcome;
    }

    private void Follow(FeedEffect effect, DateTimeOffset now)
    {
        switch (effect)
        {
            case FeedEffect.Deliver deliver:
                Begin(deliver.Proposal, ChunkOrigin.Feed, now);
                break;
            case FeedEffect.Show show:
                flashblocks.Add(show.Flashblock);
                break;
            case FeedEffect.Withdraw withdraw:
                flashblocks.Withdraw(withdraw, now);
                break;
            case FeedEffect.Degraded degraded:
                flashblocks.Degrade(degraded, now);
                break;
            case FeedEffect.Report report:
                journal.Raise(new ReplicaEvent.EvidenceFound(report.Evidence), now);
                break;
            case FeedEffect.GaveUp gaveUp:
                foreach (ChunkWork work in chunks.Waiting(ChunkWorkState.Parent, work => work.Header.Slot == gaveUp.Slot && work.Header.Index > gaveUp.Index))
                {
                    string detail = $"chunk {gaveUp.Index} of slot {gaveUp.Slot} could not be fetched";
                    reports.Reject(work, new ChunkStep.Reject(ChunkVerdict.ParentNotFound, detail), now);
                }

                break;
            case FeedEffect.PullChunks or FeedEffect.PullBlock or FeedEffect.PullFlashblocks:
                feeds.Pulls.Pull(effect, HandleChunk, HandleFlashblock);
                break;
            default:
                break;
        }
    }

    private void Advance(ChunkWork work, DateTimeOffset now) => Proceed(work, chunks.Advance(work, now), now);

    private void Proceed(ChunkWork work, ChunkStep step, DateTimeOffset now)
    {
        switch (step)
        {
            case ChunkStep.AwaitFlashblocks:
                Follow(feeds.Flashblocks.Sealed(work.Header.Slot, work.Header.Index, work.Header.Block.Number, now), now);
                break;
            case ChunkStep.Pull pull:
                feeds.Pulls.Pull(
                    (source, token) => source.PullTransactionsAsync(work.Header, pull.Hashes, token),
                    (bodies, at) =>
                    {
                        work.IsPulling = false;
                        work.NextPull = ChunkExecutions.TakeBodies(work, bodies) > 0 ? at : work.NextPull;
                        Advance(work, at);
                    },
                    (_, _) => work.IsPulling = false);
                break;
            case ChunkStep.Execute execute:
                runs.Execute(
                    work,
                    execute.Request,
                    (result, at) => Proceed(work, chunks.Executed(work, execute.Parent, result, at), at));
                break;
            case ChunkStep.Accept { Block: var block }:
                if (tree.Find(block.Hash)?.Proposal?.Header.Hash == work.Header.Hash)
                {
                    // Another way was quicker: the proposer here built the same.
                    work.State = ChunkWorkState.Done;
                    chunks.Remove(work);
                    second.Decide(block, work.Header.Hash);
                }
                else if (Add(block, now, work) is var outcome and not ChainOutcome.Accepted)
                {
                    reports.Reject(work, chunks.Refused(block, outcome), now);
                }

                break;
            case ChunkStep.Reject reject:
                reports.Reject(work, reject, now);
                break;
            default:
                break;
        }
    }
}
