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
using Cloud.Replica.Journaling;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Node;

/// <summary>Gives certificates and L1's updates to the fork choice, and journals them. Called in turns only.</summary>
internal sealed class ChainInputs(
    SigningContext context,
    Timetable timetable,
    NodeJournal journal,
    BlockTree tree,
    CurrentView view,
    L1Inbox inbox,
    ProofBook proofs,
    CheckpointBook checkpoints,
    ChainEngine engine)
{
    private DateTimeOffset _l1KnownFrom = DateTimeOffset.MinValue;

    /// <summary>A node that was away may not give up what L1 has had in the meantime.</summary>
    /// <remarks>It hears L1 first, but does not wait for an L1 that is silent.</remarks>
    internal DateTimeOffset MayGiveUpFrom { get; private set; }

    /// <summary>The journal is replayed: L1 may have gone on in the meantime.</summary>
    internal void Resume(DateTimeOffset now)
    {
        TimeSpan l1Slot = timetable.Consensus.Timing.L1Slot;
        (_l1KnownFrom, MayGiveUpFrom) = (now - l1Slot - l1Slot, now + l1Slot + l1Slot);
    }

    /// <summary>Handles a record of the journal again, if it is one of these inputs.</summary>
    internal void Replay(NodeRecord record)
    {
        DateTimeOffset at = record.At;
        switch (record)
        {
            case NodeRecord.Certified certified:
                HandleCertificate(certified.Certificate, at);
                break;
            case NodeRecord.CheckpointProposed proposed:
                HandleCheckpoint(new(proposed.Proposal, new Validity.Accepted(default)), at);
                break;
            case NodeRecord.Agreed agreed:
                HandleAgreed(agreed.Certificate, at);
                break;
            case NodeRecord.Locked locked:
                HandleLock(locked.Certificate, null, at);
                break;
            case NodeRecord.Displaced displaced:
                HandleDisplaced(displaced.Reason, at);
                break;
            case NodeRecord.Voided voided:
                HandleVoided(voided);
                break;
            case NodeRecord.L1Moved moved:
                HandleL1(moved);
                break;
            case NodeRecord.GaveUp gaveUp:
                GiveUp(gaveUp);
                break;
            default:
                break;
        }
    }

    internal ChainOutcome HandleCertificate(ChunkCertificate certificate, DateTimeOffset now)
    {
        ChainStep step = tree.Tips.Certified(certificate);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            journal.Record(new NodeRecord.Certified(now, certificate));
            proofs.Add(certificate);
            journal.Raise(new ReplicaEvent.ChunkCertified(certificate), now);
            engine.Apply(step.Effects, now);
            if (!journal.IsReplaying)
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

        journal.Record(new NodeRecord.CheckpointProposed(now, kept));
        Note(kept, now);
        return ChainOutcome.Accepted.Instance;
    }

    internal ChainOutcome HandleAgreed(ViewCertificate certificate, DateTimeOffset now)
    {
        ChainStep step = tree.Tips.Agreed(certificate);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            journal.Record(new NodeRecord.Agreed(now, certificate));
            foreach (CheckpointHeader closed in tree.Tips.Checkpoints.Closed)
            {
                Note(new CheckpointProposal(context, closed, default), now);
            }

            engine.Apply(step.Effects, now);
            view.Change();
        }

        return step.Outcome;
    }

    internal ChainOutcome GiveUp(NodeRecord.GaveUp record)
    {
        journal.Record(record);
        ChainStep step = tree.Tips.GiveUp(record.Blocks.IsEmpty ? FindOrphans(record.At) : record.Blocks);
        engine.Apply(step.Effects, record.At);
        return step.Outcome;
    }

    /// <summary>The blocks that no proposed checkpoint had at a time. The oldest journals do not name them.</summary>
    private Hash256[] FindOrphans(DateTimeOffset at) =>
    [
        .. tree.Blocks
            .Where(block => block.Number > tree.Tips.Bound.Number && block.Slot is { } slot
                && at > timetable.Deadlines(slot).Orphaned
                && !(checkpoints.Find(slot) is { } proposed
                    && tree.Tips.Tree.IsAncestor(block.Hash, proposed.Header.BlockHash)))
            .OrderBy(static block => block.Number).Select(static block => block.Hash),
    ];

    internal ChainOutcome HandleLock(LockCertificate certificate, DateTimeOffset? attestedAt, DateTimeOffset now)
    {
        ChainStep step = tree.Tips.Locked(certificate);
        if (step.Outcome is ChainOutcome.Accepted)
        {
            journal.Record(new NodeRecord.Locked(now, certificate));
            Note(new CheckpointProposal(context, certificate.Checkpoint, default), now);
            journal.Raise(new ReplicaEvent.CheckpointLocked(certificate, attestedAt), now);
            engine.Apply(step.Effects, now);
            view.Change();
        }

        return step.Outcome;
    }

    internal ChainOutcome HandleL1(L1Update update, DateTimeOffset now) =>
        HandleL1(new(now, update, KeepsUnpublished: update is L1Update.Block && tree.Tips.L1.PostsLate));

    internal ChainOutcome HandleL1(NodeRecord.L1Moved moved)
    {
        (DateTimeOffset now, L1Update update, bool keepsUnpublished) = moved;
        ChainStep step = tree.Tips.Observe(update, keepsUnpublished);
        if (journal.IsReplaying && step.Outcome is ChainOutcome.ContradictsL1)
        {
            // Only accepted updates are journaled. Earlier releases kept orphaned L1 blocks in a compaction.
            return step.Outcome;
        }

        if (step.Outcome is ChainOutcome.Accepted)
        {
            journal.Record(moved);
            if (!journal.IsReplaying && inbox.Take(update))
            {
                OnInboxMoved(now);
            }

            if (update is L1Update.Block block)
            {
                MayGiveUpFrom = block.Timestamp >= _l1KnownFrom ? DateTimeOffset.MinValue : MayGiveUpFrom;
                foreach (RollupChange.CheckpointLanded landed in block.Changes.OfType<RollupChange.CheckpointLanded>())
                {
                    SkipReason? skipped = step.Effects.OfType<ChainEffect.CheckpointSkipped>()
                        .FirstOrDefault(effect => effect.Number == landed.Number)?.Reason;
                    journal.Raise(new ReplicaEvent.CheckpointLanded(landed.Number, landed.Header, skipped), now);
                }
            }
        }

        engine.Apply(step.Effects, now);
        if (!journal.IsReplaying && tree.Tips.Checkpoints.FindDisplaced(FindFirstChunk) is { } displaced)
        {
            HandleDisplaced(displaced, now);
        }

        view.Change();
        checkpoints.Answer(now);
        return step.Outcome;
    }

    internal bool RecallInbox(L1Update.Block head, DateTimeOffset now)
    {
        if (engine.NewestInbox is not null || tree.Tips.L1.Head != head.Id || !inbox.Take(head))
        {
            return false;
        }

        OnInboxMoved(now);
        view.Change();
        return true;
    }

    internal void HandleVoided(NodeRecord.Voided record)
    {
        journal.Record(record);
        engine.Apply(tree.Tips.Void(record.Checkpoint, record.IsAdopted).Effects, record.At);
        view.Change();
    }

    internal void HandleDisplaced(BreakReason.DepositsReorged reason, DateTimeOffset now)
    {
        journal.Record(new NodeRecord.Displaced(now, reason));
        engine.Apply(tree.Tips.Displace(reason).Effects, now);
    }

    /// <summary>The last checkpoint on L1, for who builds on it.</summary>
    internal CheckpointHeader? FindAwaitingDeposit(Inbox inbox) =>
        tree.Tips.Checkpoints.FindAwaitingDeposit(inbox, FindFirstChunk);

    internal L1Tip FindL1Tip()
    {
        Hash256 settled = tree.Tips.Restart.CheckpointHash;
        Hash256? checkpoint = settled.IsZero ? null : settled;
        foreach (LandedCheckpoint landed in tree.Tips.Landed)
        {
            checkpoint = landed.Skipped is null ? landed.Header.Hash : checkpoint;
        }

        return new L1Tip(checkpoint, tree.Tips.FirstSkipped)
        {
            CanBeInvalidated = tree.Tips.Landed.FirstOrDefault(static landed => landed.Skipped is not null)?.Skipped
                is SkipReason.InsufficientAttestations or SkipReason.IncorrectAttestations,
        };
    }

    /// <summary>Tells subscribers a slot's checkpoint, once.</summary>
    private void Note(CheckpointProposal checkpoint, DateTimeOffset now)
    {
        if (checkpoints.Find(checkpoint.Header.Slot)?.Header != checkpoint.Header)
        {
            checkpoints.Add(checkpoint);
            journal.Raise(new ReplicaEvent.CheckpointProposed(checkpoint.Header), now);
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

        ChunkHeader? Find(Hash256 block) => (tree.Find(in block)?.Proposal ?? tree.Abandoned.Find(in block))?.Header;
    }
}
