using Cloud.Execution.Building;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Chain;
using Cloud.Replica.Events;
using Cloud.Replica.Feed;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1Events;
using PoolAdmission = Cloud.Execution.Pool.PoolAdmission;

namespace Cloud.Replica.Node;

/// <summary>Gives each input of a node to the parts that it is for. Called in turns only.</summary>
internal sealed class ReplicaDriver : ITurnHandler
{
    private readonly ReplicaParts _parts;
    private readonly NodeJournal _journal;
    private readonly BlockTree _tree;

    // A node that was away may not give up what L1 has had in the meantime: it hears L1 first, but does not wait for an L1 that is silent.
    private DateTimeOffset _mayGiveUpFrom = DateTimeOffset.MinValue;
    private DateTimeOffset _l1KnownFrom = DateTimeOffset.MinValue;
    private DateTimeOffset _nextExpiry;

    internal ReplicaDriver(ReplicaParts parts)
    {
        _parts = parts;
        (_journal, _tree) = (parts.Journal, parts.Tree);
        Engine = new ChainEngine(parts);
        Intake = new Intake(parts.Senders, parts.Turns);
        Batches = parts.Batches is { } store ? new StoredBatches(parts, store) : null;
        parts.Turns.Attach(this);
        parts.View.Show();
    }

    /// <summary>What follows the feed.</summary>
    internal ChainEngine Engine { get; }

    /// <summary>Where clients' transactions come in. Safe for use by several threads.</summary>
    internal Intake Intake { get; }

    /// <summary>Null where the rollup has no certified batches.</summary>
    internal StoredBatches? Batches { get; }

    /// <summary>The journal is replayed: L1 may have gone on in the meantime.</summary>
    internal void Resume(DateTimeOffset now)
    {
        TimeSpan l1Slot = _parts.Timetable.Consensus.Timing.L1Slot;
        (_l1KnownFrom, _mayGiveUpFrom) = (now - l1Slot - l1Slot, now + l1Slot + l1Slot);
    }

    /// <summary>First the view, then the events, so that who hears of something can read it.</summary>
    public void Show()
    {
        _parts.View.Show();
        _journal.ShowEvents();
    }

    public void Gather(bool isLast) => Intake.TurnEnded(isLast);

    /// <inheritdoc/>
    public void Stopped()
    {
        Intake.Flush();
        _parts.Events.Close();
    }

    public DateTimeOffset NextDeadline()
    {
        // What has no deadline of its own: forgetting old slots and finished work, expiry in the pool.
        DateTimeOffset latest = _parts.Turns.Now + TimeSpan.FromSeconds(5);
        DateTimeOffset? givesUp = ChainEngine.Earlier(_tree.Tips.NextDeadline()?.AddTicks(1), _parts.Batches?.NextExpiry);
        DateTimeOffset? next = ChainEngine.Earlier(givesUp < _mayGiveUpFrom ? _mayGiveUpFrom : givesUp, Engine.NextDeadline());
        return next < latest ? next.Value : latest;
    }

    public void Tick(DateTimeOffset now)
    {
        Engine.TickFeed(now);
        if (now >= _mayGiveUpFrom)
        {
            Batches?.Expire(now);
            ChainStep step = _tree.Tips.Tick(now);
            if (step.Outcome is ChainOutcome.Accepted)
            {
                _journal.Record(new NodeRecord.GaveUp(now));
                Engine.Apply(step.Effects, now);
            }
        }

        Engine.TickChunks(now);
        if (now >= _nextExpiry)
        {
            _nextExpiry = now + TimeSpan.FromMinutes(1);
            _parts.Pool.DropExpired();
        }

        _parts.Checkpoints.Answer(now);
    }

    internal ChainOutcome HandleCertificate(ChunkCertificate certificate, DateTimeOffset now)
    {
        ChainStep step = _tree.Tips.Certified(certificate);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            _journal.Record(new NodeRecord.Certified(now, certificate));
            _parts.Checkpoints.Add(certificate, now);
            _parts.Proofs.Add(certificate);
            _journal.Raise(new ReplicaEvent.ChunkCertified(certificate), now);
            Engine.Apply(step.Effects, now);
            if (!_journal.IsReplaying)
            {
                Engine.Certified(certificate, now);
            }

            _parts.Checkpoints.Answer(now);
        }

        return step.Outcome;
    }

    internal ChainOutcome HandleCheckpoint(Validated<CheckpointProposal> proposal, DateTimeOffset now)
    {
        if (proposal.Validity is not Validity.Accepted accepted)
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.OtherKind);
        }

        if (proposal.Message.LastChunk is { } last)
        {
            Engine.HandleChunk(new Validated<ChunkProposal>(last, accepted), now);
        }

        CheckpointHeader header = proposal.Message.Header;
        ChainStep step = _tree.Tips.CheckpointProposed(header);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            CheckpointProposal kept = proposal.Message.WithoutLastChunk();
            _journal.Record(new NodeRecord.CheckpointProposed(now, kept));
            _parts.Checkpoints.Add(kept, now);
            _parts.Proofs.Add(header, kept.Signature);
            _journal.Raise(new ReplicaEvent.CheckpointProposed(header), now);
            Engine.Apply(step.Effects, now);
            _parts.Checkpoints.Answer(now);
        }
        else if (step.Outcome is ChainOutcome.Ignored { Reason: ChainIgnoreReason.ProposalKnown } && _parts.Checkpoints.Find(header.Slot) is { } known)
        {
            _journal.Raise(
                new ReplicaEvent.EvidenceFound(new Evidence.Equivocation(
                    _parts.Genesis.Context, header.Statement.Duty, known.Header.Hash, known.Signature, header.Hash, proposal.Message.Signature)),
                now);
        }

        return step.Outcome;
    }

    internal ChainOutcome HandleLock(LockCertificate certificate, DateTimeOffset? attestedAt, DateTimeOffset now)
    {
        ChainStep step = _tree.Tips.Locked(certificate);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            _journal.Record(new NodeRecord.Locked(now, certificate));
            _journal.Raise(new ReplicaEvent.CheckpointLocked(certificate, attestedAt), now);
            Engine.Apply(step.Effects, now);
            _parts.View.Change();
        }

        return step.Outcome;
    }

    internal ChainOutcome HandleL1(L1Update update, DateTimeOffset now)
    {
        ChainStep step = _tree.Tips.Observe(update);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            _journal.Record(new NodeRecord.L1Moved(now, update));
            if (!_journal.IsReplaying && _parts.Inbox.Take(update))
            {
                Engine.InboxMoved(now);
            }

            if (update is L1Update.Block block)
            {
                _mayGiveUpFrom = block.Timestamp >= _l1KnownFrom ? DateTimeOffset.MinValue : _mayGiveUpFrom;
                foreach (RollupChange.CheckpointLanded landed in block.Changes.OfType<RollupChange.CheckpointLanded>())
                {
                    SkipReason? skipped = step.Effects.OfType<ChainEffect.CheckpointSkipped>().FirstOrDefault(effect => effect.Number == landed.Number)?.Reason;
                    _parts.Proofs.Add(landed.Header, null);
                    _journal.Raise(new ReplicaEvent.CheckpointLanded(landed.Number, landed.Header, skipped), now);
                }
            }
        }

        Engine.Apply(step.Effects, now);
        _parts.View.Change();
        _parts.Checkpoints.Answer(now);
        return step.Outcome;
    }

    /// <summary>The pool took a transaction.</summary>
    internal SubmitOutcome.Accepted HandleSubmission(PoolAdmission.Added added, Hash256? anchor, bool isOwn, DateTimeOffset now)
    {
        Hash256 hash = added.Transaction.Hash;
        _journal.Record(new NodeRecord.Submitted(now, added.Transaction.Raw, hash, isOwn, anchor));
        _journal.Raise(new ReplicaEvent.TransactionAccepted(added.Transaction, added.Sender, isOwn, anchor), now);
        _journal.Raise(_parts.Statuses.Accepted(in hash, now).Changes, now);
        return new SubmitOutcome.Accepted(hash, added.IsPending);
    }

    /// <summary>The pool gave a transaction up.</summary>
    internal void Drop(in Hash256 hash, string reason, DateTimeOffset now)
    {
        // It may have come back since, or be in a block: then its way goes on.
        if (_parts.Statuses.Find(in hash) is { Status: TransactionStatus.Pending or TransactionStatus.Stored } && !_parts.Pool.TryGet(in hash, out _))
        {
            _journal.Record(new NodeRecord.Dropped(now, hash, reason));
            _journal.Raise(_parts.Statuses.Dropped(in hash, reason, now).Changes, now);
        }
    }

    /// <summary>Chooses the block that a slot is built on.</summary>
    internal ParentChoice ChooseParent(ulong slot, DateTimeOffset now) =>
        Engine.IsRebuildNeeded ? new ParentChoice.NotSynced("the node has to be built again from L1")
        : _tree.Tips.IsBehindL1 ? new ParentChoice.NotSynced("a checkpoint is on L1 whose chunks are not here")
        : _parts.Own.ChooseParent(slot, now);

    /// <summary>Journals what will be signed. The answer comes when it is durable: before, nothing may be signed.</summary>
    internal bool Intend(FlashblockPayload payload, DateTimeOffset now)
    {
        _journal.Record(new NodeRecord.Intended(now, payload));
        _parts.Own.Intend(payload);
        return true;
    }

    /// <summary>Shows an own flashblock; the answer comes when it is durable. Null where it fits.</summary>
    internal FeedOutcome? TakeOwn(Flashblock flashblock, ChunkPrefix built, DateTimeOffset now) => Engine.ShowOwn(flashblock, built, now) switch
    {
        FeedOutcome.Decided { Decision: FlashblockDecision.Extend or FlashblockDecision.Open or FlashblockDecision.Replace } => null,
        FeedOutcome other => other,
    };

    /// <summary>Takes a chunk over that was built here, with its signature.</summary>
    internal AdoptOutcome Adopt(ChunkProposal proposal, DateTimeOffset now)
    {
        Hash256 hash = proposal.Header.Block.ComputeHash();
        if (_tree.Find(in hash)?.Proposal?.Header.Hash == proposal.Header.Hash)
        {
            return AdoptOutcome.Adopted.Instance;
        }

        if (_parts.Own.FindBuilt(proposal, in hash) is not { } block)
        {
            return AdoptOutcome.NotBuiltHere.Instance;
        }

        block.Second = _parts.Second.Of(block);
        ChainOutcome outcome = Engine.Add(block, now);
        if (outcome is not ChainOutcome.Accepted)
        {
            return new AdoptOutcome.Refused(outcome);
        }

        // The feed hears of it too, so that its return from the stream is no news, and a second one is evidence.
        Engine.HandleChunk(new Validated<ChunkProposal>(proposal.WithoutBodies(), new Validity.Accepted(proposal.Header.Producer)), now);
        _parts.Own.ForgetBuiltThrough(block.Number);
        return AdoptOutcome.Adopted.Instance;
    }

    /// <summary>The last checkpoint on L1, for who builds on it.</summary>
    internal L1Tip FindL1Tip()
    {
        Hash256 settled = _tree.Tips.Restart.CheckpointHash;
        Hash256? checkpoint = settled.IsZero ? null : settled;
        foreach (LandedCheckpoint landed in _tree.Tips.Landed)
        {
            checkpoint = landed.Skipped is null ? landed.Header.Hash : checkpoint;
        }

        return new L1Tip(checkpoint, _tree.Tips.FirstSkipped);
    }
}
