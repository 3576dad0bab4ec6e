using System.Collections.Immutable;
using Cloud.Execution.Building;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Feed;

namespace Cloud.Replica.Node;

/// <summary>Brings flashblocks and chunks from the feed into the chain, and carries out what follows when the chain moves. Called in turns only.</summary>
internal sealed class ChainEngine
{
    private readonly ReplicaParts _parts;
    private readonly NodeJournal _journal;
    private readonly BlockTree _tree;
    private readonly PendingChunks _pending;
    private readonly ChunkExecutions _chunks;
    private readonly CurrentView _view;
    private readonly SettledBlocks _settled;
    private readonly CheckpointFetches _fetches;
    private FeedFollower _feed;
    private FlashblockFollower _flashblocks;
    private long _wholeExecutions;

    internal ChainEngine(ReplicaParts parts)
    {
        _parts = parts;
        (_journal, _tree, _pending, _chunks, _view) = (parts.Journal, parts.Tree, parts.Pending, parts.Chunks, parts.View);
        News = new FlashblockNews(parts);
        _settled = new SettledBlocks(parts);
        _fetches = new CheckpointFetches(parts.Pulls, parts.Options.Feed, (chunks, now) =>
        {
            foreach (ChunkProposal chunk in chunks)
            {
                Begin(chunk, isFromL1: true, now);
            }
        });
        _feed = parts.FollowFeed();
        _flashblocks = parts.FollowFlashblocks();
    }

    /// <summary>Tells of flashblocks.</summary>
    internal FlashblockNews News { get; }

    /// <summary>Whether L1 went back further than is remembered.</summary>
    internal bool IsRebuildNeeded { get; private set; }

    /// <summary>How many chunks were executed as a whole. Safe for use by several threads.</summary>
    internal long WholeExecutions => Interlocked.Read(ref _wholeExecutions);

    /// <summary>Starts again at a settled block.</summary>
    internal void Restart(ChainStart start)
    {
        _tree.Restart(start);
        _feed = _parts.FollowFeed();
        _flashblocks = _parts.FollowFlashblocks();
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
            if (work.State == ChunkWorkState.Done && now > work.Deadline + _parts.Options.ExecutionPatience)
            {
                _chunks.Remove(work);
                _parts.Verdicts.Forget(work.Header.Hash);
            }
            else
            {
                Proceed(work, _chunks.Tick(work, now), now);
            }
        }

        _fetches.Tick(now);
    }

    internal FeedOutcome HandleFlashblock(Validated<Flashblock> flashblock, DateTimeOffset now) => Follow(_flashblocks.Arrived(flashblock, now), now);

    internal FeedOutcome HandleAnnouncement(ulong slot, uint index, in Hash256 blockHash, DateTimeOffset now) =>
        _tree.Find(in blockHash) is not null || _chunks.Find(in blockHash) is not null
            ? new FeedOutcome.Duplicate()
            : Follow(_feed.Announced(slot, index, now), now);

    internal FeedOutcome HandleChunk(Validated<ChunkProposal> proposal, DateTimeOffset now)
    {
        if (proposal.Validity is Validity.Accepted && proposal.Message.Bodies is { IsEmpty: false } bodies
            && _chunks.Find(proposal.Message.Header.Block.ComputeHash()) is { State: ChunkWorkState.Bodies } known)
        {
            // A copy that brings what the first one lacked.
            ChunkExecutions.TakeBodies(known, bodies);
            Advance(known, now);
        }

        return Follow(_feed.Arrived(proposal, now), now);
    }

    /// <summary>Shows an own flashblock as it was built.</summary>
    internal FeedOutcome ShowOwn(Flashblock flashblock, ChunkPrefix built, DateTimeOffset now)
    {
        FeedStep step = _flashblocks.Arrived(new Validated<Flashblock>(flashblock, new Validity.Accepted(flashblock.Payload.Producer)), now);
        foreach (FeedEffect effect in step.Effects)
        {
            if (effect is not FeedEffect.Show show || !ReferenceEquals(show.Flashblock, flashblock))
            {
                Follow(effect, now);
            }
            else if (Open(flashblock) is { } session)
            {
                PendingChunks.Take(session, flashblock, built);
                _parts.Own.Shown(session.Slot, session.Chunk);
                News.Show(session, flashblock, now);
                _parts.Second.Follow(session);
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
                Begin(work.Proposal, isFromL1: false, now);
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

    /// <summary>Takes a chunk that is certain to be wanted: from the feed in order, or from L1.</summary>
    internal void Begin(ChunkProposal proposal, bool isFromL1, DateTimeOffset now)
    {
        Hash256 blockHash = proposal.Header.Block.ComputeHash();
        if (_tree.Find(in blockHash) is { } known)
        {
            if (isFromL1 && known.Number > _tree.Tips.Floor.Number && _tree.Tips.FindParent(in blockHash) is null)
            {
                // Given up beside the chain, and part of it after all.
                _ = Add(known, now);
            }

            _parts.Second.Decide(known, proposal.Header.Hash);
            return;
        }

        Advance(_chunks.Take(proposal, in blockHash, isFromL1, now), now);
    }

    /// <summary>Puts an executed chunk into the chain, and goes on with what waited for it.</summary>
    internal ChainOutcome Add(ExecutedBlock block, DateTimeOffset now, ChunkWork? work = null)
    {
        ChainStep step = _tree.Add(block, now);
        if (step.Outcome is not ChainOutcome.Accepted)
        {
            return step.Outcome;
        }

        _journal.Record(new NodeRecord.Executed(now, block.Proposal!));
        _journal.Raise(new ReplicaEvent.ChunkExecuted(block), now);
        Apply(step.Effects, now);
        _parts.Second.Decide(block, block.Proposal!.Header.Hash);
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
        _parts.Checkpoints.Answer(now);
        return step.Outcome;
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
            _journal.Raise(_parts.Statuses.Apply(effect, now), now);
            switch (effect)
            {
                case ChainEffect.Pruned pruned:
                    removed.AddRange(pruned.Chunks.Select(chunk => _tree.Find(chunk.Block.Hash)!));
                    _journal.Raise(new ReplicaEvent.Pruned(pruned.Slot, [.. pruned.Chunks.Select(chunk => chunk.Block)], pruned.Reason), now);
                    break;
                case ChainEffect.Reached { Tip: Tip.Proposed } reached:
                    added.AddRange(reached.Chunks.Select(chunk => _tree.Find(chunk.Block.Hash)!));
                    break;
                case ChainEffect.Reached reached:
                    _parts.Proofs.Add(reached);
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
                    _fetches.Begin(fetch.Number, fetch.Header, now);
                    break;
                case ChainEffect.Settled settled:
                    _tree.Settle(settled.Chunks);
                    break;
                case ChainEffect.RebuildNeeded when !_journal.IsReplaying:
                    IsRebuildNeeded = true;
                    _journal.Raise(new ReplicaEvent.RebuildNeeded(), now);
                    break;
                default:
                    break;
            }
        }

        if (head is not null || removed.Count > 0)
        {
            MoveHead(removed, added, now);
        }

        foreach (ExecutedBlock block in removed)
        {
            if (_tree.Remove(block))
            {
                _parts.Verdicts.Forget(block.Proposal!.Header.Hash);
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
        else if (_tree.HasUnstored)
        {
            // Once the journal has what settles them: after a crash the same blocks are settled again.
            _parts.Turns.Afterwards(_settled.Store);
        }
    }

    private void MoveHead(List<ExecutedBlock> removed, List<ExecutedBlock> added, DateTimeOffset now)
    {
        _tree.MoveHead(removed, added);
        ExecutedBlock head = _tree.Head;
        _parts.PoolFollower.MoveHead(head, removed, added);
        PendingSession[] before = _pending.ToArray();
        Follow(_flashblocks.HeadMoved(head.Number, head.Hash, now), now);
        _pending.Seal(before, head.Number);
        _view.IsDegraded = _flashblocks.IsDegraded;
        _view.Change();
        if (_pending.FindOn(head.Hash) is { } next)
        {
            _parts.PoolFollower.Commit(next, 0);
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
                Begin(deliver.Proposal, isFromL1: false, now);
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
                    News.Withdraw(withdrawn, now);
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
                    Reject(work, new ChunkStep.Reject(ChunkVerdict.ParentNotFound, $"chunk {gaveUp.Index} of slot {gaveUp.Slot} cannot be had"), now);
                }

                break;
            case FeedEffect.PullChunks or FeedEffect.PullBlock or FeedEffect.PullFlashblocks:
                _parts.Pulls.Pull(effect, HandleChunk, HandleFlashblock);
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
            Run(next.Execute, (result, at) => Executed(next, result, at));
        }
    }

    private void Executed(FlashblockRun run, object result, DateTimeOffset now)
    {
        PendingSession session = run.Session;
        if (PendingChunks.Take(run, result))
        {
            News.Show(session, run.Flashblock, now);
            if (session.Second is not null)
            {
                // It was begun here, and another silo has taken it over.
                _parts.Second.Follow(session);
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
                _parts.Pulls.Pull(
                    (source, token) => source.PullTransactionsAsync(work.Header, pull.Hashes, token),
                    (bodies, at) =>
                    {
                        work.IsPulling = false;
                        work.NextPull = ChunkExecutions.TakeBodies(work, bodies) > 0 ? at : work.NextPull;
                        Advance(work, at);
                    },
                    _ => work.IsPulling = false);
                break;
            case ChunkStep.Execute execute:
                Interlocked.Increment(ref _wholeExecutions);
                Run(
                    () => _parts.Verifier.Verify(execute.Request, CancellationToken.None),
                    (result, at) => Proceed(work, _chunks.Executed(work, execute.Parent, result, at), at));
                break;
            case ChunkStep.Accept { Block: var block }:
                if (_tree.Find(block.Hash)?.Proposal?.Header.Hash == work.Header.Hash)
                {
                    // Another way was quicker: the proposer here built the same.
                    work.State = ChunkWorkState.Done;
                    _chunks.Remove(work);
                    _parts.Second.Decide(block, work.Header.Hash);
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

        _parts.Verdicts.Decide(work.Header.Hash, check);
        if (VerdictTable.BlameOf(reject.Verdict) is Blame.Proposer or Blame.Refused)
        {
            Follow(_feed.FoundInvalid(work.Header.Slot, work.BlockHash), now);
            foreach (ChunkWork child in _chunks.Waiting(ChunkWorkState.Parent, child => child.Header.Block.ParentHash == work.BlockHash))
            {
                Reject(child, new ChunkStep.Reject(ChunkVerdict.ParentNotFound, "it stands on an invalid chunk"), now);
            }
        }
    }

    /// <summary>Runs heavy work beside the turns; while a journal is replayed, at once.</summary>
    private void Run(Func<object> run, Action<object, DateTimeOffset> done)
    {
        if (_journal.IsReplaying)
        {
            done(run(), _journal.ReplayTime);
        }
        else
        {
            _parts.Lane.Enqueue(run, done);
        }
    }
}
