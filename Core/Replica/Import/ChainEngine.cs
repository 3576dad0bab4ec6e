using System.Collections.Immutable;
using System.Diagnostics;
using Cloud.Deployment.Genesis;
using Cloud.Duties.Alarms;
using Cloud.Execution.Building;
using Cloud.Execution.Verification;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Replica.Attestation;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Options;
using Cloud.Replica.Settling;
using Cloud.Replica.Statuses;
using Cloud.Replica.Sync;
using Cloud.Replica.Turns;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Import;

/// <summary>Brings flashblocks and chunks from the feed into the chain, and carries out what follows when the chain moves. Called in turns only.</summary>
internal sealed class ChainEngine
{
    private readonly GenesisConfig _genesis;
    private readonly ConsensusTimetable _timetable;
    private readonly ReplicaOptions _options;
    private readonly TurnQueue _turns;
    private readonly WorkLane _lane;
    private readonly NodeJournal _journal;
    private readonly BlockTree _tree;
    private readonly PendingChunks _pending;
    private readonly RunningSlot _running;
    private readonly CurrentView _view;
    private readonly PoolFollower _poolFollower;
    private readonly TransactionStatuses _statuses;
    private readonly FeedPulls _pulls;
    private readonly ChunkExecutions _chunks;
    private readonly ChunkVerifier _verifier;
    private readonly ChunkVerdicts _verdicts;
    private readonly SecondExecutions _second;
    private readonly CheckpointBook _checkpoints;
    private readonly FlashblockNews _news;
    private readonly SettledBlocks _settled;
    private readonly CheckpointFetches _fetches;
    private readonly TaskCompletionSource<Contradiction> _contradicted =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource<Contradiction> _diverged =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private FeedFollower _feed;
    private FlashblockFollower _flashblocks;
    private long _wholeExecutions;

    internal ChainEngine(
        GenesisConfig genesis,
        ConsensusTimetable timetable,
        ReplicaOptions options,
        TurnQueue turns,
        WorkLane lane,
        NodeJournal journal,
        BlockTree tree,
        PendingChunks pending,
        RunningSlot running,
        CurrentView view,
        PoolFollower poolFollower,
        TransactionStatuses statuses,
        FeedPulls pulls,
        ChunkExecutions chunks,
        ChunkVerifier verifier,
        ChunkVerdicts verdicts,
        SecondExecutions second,
        CheckpointBook checkpoints,
        FlashblockNews news,
        SettledBlocks settled,
        AlarmRegistry? alarms)
    {
        _genesis = genesis;
        _timetable = timetable;
        _options = options;
        _turns = turns;
        _lane = lane;
        _journal = journal;
        _tree = tree;
        _pending = pending;
        _running = running;
        _view = view;
        _poolFollower = poolFollower;
        _statuses = statuses;
        _pulls = pulls;
        _chunks = chunks;
        _verifier = verifier;
        _verdicts = verdicts;
        _second = second;
        _checkpoints = checkpoints;
        _news = news;
        _settled = settled;
        settled.Released += statuses.Forget;
        _fetches = new CheckpointFetches(pulls, options.Feed, alarms, (number, header) => tree.Tips.Lacks(number, header), (fetched, now) =>
        {
            foreach (ChunkProposal chunk in fetched)
            {
                Begin(chunk, ChunkOrigin.Agreed, now);
            }
        });
        _feed = FollowFeed();
        _flashblocks = FollowFlashblocks();
    }

    /// <summary>Whether L1 went back further than is remembered.</summary>
    internal bool IsRebuildNeeded { get; private set; }

    /// <summary>The inbox at L1's head; null until L1 has told it since the node's start.</summary>
    internal Inbox? NewestInbox { get; set; }

    /// <summary>Completes when L1 removes settled blocks.</summary>
    internal Task<Contradiction> Contradicted => _contradicted.Task;

    /// <summary>Completes when a checkpoint on L1 gives another result here.</summary>
    internal Task<Contradiction> Diverged => _diverged.Task;

    /// <summary>How many chunks were executed as a whole. Safe for use by several threads.</summary>
    internal long WholeExecutions => Interlocked.Read(ref _wholeExecutions);

    /// <summary>Starts again at a settled block.</summary>
    internal void Restart(ChainStart start)
    {
        _tree.Restart(start);
        _view.Committed.Restart();
        _feed = FollowFeed();
        _flashblocks = FollowFlashblocks();
    }

    /// <summary>When something of it is due; null for nothing. Asked after each turn.</summary>
    internal DateTimeOffset? NextDeadline() => Earlier(Earlier(_feed.NextDeadline(), _flashblocks.NextDeadline()), Earlier(_chunks.NextDeadline(), _fetches.NextDeadline()));

    internal static DateTimeOffset? Earlier(DateTimeOffset? left, DateTimeOffset? right) => right < left || left is null ? right : left;

    /// <summary>Asks again for what is missing.</summary>
    internal void TickFeed(DateTimeOffset now)
    {
        Follow(_feed.Tick(now), now);
        Follow(_flashblocks.Tick(now), now);
    }

    /// <summary>Goes on with chunks, and gives up those that waited too long.</summary>
    internal void TickChunks(DateTimeOffset now)
    {
        foreach (ChunkWork work in _chunks.ToArray())
        {
            if (work.State == ChunkWorkState.Done && now > work.Deadline + _options.ExecutionPatience)
            {
                _chunks.Remove(work);
                _verdicts.Forget(work.Header.Hash);
            }
            else
            {
                Proceed(work, _chunks.Tick(work, now), now);
            }
        }

        _fetches.Tick(now);
        _settled.Tick(now);
    }

    internal FeedOutcome HandleFlashblock(Validated<Flashblock> flashblock, DateTimeOffset now) =>
        Follow(_flashblocks.Arrived(flashblock, now), now);

    internal FeedOutcome HandleAnnouncement(ulong slot, uint index, in Hash256 blockHash, DateTimeOffset now) =>
        _tree.Find(in blockHash) is not null || _chunks.Of(blockHash).Any()
        || _tree.Tips.IsParked(in blockHash)
            ? new FeedOutcome.Duplicate()
            : Follow(_feed.Announced(slot, index, now), now);

    internal FeedOutcome HandleChunk(Validated<ChunkProposal> proposal, DateTimeOffset now)
    {
        if (proposal.Validity is Validity.Accepted && proposal.Message.Bodies is { IsEmpty: false } bodies
            && _chunks.Find(proposal.Message.Header) is { State: ChunkWorkState.Bodies } known)
        {
            // A copy that brings what the first one lacked.
            ChunkExecutions.TakeBodies(known, bodies);
            Advance(known, now);
        }

        // The feed forgets old blocks, and a proposer can pass all that stands on one.
        if (_tree.Find(proposal.Message.Header.Block.ParentHash) is { } parent)
        {
            Follow(_feed.Known(parent.Slot ?? 0, parent.Hash), now);
        }

        return Follow(_feed.Arrived(proposal, now), now);
    }

    /// <summary>Shows an own flashblock as it was built.</summary>
    /// <remarks>Calls <paramref name="shown"/> with its slot and chunk if it becomes pending.</remarks>
    internal FeedOutcome ShowOwn(
        Flashblock flashblock, ChunkPrefix built, Action<ulong, uint> shown, DateTimeOffset now)
    {
        FeedStep step = _flashblocks.Built(flashblock, now);
        foreach (FeedEffect effect in step.Effects)
        {
            if (effect is not FeedEffect.Show show || !ReferenceEquals(show.Flashblock, flashblock))
            {
                Follow(effect, now);
            }
            else if (Open(flashblock) is { } session)
            {
                PendingChunks.Take(session, flashblock, built);
                shown(session.Slot, session.Chunk);
                _news.Show(session, flashblock, now);
                _second.Follow(session);
            }
        }

        return step.Outcome;
    }

    /// <summary>A chunk has a certificate: a quorum could execute it, and what this node lacked it may have now.</summary>
    internal void Certified(ChunkCertificate certificate, DateTimeOffset now)
    {
        Follow(_feed.Certified(certificate.Slot, certificate.Index, certificate.ChunkHash, now), now);
        foreach (ChunkWork work in _chunks.Waiting(ChunkWorkState.Done, work => work.Header.Hash == certificate.ChunkHash))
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
        foreach (ChunkWork work in _chunks.Waiting(ChunkWorkState.Deposits, _ => true))
        {
            Advance(work, now);
        }

        Execute(_pending.ToArray());
    }

    /// <summary>Takes a chunk that is to be executed.</summary>
    internal void Begin(ChunkProposal proposal, ChunkOrigin origin, DateTimeOffset now)
    {
        Hash256 blockHash = proposal.Header.Block.ComputeHash();

        // Another header of an executed block is a false one, and is judged by itself.
        if (_tree.Find(in blockHash) is { } known && (known.Proposal?.Header is not { } executed
            || ChunkExecutions.KeyOf(executed) == ChunkExecutions.KeyOf(proposal.Header)))
        {
            if (origin != ChunkOrigin.Feed && known.Number > _tree.Tips.Floor.Number
                && _tree.Tips.FindParent(in blockHash) is null)
            {
                // Given up beside the chain, and part of it after all.
                _ = Add(known, now);
            }

            _second.Decide(known, proposal.Header.Hash);
            return;
        }

        if (!_tree.Tips.IsParked(in blockHash))
        {
            Advance(_chunks.Take(proposal, in blockHash, origin, now), now);
        }
    }

    /// <summary>Puts an executed chunk into the chain, and goes on with what waited for it.</summary>
    internal ChainOutcome Add(
        ExecutedBlock block, DateTimeOffset now, ChunkWork? work = null, NodeRecord? record = null)
    {
        ChainStep step = _tree.Add(block);
        if (step.Outcome is not ChainOutcome.Accepted)
        {
            return step.Outcome;
        }

        _journal.Record(record ?? new NodeRecord.Executed(now, block.Proposal!));
        _journal.Raise(new ReplicaEvent.ChunkExecuted(block), now);
        Apply(step.Effects, now);
        _second.Decide(block, block.Proposal!.Header.Hash);
        if (work is not null)
        {
            work.State = ChunkWorkState.Done;
            _chunks.Remove(work);
        }

        Follow(_feed.Known(block.Slot!.Value, block.Hash), now);
        foreach (ChunkWork child in _chunks.Waiting(ChunkWorkState.Parent, child => child.Header.Block.ParentHash == block.Hash))
        {
            Advance(child, now);
        }

        Execute(_pending.StandingOn(block.Hash));
        _checkpoints.Answer(now);
        return step.Outcome;
    }

    /// <summary>Whether a block waits only for executions. A false header can make it wait for data in vain.</summary>
    internal bool IsUnderWay(Hash256 block) => _chunks.Of(block).Any(work => work.State == ChunkWorkState.Parent
        ? IsUnderWay(work.Header.Block.ParentHash)
        : work.State is ChunkWorkState.Execution or ChunkWorkState.Flashblocks or ChunkWorkState.LateFlashblocks);

    /// <inheritdoc cref="Protocol.Voting.ChainStanding.IsImporting"/>
    internal bool IsImporting => _chunks.ToArray().Any(static work => work.IsAgreed && work
        is { State: ChunkWorkState.Deposits or ChunkWorkState.Flashblocks or ChunkWorkState.Execution }
        or { State: ChunkWorkState.Done, Check.Verdict: ChunkVerdict.InternalError });

    /// <inheritdoc cref="CheckpointFetches.FindFirstChunk"/>
    internal ChunkHeader? FindFetched(CheckpointHeader checkpoint) => _fetches.FindFirstChunk(checkpoint);

    /// <summary>Whether a chunk was tried, and has not joined the chain.</summary>
    internal bool HasFailed(ChunkHeader chunk) => _chunks.Find(chunk) is { State: ChunkWorkState.Done };

    /// <summary>Whether an open chunk is being sealed at the flashblocks that it had.</summary>
    internal bool IsSealing(ulong slot, uint chunk) => _chunks.Waiting(
        ChunkWorkState.Execution,
        work => work.Origin == ChunkOrigin.Adoption && (work.Header.Slot, work.Header.Index) == (slot, chunk))
        .Length > 0;

    /// <summary>Moves the backlog up to a slot to the storage.</summary>
    internal void Park(ulong slot, DateTimeOffset now)
    {
        ChainStep step = _tree.Tips.Park(slot);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            _journal.Record(new NodeRecord.Parked(now, slot));
            Apply(step.Effects, now);
        }
    }

    /// <summary>Carries out what follows when the chain moved: for statuses, readers, pool, feed and disk.</summary>
    internal void Apply(ImmutableArray<ChainEffect> effects, DateTimeOffset now)
    {
        List<ExecutedBlock> removed = [];
        List<ExecutedBlock> added = [];
        BlockId? head = null;
        (int Removed, int Added) reported = default;
        foreach (ChainEffect effect in effects)
        {
            _settled.ParkedStatuses.Report(effect, now);
            _journal.Raise(_statuses.Apply(effect, now), now);
            switch (effect)
            {
                case ChainEffect.Pruned pruned:
                    removed.AddRange(pruned.Chunks.Select(chunk => _tree.Find(chunk.Block.Hash)!));
                    _journal.Raise(new ReplicaEvent.Pruned(pruned.Slot, [.. pruned.Chunks.Select(chunk => chunk.Block)], pruned.Reason), now);
                    break;
                case ChainEffect.Reached { Tip: Tip.Proposed } reached:
                    added.AddRange(reached.Chunks.Select(chunk => _tree.Find(chunk.Block.Hash)!));
                    break;
                case ChainEffect.TipMoved moved:
                    _view.Change();
                    ReplicaEvent.TipMoved change = new(moved.Tip, moved.From, moved.To);
                    if (moved.Tip == Tip.Proposed)
                    {
                        change = change with { Removed = [.. removed[reported.Removed..]], Added = [.. added[reported.Added..]] };
                        reported = (removed.Count, added.Count);
                        head = moved.To;
                    }

                    _journal.Raise(change, now);
                    break;
                case ChainEffect.FetchCheckpoint fetch:
                    // A certificate often overtakes the execution of its chunk, which the feed brings.
                    bool isFed = fetch.Number is null && _tree.Tips.MissingLocked is null;
                    _fetches.Begin(fetch.Number, fetch.Header, now, isFed ? IsUnderWay : null);
                    break;
                case ChainEffect.Settled settled:
                    DoubtUnverified(settled.Chunks);
                    _settled.Settle(settled.Chunks, now);
                    break;
                case ChainEffect.Parked parked:
                    DoubtUnverified(parked.Chunks);
                    _tree.QueueThrough(parked.Chunks[^1].Block);
                    break;
                case ChainEffect.RebuildNeeded rebuild:
                    string cause = rebuild.OverridesLock
                        ? "L1 has ruled out locked blocks that this node had stored."
                        : "L1 has removed settled blocks, by a prune, a roll-back or a deep reorganisation.";
                    _contradicted.TrySetResult(new Contradiction(cause, IsDivergence: false));
                    if (!_journal.IsReplaying)
                    {
                        IsRebuildNeeded = true;
                        _journal.Raise(new ReplicaEvent.RebuildNeeded(), now);
                    }

                    break;
                default:
                    break;
            }
        }

        if (_view.Committed.Follow(effects, now))
        {
            _view.Change();
        }

        if (head is not null || removed.Count > 0)
        {
            MoveHead(removed, added, now);
        }

        foreach (ExecutedBlock block in removed)
        {
            if (_tree.Remove(block))
            {
                _verdicts.Forget(block.Proposal!.Header.Hash);
            }
        }

        if (head is { } newest)
        {
            Follow(_feed.HeadMoved(_tree.Find(newest.Hash)!.Slot ?? 0, newest.Hash), now);
        }

        if (_journal.IsReplaying)
        {
            _settled.Store();
        }
        else if (_tree.Unstored > 0)
        {
            // Once the journal has what settles them: after a crash the same blocks are settled again.
            _turns.Afterwards(_settled.Store);
        }

        // A replay lacks the inbox that decides this, and follows the journal's records instead.
        bool mayPark = _tree.Tips.Bound != _tree.Tips.Tips.Locked
            || effects.Any(static effect => effect is ChainEffect.TipMoved { Tip: Tip.Locked });
        if (!_journal.IsReplaying && mayPark && _tree.Tips.FindParkable(NewestInbox) is { } slot)
        {
            Park(slot, now);
        }
    }

    /// <summary>Orders chunks on top of where the chain starts.</summary>
    private FeedFollower FollowFeed()
    {
        _tree.Memory.Waiting.Resize(0);
        ChainStart start = _tree.Tips.Restart;
        return new(_genesis.Context, _timetable, start.Block.Hash, start.Slot ?? 0, _options.Feed)
        {
            Memory = _tree.Memory.Waiting,
        };
    }

    /// <summary>Orders flashblocks on top of where the chain starts.</summary>
    private FlashblockFollower FollowFlashblocks() =>
        new(_timetable, _tree.Tips.Restart.Block.Number, _tree.Tips.Restart.Block.Hash, _options.Feed)
        {
            IsKept = (open, later, now) => !_journal.IsReplaying && later != _running.Own?.Slot
                && _running.HasTime(open.Slot, open.Chunk, now),
            IsDisplaced = _running.IsDisplaced,
        };

    private void MoveHead(List<ExecutedBlock> removed, List<ExecutedBlock> added, DateTimeOffset now)
    {
        _tree.MoveHead(removed, added);
        ExecutedBlock head = _tree.Head;
        _poolFollower.MoveHead(_tree, removed, added);
        PendingSession[] before = _pending.ToArray();
        Follow(_flashblocks.HeadMoved(head.Number, head.Hash, now), now);
        _pending.Seal(before, head.Number);
        _chunks.AbortPassed(now);
        _view.IsDegraded = _flashblocks.IsDegraded;
        _view.Change();
        if (_pending.FindOn(head.Hash) is { } next)
        {
            _poolFollower.Commit(next, 0);
        }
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
            case FeedEffect.Show { Flashblock: var flashblock }:
                if (Open(flashblock) is { } session)
                {
                    session.Queue.Enqueue(flashblock);
                    Execute(session);
                }

                break;
            case FeedEffect.Withdraw withdraw:
                if (_pending.Withdraw(withdraw.Chunk.Slot, withdraw.Chunk.Chunk) is { } withdrawn)
                {
                    _news.Withdraw(withdrawn, now);
                }

                break;
            case FeedEffect.Degraded degraded:
                _view.IsDegraded = true;
                _view.Change();
                _journal.Raise(new ReplicaEvent.FlashblocksMissing(degraded.Slot, degraded.Chunk), now);
                break;
            case FeedEffect.Report report:
                _journal.Raise(new ReplicaEvent.EvidenceFound(report.Evidence), now);
                break;
            case FeedEffect.GaveUp gaveUp:
                foreach (ChunkWork work in _chunks.Waiting(ChunkWorkState.Parent, work => work.Header.Slot == gaveUp.Slot && work.Header.Index > gaveUp.Index))
                {
                    string detail = $"chunk {gaveUp.Index} of slot {gaveUp.Slot} could not be fetched";
                    Reject(work, new ChunkStep.Reject(ChunkVerdict.ParentNotFound, detail), now);
                }

                break;
            case FeedEffect.PullChunks or FeedEffect.PullBlock or FeedEffect.PullFlashblocks:
                _pulls.Pull(effect, HandleChunk, HandleFlashblock);
                break;
            default:
                break;
        }
    }

    // Flashblocks.

    private PendingSession? Open(Flashblock flashblock)
    {
        PendingSession? session = _pending.Open(flashblock);
        _view.IsDegraded &= session is null;
        return session;
    }

    private void Execute(PendingSession[] sessions)
    {
        foreach (PendingSession session in sessions)
        {
            Execute(session);
        }
    }

    private void Execute(PendingSession session)
    {
        if (_pending.Next(session) is { } next)
        {
            Run(
                session.Slot,
                () =>
                {
                    using Activity? span = _lane.Spans?.Start("execute", session.Slot);
                    return next.Execute();
                },
                (result, at) => Executed(next, result, at));
        }
    }

    private void Executed(FlashblockRun run, object result, DateTimeOffset now)
    {
        PendingSession session = run.Session;
        if (PendingChunks.Take(run, result))
        {
            _news.Show(session, run.Flashblock, now);
            if (session.Second is not null)
            {
                // It was begun here, and another silo has taken it over.
                _second.Follow(session);
            }

            Execute(session);
        }

        foreach (ChunkWork work in _chunks.Waiting(
            static state => state is ChunkWorkState.Flashblocks or ChunkWorkState.LateFlashblocks, work => (work.Header.Slot, work.Header.Index) == (session.Slot, session.Chunk)))
        {
            work.State = ChunkWorkState.Parent;
            Advance(work, now);
        }

        if (session.Block is { IsComplete: true } block)
        {
            Execute(_pending.StandingOn(block.Hash));
        }
    }

    // Chunks.

    private void Advance(ChunkWork work, DateTimeOffset now) => Proceed(work, _chunks.Advance(work, now), now);

    private void Proceed(ChunkWork work, ChunkStep step, DateTimeOffset now)
    {
        switch (step)
        {
            case ChunkStep.AwaitFlashblocks:
                Follow(_flashblocks.Sealed(work.Header.Slot, work.Header.Index, work.Header.Block.Number, now), now);
                break;
            case ChunkStep.Pull pull:
                _pulls.Pull(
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
                Interlocked.Increment(ref _wholeExecutions);
                CancellationToken aborted = (work.Abort = new()).Token;
                Run(
                    work.Header.Slot,
                    () => _verifier.Verify(execute.Request, aborted),
                    (result, at) => Proceed(work, _chunks.Executed(work, execute.Parent, result, at), at));
                break;
            case ChunkStep.Accept { Block: var block }:
                if (_tree.Find(block.Hash)?.Proposal?.Header.Hash == work.Header.Hash)
                {
                    // Another way was quicker: the proposer here built the same.
                    work.State = ChunkWorkState.Done;
                    _chunks.Remove(work);
                    _second.Decide(block, work.Header.Hash);
                }
                else if (Add(block, now, work) is var outcome and not ChainOutcome.Accepted)
                {
                    Reject(work, _chunks.Refused(block, outcome), now);
                }

                break;
            case ChunkStep.Reject reject:
                Reject(work, reject, now);
                break;
            default:
                break;
        }
    }

    private void Reject(ChunkWork work, ChunkStep.Reject reject, DateTimeOffset now)
    {
        ChunkCheck check = ChunkExecutions.Finish(work, reject);
        if (check.Evidence is { } evidence)
        {
            _journal.Raise(new ReplicaEvent.EvidenceFound(evidence), now);
        }

        if (reject.Fault is not null && work.IsAgreed && _tree.Tips.Landed.Any(
            landed => landed.Skipped is null && landed.Header.Slot == work.Header.Slot))
        {
            _diverged.TrySetResult(new Contradiction(
                $"Block {work.Header.Block.Number} on L1, {work.BlockHash}, gives another result on the stored state.",
                IsDivergence: true));
        }

        // What builds on the block waits until its own deadline, because the block may yet come under a true header.
        _verdicts.Decide(work.Header.Hash, check);
    }

    /// <summary>The prover trusts what is stored, so a repair must execute such a block without the builder.</summary>
    private void DoubtUnverified(IEnumerable<ChainChunk> stored)
    {
        if (stored.FirstOrDefault(chunk => _tree.Find(chunk.Block.Hash)?.Second?.HasFailed == true) is { } failed)
        {
            _diverged.TrySetResult(new Contradiction(
                $"The committee has block {failed.Block.Number}, {failed.Block.Hash}, whose second execution failed.",
                IsDivergence: true));
        }
    }

    /// <summary>Runs heavy work beside the turns; while a journal is replayed, at once.</summary>
    /// <remarks>Each slot has its own track: a faulty proposer's block of slow gas can outlast several slots.</remarks>
    private void Run(ulong slot, Func<object> run, Action<object, DateTimeOffset> done)
    {
        if (_journal.IsReplaying)
        {
            done(run(), _journal.ReplayTime);
        }
        else
        {
            _lane.Enqueue(run, done, slot);
        }
    }
}
