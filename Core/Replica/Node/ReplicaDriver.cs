using Cloud.Deployment.Genesis;
using Cloud.Execution.Pool;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;
using Cloud.Replica.Attestation;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Import;
using Cloud.Replica.Ingress;
using Cloud.Replica.Journaling;
using Cloud.Replica.Production;
using Cloud.Replica.Turns;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Node;

/// <summary>Gives each input of a node to the parts that it is for. Called in turns only.</summary>
internal sealed class ReplicaDriver(
    GenesisConfig genesis,
    Timetable timetable,
    TurnQueue turns,
    NodeJournal journal,
    ReplicaEvents events,
    BlockTree tree,
    CurrentView view,
    L1Inbox inbox,
    ProofBook proofs,
    CheckpointBook checkpoints,
    ChainEngine engine,
    TransactionPool pool,
    Intake intake,
    ConditionChecks conditions,
    OwnTerms terms,
    StoredBatches? batches,
    bool postsLate) : ITurnHandler
{
    private readonly NodeJournal _journal = journal;
    private readonly BlockTree _tree = tree;

    // A node that was away may not give up what L1 has had in the meantime: it hears L1 first, but does not wait for an L1 that is silent.
    private DateTimeOffset _mayGiveUpFrom = DateTimeOffset.MinValue;
    private DateTimeOffset _l1KnownFrom = DateTimeOffset.MinValue;
    private DateTimeOffset _nextExpiry;

    /// <summary>The journal is replayed: L1 may have gone on in the meantime.</summary>
    internal void Resume(DateTimeOffset now)
    {
        TimeSpan l1Slot = timetable.Consensus.Timing.L1Slot;
        (_l1KnownFrom, _mayGiveUpFrom) = (now - l1Slot - l1Slot, now + l1Slot + l1Slot);
    }

    /// <summary>First the view, then the events, so that who hears of something can read it.</summary>
    public void Show()
    {
        _journal.AnnounceEvents();
        terms.Show();
        proofs.Show();
        view.Show();
        _journal.ShowEvents();
    }

    public void Gather(bool isLast) => intake.TurnEnded(isLast);

    /// <inheritdoc/>
    public void Stopped()
    {
        intake.Flush();
        events.Close();
    }

    public DateTimeOffset NextDeadline()
    {
        // What has no deadline of its own: forgetting old slots and finished work, expiry in the pool.
        DateTimeOffset latest = turns.Now + TimeSpan.FromSeconds(5);
        DateTimeOffset? givesUp = batches?.NextDeadline(turns.Now);
        DateTimeOffset? next = ChainEngine.Earlier(givesUp < _mayGiveUpFrom ? _mayGiveUpFrom : givesUp, engine.NextDeadline());
        return next < latest ? next.Value : latest;
    }

    public void Tick(DateTimeOffset now)
    {
        engine.TickFeed(now);

        if (now >= _mayGiveUpFrom)
        {
            batches?.Follow(now);
        }

        engine.TickChunks(now);
        conditions.Tick(now);
        if (now >= _nextExpiry)
        {
            _nextExpiry = now + TimeSpan.FromMinutes(1);
            pool.DropExpired();
        }

        checkpoints.Answer(now);
    }

    internal ChainOutcome HandleCertificate(ChunkCertificate certificate, DateTimeOffset now)
    {
        ChainStep step = _tree.Tips.Certified(certificate);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            _journal.Record(new NodeRecord.Certified(now, certificate));
            proofs.Add(certificate);
            _journal.Raise(new ReplicaEvent.ChunkCertified(certificate), now);
            engine.Apply(step.Effects, now);
            if (!_journal.IsReplaying)
            {
                engine.Certified(certificate, now);
            }

            checkpoints.Answer(now);
        }

        return step.Outcome;
    }

    /// <summary>Takes a checkpoint that its proposer has signed, as earlier releases did. It moves no tip.</summary>
    internal ChainOutcome HandleCheckpoint(Validated<CheckpointProposal> proposal, DateTimeOffset now)
    {
        CheckpointProposal kept = proposal.Message.WithoutLastChunk();
        if (proposal.Validity is not Validity.Accepted accepted)
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.OtherKind);
        }

        if (proposal.Message.LastChunk is { } last)
        {
            engine.HandleChunk(new Validated<ChunkProposal>(last, accepted), now);
        }

        if (checkpoints.Find(kept.Header.Slot) is { } known)
        {
            return new ChainOutcome.Ignored(
                known.Header == kept.Header ? ChainIgnoreReason.Duplicate : ChainIgnoreReason.ProposalKnown);
        }

        _journal.Record(new NodeRecord.CheckpointProposed(now, kept));
        Note(kept, now);
        return ChainOutcome.Accepted.Instance;
    }

    internal ChainOutcome HandleAgreed(ViewCertificate certificate, DateTimeOffset now)
    {
        ChainStep step = _tree.Tips.Agreed(certificate);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            _journal.Record(new NodeRecord.Agreed(now, certificate));
            foreach (CheckpointHeader closed in _tree.Tips.Checkpoints.Closed)
            {
                Note(new CheckpointProposal(genesis.Context, closed, default), now);
            }

            engine.Apply(step.Effects, now);
            view.Change();
        }

        return step.Outcome;
    }

    internal ChainOutcome GiveUp(NodeRecord.GaveUp record)
    {
        _journal.Record(record);
        ChainStep step = _tree.Tips.GiveUp(record.Blocks.IsEmpty ? FindOrphans(record.At) : record.Blocks);
        engine.Apply(step.Effects, record.At);
        return step.Outcome;
    }

    /// <summary>The blocks that no proposed checkpoint had at a time. The oldest journals do not name them.</summary>
    private Hash256[] FindOrphans(DateTimeOffset at) =>
    [
        .. _tree.Blocks
            .Where(block => block.Number > _tree.Tips.Bound.Number && block.Slot is { } slot
                && at > timetable.Deadlines(slot).Orphaned
                && !(checkpoints.Find(slot) is { } proposed
                    && _tree.Tips.Tree.IsAncestor(block.Hash, proposed.Header.BlockHash)))
            .OrderBy(static block => block.Number).Select(static block => block.Hash),
    ];

    internal ChainOutcome HandleLock(LockCertificate certificate, DateTimeOffset? attestedAt, DateTimeOffset now)
    {
        ChainStep step = _tree.Tips.Locked(certificate);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            _journal.Record(new NodeRecord.Locked(now, certificate));
            Note(new CheckpointProposal(genesis.Context, certificate.Checkpoint, default), now);
            _journal.Raise(new ReplicaEvent.CheckpointLocked(certificate, attestedAt), now);
            engine.Apply(step.Effects, now);
            view.Change();
        }

        return step.Outcome;
    }

    internal ChainOutcome HandleL1(L1Update update, DateTimeOffset now) =>
        HandleL1(new NodeRecord.L1Moved(now, update, KeepsUnpublished: update is L1Update.Block && postsLate));

    internal ChainOutcome HandleL1(NodeRecord.L1Moved moved)
    {
        (DateTimeOffset now, L1Update update, bool keepsUnpublished) = moved;
        ChainStep step = _tree.Tips.Observe(update, keepsUnpublished);
        if (_journal.IsReplaying && step.Outcome is ChainOutcome.ContradictsL1)
        {
            // Only accepted updates are journaled. Earlier releases kept orphaned L1 blocks in a compaction.
            return step.Outcome;
        }

        if (step.Outcome is ChainOutcome.Accepted)
        {
            _journal.Record(moved);
            if (!_journal.IsReplaying && inbox.Take(update))
            {
                OnInboxMoved(now);
            }

            if (update is L1Update.Block block)
            {
                _mayGiveUpFrom = block.Timestamp >= _l1KnownFrom ? DateTimeOffset.MinValue : _mayGiveUpFrom;
                foreach (RollupChange.CheckpointLanded landed in block.Changes.OfType<RollupChange.CheckpointLanded>())
                {
                    SkipReason? skipped = step.Effects.OfType<ChainEffect.CheckpointSkipped>().FirstOrDefault(effect => effect.Number == landed.Number)?.Reason;
                    _journal.Raise(new ReplicaEvent.CheckpointLanded(landed.Number, landed.Header, skipped), now);
                }
            }
        }

        engine.Apply(step.Effects, now);
        if (!_journal.IsReplaying && _tree.Tips.Checkpoints.FindDisplaced(FindFirstChunk) is { } displaced)
        {
            HandleDisplaced(displaced, now);
        }

        view.Change();
        checkpoints.Answer(now);
        return step.Outcome;
    }

    internal bool RecallInbox(L1Update.Block head, DateTimeOffset now)
    {
        if (engine.NewestInbox is not null || _tree.Tips.L1.Head != head.Id || !inbox.Take(head))
        {
            return false;
        }

        OnInboxMoved(now);
        view.Change();
        return true;
    }

    internal void HandleVoided(NodeRecord.Voided record)
    {
        _journal.Record(record);
        engine.Apply(_tree.Tips.Void(record.Checkpoint, record.IsAdopted).Effects, record.At);
        view.Change();
    }

    internal void HandleDisplaced(BreakReason.DepositsReorged reason, DateTimeOffset now)
    {
        _journal.Record(new NodeRecord.Displaced(now, reason));
        engine.Apply(_tree.Tips.Displace(reason).Effects, now);
    }

    /// <summary>The last checkpoint on L1, for who builds on it.</summary>
    internal CheckpointHeader? FindAwaitingDeposit(Inbox inbox) =>
        _tree.Tips.Checkpoints.FindAwaitingDeposit(inbox, FindFirstChunk);

    internal L1Tip FindL1Tip()
    {
        Hash256 settled = _tree.Tips.Restart.CheckpointHash;
        Hash256? checkpoint = settled.IsZero ? null : settled;
        foreach (LandedCheckpoint landed in _tree.Tips.Landed)
        {
            checkpoint = landed.Skipped is null ? landed.Header.Hash : checkpoint;
        }

        return new L1Tip(checkpoint, _tree.Tips.FirstSkipped)
        {
            CanBeInvalidated = _tree.Tips.Landed.FirstOrDefault(static landed => landed.Skipped is not null)?.Skipped
                is SkipReason.InsufficientAttestations or SkipReason.IncorrectAttestations,
        };
    }

    /// <summary>Tells subscribers a slot's checkpoint, once.</summary>
    private void Note(CheckpointProposal checkpoint, DateTimeOffset now)
    {
        if (checkpoints.Find(checkpoint.Header.Slot)?.Header != checkpoint.Header)
        {
            checkpoints.Add(checkpoint);
            _journal.Raise(new ReplicaEvent.CheckpointProposed(checkpoint.Header), now);
        }
    }

    private void OnInboxMoved(DateTimeOffset now)
    {
        engine.NewestInbox = inbox.Known;
        engine.InboxMoved(now);
    }

    private ChunkHeader? FindFirstChunk(CheckpointHeader checkpoint)
    {
        ChunkHeader? chunk = Find(checkpoint.BlockHash);
        while (chunk is { Index: > 0 })
        {
            chunk = Find(chunk.Block.ParentHash);
        }

        // A parked one is read from disk.
        return chunk ?? view.Value.FindChunks(checkpoint)?[0].Header ?? engine.FindFetched(checkpoint);

        ChunkHeader? Find(Hash256 block) => (_tree.Find(in block)?.Proposal ?? _tree.Abandoned.Find(in block))?.Header;
    }
}
