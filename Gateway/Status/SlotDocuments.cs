using System.Collections.Immutable;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Blobs;
using Cloud.L1.Sending;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Faults;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Time;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.Costs;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Watching;

namespace Cloud.Gateway.Status;

/// <summary>Documents about slots, chunks and checkpoints. Reads the store, and is called where that is safe.</summary>
internal sealed class SlotDocuments(
    ReplicaNode node,
    StatusOptions options,
    CommitteeBook committees,
    SettlementBook settlement,
    SlotStore slots,
    IBuilderBook? builder)
{
    /// <summary>The slot whose frame runs; null before the first one.</summary>
    public ulong? BuildingSlot(DateTimeOffset now) => node.Timetable.Consensus.BuildingSlotAt(now);

    public IEnumerable<ulong> Newest(DateTimeOffset now, ulong? before = null)
    {
        if (BuildingSlot(now) is not { } building || before == 0)
        {
            yield break;
        }

        ulong newest = Math.Min(Math.Max(building, slots.Last ?? building), before - 1 ?? ulong.MaxValue);
        ulong oldest = slots.Oldest;
        for (ulong slot = newest; slot >= oldest; slot--)
        {
            yield return slot;
            if (slot == 0)
            {
                yield break;
            }
        }
    }

    public SlotDocument DocumentOf(ulong slot, ReplicaView view, DateTimeOffset now)
    {
        SlotRecord? record = slots.Find(slot);
        ConsensusTimetable consensus = node.Timetable.Consensus;
        ProposerDeadlines plan = node.Timetable.Deadlines(slot);
        return new SlotDocument(SummaryOf(slot, record, view, now))
        {
            Deadlines = new DeadlinesDocument(
                consensus.FrameStart(slot),
                consensus.FrameEnd(slot),
                plan.Start,
                plan.LastChunk,
                plan.CheckpointSend,
                consensus.ReceiveDeadline(slot),
                consensus.AttestationDeadline(slot),
                consensus.EarliestL1Send(slot),
                consensus.PlannedL1Send(slot),
                plan.PublishBy,
                consensus.SyncedDeadline(slot)),
            Items = record is null ? [] : [.. record.Shown().Select(chunk => DocumentOf(chunk, view, withFlashblocks: true))],
            CheckpointDetail = record?.Checkpoint is { } checkpoint ? DocumentOf(checkpoint, view) : null,
        };
    }

    public SlotSummaryDocument SummaryOf(ulong slot, SlotRecord? record, ReplicaView view, DateTimeOffset now)
    {
        ConsensusTimetable consensus = node.Timetable.Consensus;
        ChunkRecord[] chunks = record is null ? [] : [.. record.Shown().Where(chunk => chunk.IsLive)];
        CheckpointRefDocument? checkpoint = record?.Checkpoint is { } its ? RefOf(its, view) : null;
        ulong gas = 0;
        foreach (ChunkRecord chunk in chunks)
        {
            gas += chunk.GasUsed;
        }

        return new SlotSummaryDocument(
            slot,
            committees.EpochOf(slot),
            committees.ProposerAt(slot) ?? (chunks.Length > 0 ? chunks[0].Producer : null),
            consensus.FrameStart(slot),
            consensus.FrameEnd(slot),
            PhaseOf(slot, record?.Checkpoint, now),
            ResultOf(slot, record, now),
            chunks.Length,
            chunks.Count(chunk => chunk.CertifiedAt is not null),
            chunks.Sum(chunk => (long)chunk.Transactions),
            gas,
            record?.PreconfirmedMs,
            record?.AttestedMs(),
            checkpoint,
            record?.IsReorged ?? false);
    }

    private CheckpointRefDocument RefOf(CheckpointRecord record, ReplicaView view)
    {
        Hash256 hash = record.Hash;
        bool isLocked = !record.IsOnL1
            && view.Locks.Any(held => held.Checkpoint.Slot == record.Slot && held.Checkpoint.Hash == hash
                && held.Checkpoint.FirstBlock <= view.LastBeforeGap);
        return new(record.Number, hash, StateOf(record, view), isLocked);
    }

    private SlotPhase PhaseOf(ulong slot, CheckpointRecord? checkpoint, DateTimeOffset now)
    {
        ConsensusTimetable consensus = node.Timetable.Consensus;
        return now < consensus.FrameStart(slot) ? SlotPhase.Upcoming
            : checkpoint is { IsOnL1: true } || now > consensus.SyncedDeadline(slot) ? SlotPhase.Done
            : now < consensus.FrameEnd(slot) && checkpoint is null ? SlotPhase.Building
            : now < consensus.PlannedL1Send(slot) ? SlotPhase.Attesting
            : SlotPhase.Publishing;
    }

    private SlotResult? ResultOf(ulong slot, SlotRecord? record, DateTimeOffset now)
    {
        if (record?.Checkpoint is { IsOnL1: true } landed)
        {
            return landed.Skipped is null ? SlotResult.CheckpointMined : SlotResult.CheckpointInvalid;
        }

        return now <= node.Timetable.Consensus.SyncedDeadline(slot) ? null
            : record?.Checkpoint is not null ? SlotResult.CheckpointValid
            : record?.Chunks.Exists(chunk => chunk.IsSealed) == true ? SlotResult.CheckpointMissed

            // Where the chain may rest, nothing was missed.
            : node.Options.LongestRest > TimeSpan.Zero ? null
            : SlotResult.ChunksMissed;
    }

    public ChunkDocument DocumentOf(ChunkRecord chunk, ReplicaView view, bool withFlashblocks) => new(
        chunk.Slot,
        chunk.Index,
        StateOf(chunk, view),
        chunk.Hash,
        new ChunkBlockDocument(chunk.Number, chunk.BlockHash),
        chunk.Producer,
        chunk.IsLast,
        chunk.Transactions,
        chunk.GasUsed,
        node.Rules.GasLimitIn(chunk.Slot),
        chunk.Size,
        chunk.OpenedAt,
        chunk.SealedAt,
        chunk.ExecutedAt,
        chunk.CertifiedAt,
        chunk.Certificate?.Signers.Count ?? 0,
        committees.OfSlot(chunk.Slot)?.Quorum ?? Quorum.Of(node.Genesis.Committee.CommitteeSize),
        !withFlashblocks ? [] : chunk.Outline.IsEmpty ? slots.BodyOf(chunk).Flashblocks : chunk.Outline)
    {
        // It is stored after the seal, so an event would have it on some gateways only.
        BuiltBy = withFlashblocks ? builder?.FindBuiltBy(chunk.Slot, chunk.Index) : null,
        Committed = chunk.CommittedAt is { } at ? new CommitDocument(at) : null,
    };

    private static ChunkState StateOf(ChunkRecord chunk, ReplicaView view)
    {
        if (chunk.IsAbandoned)
        {
            return ChunkState.Abandoned;
        }

        if (chunk.IsPruned)
        {
            return ChunkState.Pruned;
        }

        return !chunk.IsSealed ? ChunkState.Building
            : chunk.Number > view.Latest.Number ? ChunkState.Proposed
            : view.ViewOf(chunk.Number) switch
            {
                Tip.Finalized => ChunkState.Finalized,
                Tip.Proven => ChunkState.Proven,
                Tip.Checkpointed => ChunkState.Checkpointed,
                Tip.Locked => ChunkState.Locked,
                Tip.Attested => ChunkState.Attested,
                _ => ChunkState.Proposed,
            };
    }

    public ChunkDetailDocument? DetailOf(ChunkRecord chunk, ReplicaView view)
    {
        BlockView? block = chunk.BlockHash is { } hash ? view.FindBlock(hash) : view.FindBlock(chunk.Number);
        if ((chunk.Block ?? (block is null ? null : ChunkRecord.BlockFields.Of(block.Header))) is not { } header)
        {
            return null;
        }

        Committee? committee = committees.OfSlot(chunk.Slot);
        return new ChunkDetailDocument(DocumentOf(chunk, view, withFlashblocks: true))
        {
            ParentHash = header.ParentHash,
            StateRoot = header.StateRoot,
            BaseFee = header.BaseFee,
            Timestamp = header.Timestamp,
            TransactionHashes = block is null ? [] : [.. block.Transactions.Select(transaction => transaction.Hash)],
            Members = chunk.Certificate?.Signers is { } signers && committee is not null
                ? [.. committee.Members.Select((member, i) => new MemberAttendanceDocument(
                    member, signers.Contains(i) ? Attendance.Sent : Attendance.Missed, null))]
                : [],
            Checkpoint = chunk.Number > 0 && slots.Find(chunk.Slot)?.Checkpoint is { } checkpoint
                ? RefOf(checkpoint, view)
                : null,
        };
    }

    /// <summary>Block 0 is no chunk of any slot. It is shown as the first one of slot 0, without a producer.</summary>
    public ChunkDetailDocument? DetailOfGenesis(ReplicaView view)
    {
        if (view.FindBlock(0UL) is not { } block)
        {
            return null;
        }

        DateTimeOffset at = ChainRecall.TimeOf(block.Header.Timestamp);
        ChunkRecord chunk = new() { Slot = 0, Index = 0, Number = 0, OpenedAt = at, IsLast = true, Body = new() };
        chunk.Seal(block.Header, block.Hash, [], at);
        return DetailOf(chunk, view);
    }

    public CheckpointState StateOf(CheckpointRecord record, ReplicaView view)
    {
        settlement.Describe(record, isProven: record.LastBlock.Number <= slots.Tips.Proven.Number);
        if (record.IsInvalidated)
        {
            return CheckpointState.Invalidated;
        }

        if (record.Skipped is not null)
        {
            return CheckpointState.Skipped;
        }

        ulong last = record.LastBlock.Number;
        if (record.IsOnL1)
        {
            return last <= view.Tips.Finalized.Number ? CheckpointState.Finalized
                : last <= view.Tips.Proven.Number ? CheckpointState.Proven
                : DepthOf(record.LandedIn, view) >= options.LandedDepth ? CheckpointState.Landed
                : CheckpointState.Mined;
        }

        PublicationLedger ledger = settlement.Present.Ledger;
        Hash256 hash = record.Hash;
        if (ledger.History.LastOrDefault(ended => ended.Job.Checkpoint == hash) is { } ended)
        {
            return ended.End switch
            {
                PublicationEnd.Landed => CheckpointState.Mined,

                // The view drops a lock as its checkpoint lands, before that event has reached the record.
                _ when last <= view.Tips.Checkpointed.Number && view.FindBlock(last)?.Hash == record.LastBlock.Hash =>
                    CheckpointState.Publishing,

                // A locked checkpoint does not need its window.
                _ when node.Options.Chain.Late.IsPossible && view.Locks.Any(held => held.Checkpoint.Hash == hash) =>
                    CheckpointState.Publishing,
                _ => CheckpointState.Expired,
            };
        }

        return ledger.Queue.Any(queued => queued.Job.Checkpoint == hash) || ledger.Lanes.Any(lane => lane.Items.Any(item => item.Job.Checkpoint == hash))
            ? CheckpointState.Publishing
            : CheckpointState.Proposed;
    }

    public ulong? DepthOf(L1BlockRef? block, ReplicaView view)
    {
        ulong? head = settlement.Present.View?.Head.Number ?? view.L1Head?.Number;
        return block is { } landed && head >= landed.Number ? head - landed.Number + 1 : null;
    }

    public CheckpointDocument DocumentOf(CheckpointRecord record, ReplicaView view)
    {
        CheckpointState state = StateOf(record, view);
        PostedCheckpoint? posted = record.Posted;
        if (AttemptsOf(record, posted?.Transaction, settlement.Present.Ledger) is { IsEmpty: false } attempts)
        {
            record.Attempts = attempts;
        }

        SlotRecord? slot = slots.Find(record.Slot);
        ChunkRecord[] chunks = slot is null ? [] : [.. slot.Shown().Where(chunk => chunk.IsLive && chunk.Index < record.Chunks)];
        Committee? committee = committees.OfSlot(record.Slot);
        return new CheckpointDocument(
            posted?.Number ?? record.Number,
            record.Hash,
            record.Slot,
            state,
            committee?.ProposerAt(record.Slot) ?? (chunks.Length > 0 ? chunks[0].Producer : default),
            record.FirstBlock,
            record.LastBlock,
            record.Chunks,
            chunks.Sum(chunk => (long)chunk.Transactions),
            record.GasUsed,
            record.StateRoot,
            record.IsOnL1 && record.Skipped is null ? committee?.Quorum ?? 0 : 0,
            committee?.Quorum ?? Quorum.Of(node.Genesis.Committee.CommitteeSize),
            record.ProposedAt,
            record.AttestedAt,
            record.Lock is { } votes
                ? new LockDocument(
                    record.LockedAt ?? node.Timetable.Consensus.FrameEnd(record.Slot),
                    votes.Signers.Count,
                    settlement.Stakes.SumOf(committee, votes.Signers),
                    Slashable: null)
                : null,
            posted is null ? record.LandedAt : ChainRecall.TimeOf(posted.Timestamp),
            record.LandedIn,
            posted?.Transaction,
            DepthOf(record.LandedIn, view),
            record.Cost is { } cost ? BlobsOf(cost, posted!) : [],
            record.Attempts,
            CostOf(record),
            record.ProvenAt,
            record.ProvenIn,
            record.Skipped,
            record.Lock is not null && node.Options.Chain.Late is { IsPossible: true } late
                ? node.Timetable.Consensus.SlotStart(late.FirstClosed(record.Slot))
                : node.Timetable.Deadlines(record.Slot).PublishBy);
    }

    private ImmutableArray<BlobDocument> BlobsOf(PostingCost posting, PostedCheckpoint posted)
    {
        // All blobs but the one with the body's end are full; what that one holds is told only where the body's length is known here.
        // A batch skips no slot.
        long body = posting.Checkpoints
            .SelectMany(number => slots.Find(posted.Record.Slot + number - posted.Number)?.Chunks ?? [])
            .Where(chunk => chunk.IsLive).Sum(chunk => chunk.Size);
        int capacity = BlobFrame.BlobCapacity;
        int end = node.Genesis.SlotLimits.Blobs is not null ? 0 : posting.Blobs.Length - 1;
        return [.. posting.Blobs.Select((hash, i) => new BlobDocument(hash, i != end ? capacity : Math.Clamp(body - ((posting.Blobs.Length - 1L) * capacity), 0, capacity), capacity))];
    }

    /// <summary>A checkpoint's share of its posting's cost; null while that is not known.</summary>
    public static L1CostDocument? CostOf(CheckpointRecord? record) =>
        record is { Cost: { } cost, Posted: { } posted } && cost.ShareOf(posted.Number) is var share
            ? new L1CostDocument(share.Gas, share.Wei, share.BlobGas, share.BlobWei)
            : null;

    private static ImmutableArray<AttemptDocument> AttemptsOf(
        CheckpointRecord checkpoint, Hash256? mined, PublicationLedger ledger)
    {
        ImmutableArray<AttemptDocument>.Builder attempts = ImmutableArray.CreateBuilder<AttemptDocument>();
        foreach (LaneState lane in ledger.Lanes)
        {
            foreach (LaneItem item in lane.Items)
            {
                if (Carries(item.Job, item.Attempts))
                {
                    Add(lane.Publisher, item.Nonce, item.Attempts, item.Inclusion);
                }
            }
        }

        if (attempts.Count == 0
            && ledger.History.LastOrDefault(record => Carries(record.Job, record.Attempts)) is { } ended)
        {
            Add(ended.Publisher, ended.Nonce, ended.Attempts, ended.Inclusion);
        }

        return attempts.ToImmutable();

        // The job of a locked posting has an id of its own, and the last of its consecutive slots.
        bool Carries(PublicationJob job, ImmutableArray<LaneAttempt> list) => job.Slot >= checkpoint.Slot
            && !list.IsEmpty
            && (job.Checkpoint == checkpoint.Hash || (mined is not null
                ? list.Any(attempt => attempt.Hash == mined)
                : ledger.Queue.Any(queued => queued is { Part: null, Posting: { } posting }
                    && queued.Job.Checkpoint == job.Checkpoint
                    && job.Slot - checkpoint.Slot < (ulong)posting.Checkpoints)));

        void Add(Address publisher, ulong nonce, ImmutableArray<LaneAttempt> list, Inclusion? inclusion)
        {
            for (int i = 0; i < list.Length; i++)
            {
                LaneAttempt attempt = list[i];
                bool isLast = i == list.Length - 1;
                AttemptState state = inclusion is not null && isLast ? inclusion.Succeeded ? AttemptState.Mined : AttemptState.Reverted
                    : attempt.IsUnderpriced ? AttemptState.Underpriced
                    : !isLast ? AttemptState.Replaced
                    : attempt.SentAt is not null ? AttemptState.Sent
                    : AttemptState.Decided;
                attempts.Add(new AttemptDocument(
                    publisher,
                    nonce,
                    attempt.Hash,
                    attempt.IsCancel,
                    attempt.DecidedAt,
                    attempt.SentAt,
                    attempt.Fees.Tip,
                    attempt.Fees.FeeCap,
                    attempt.Fees.BlobFeeCap,
                    state,
                    isLast && inclusion is not null ? new L1BlockRef(inclusion.BlockNumber, inclusion.BlockHash) : null));
            }
        }
    }
}
