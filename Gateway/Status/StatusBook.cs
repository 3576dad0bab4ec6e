using System.Collections.Immutable;
using Cloud.Duties.Memory;
using Cloud.Gateway.Metrics;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;
using Cloud.Storage;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Status;

/// <summary>Puts the node's events into the stores, tells what changed in the log, and answers the status API. Safe for several threads.</summary>
/// <remarks>An event and what it changes are applied together, so that a document and the newest event's id that were read together fit.</remarks>
internal sealed partial class StatusBook : IDisposable
{
    private const int OverviewItems = 32;

    private readonly Lock _gate = new();
    private readonly ReplicaNode _node;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly SlotStore _slots;
    private readonly TransactionStore _transactions;
    private readonly IncidentStore _incidents;
    private readonly CommitteeBook _committees;
    private readonly StatusMetrics _metrics;
    private readonly SlotDocuments _documents;
    private readonly TransactionDocuments _ladders;
    private readonly CommitteeDocuments _members;
    private readonly PublisherDocuments _publishers;
    private readonly DateTimeOffset _startedAt;
    private readonly StatusArchive? _archive;
    private readonly ArchivedProofs _archivedProofs;
    private readonly SettlementBook _settlement;

    // Sequence of the node's newest event when the book was made, and of the last one that was handled.
    private readonly long _backlog;
    private long _handled;

    // While set, documents are brought up to date and no event is emitted: an earlier process has emitted them.
    private bool _isReplay;

    // Set while a node that has lost its chain reads it from L1 again. Only incidents are news then.
    private bool _isRebuilding;
    private StatusProgress _progress;

    // The newest slot that the replay has restored, and whether L1's view of those slots is still to be applied.
    private ulong? _restoredThrough;
    private bool _awaitsL1;
    private BreakReason? _lastBreak;
    private StatusHistory _lastHistory;

    /// <summary>Makes a book that knows what the node has in memory.</summary>
    public StatusBook(ReplicaNode node, StatusOptions options, CommitteeBook committees, SettlementBook settlement, EventLog log, ChainMetrics metrics, TimeProvider time,
        MemoryBudget memory, ILogger<StatusBook> logger, StatusFolder? folder = null, IBuilderBook? builder = null)
    {
        _logger = logger;
        _node = node;
        _time = time;
        _slots = new SlotStore(options, memory.OpenHistory());
        _transactions = new TransactionStore(options, memory.OpenHistory());
        _settlement = settlement;
        _archive = folder is null ? null : new StatusArchive(folder.Path);
        try
        {
            _incidents = new IncidentStore(options, _archive);
        }
        catch
        {
            _archive?.Dispose();
            throw;
        }

        _archivedProofs = new ArchivedProofs(_archive, settlement, node);
        _backlog = node.Events.Newest;
        _progress = _archive?.Before ?? default;
        _isRebuilding = node.View.Tips.Checkpointed.Number < _progress.Checkpointed;
        _committees = committees;
        _metrics = new StatusMetrics(metrics);
        _documents = new SlotDocuments(node, options, committees, settlement, _slots, builder);
        _ladders = new TransactionDocuments(node, committees, settlement, _slots, _transactions, _incidents, _documents, _archivedProofs, time);
        _members = new CommitteeDocuments(node, committees, settlement, _slots, _incidents, _documents, time);
        _publishers = new PublisherDocuments(node, settlement);
        Log = log;
        ReplicaView view = node.View;
        foreach (ExecutedBlock block in view.Recent)
        {
            Note(block, block.Header.Timestamp > long.MaxValue / 2 ? time.GetUtcNow() : DateTimeOffset.FromUnixTimeSeconds((long)Math.Min(block.Header.Timestamp, 253_402_300_799)));
        }

        AssumeCommits(view);
        _startedAt = time.GetUtcNow();
        _metrics.Observe(node, settlement, log, CheckpointAge);
        _slots.ProvenThrough = view.Tips.Proven.Number;
        _slots.FinalThrough = view.Tips.Finalized.Number;
        _slots.BeginAt(BuildingSlot(_startedAt) ?? 0);
    }

    /// <summary>The committee whose slot is being built; empty where it is not known.</summary>
    public ImmutableArray<Address> Members => _committees.OfSlot(BuildingSlot(_time.GetUtcNow()) ?? 0)?.Members ?? [];

    /// <summary>What changed.</summary>
    public EventLog Log { get; }

    /// <summary>Takes an event of the node.</summary>
    /// <param name="nodeEvent">The event.</param>
    public void Handle(ReplicaEvent nodeEvent)
    {
        lock (_gate)
        {
            (_handled, _isReplay) = (nodeEvent.Sequence, nodeEvent.IsReplayed);
            StatusProgress before = _progress;
            _progress = before.After(nodeEvent, _isReplay || _isRebuilding);
            _isRebuilding &= _progress.Slot == before.Slot;
            _archive?.Advance(_progress);
            switch (nodeEvent)
            {
                case ReplicaEvent.TransactionAccepted accepted:
                    _transactions.Accept(accepted.Transaction, accepted.Sender);
                    break;
                case ReplicaEvent.FlashblockShown shown:
                    Show(shown, nodeEvent.At);
                    break;
                case ReplicaEvent.FlashblocksWithdrawn withdrawn:
                    Withdraw(withdrawn, nodeEvent.At);
                    break;
                case ReplicaEvent.ChunkExecuted executed:
                    if (Note(executed.Block, nodeEvent.At) is { } record)
                    {
                        _metrics.Executed(_node.Timetable.Consensus.ReceiveDeadline(record.Slot) - nodeEvent.At);
                        TellChunk(record);
                        if (_slots.Open(record.Slot).EarlyCertificates.Remove(executed.Block.Proposal!.Header.Hash, out ReplicaEvent.ChunkCertified? early))
                        {
                            Certify(early);
                        }
                    }

                    break;
                case ReplicaEvent.ChunkCertified certified:
                    Certify(certified);
                    break;
                case ReplicaEvent.FlashblockCertified certified:
                    if (_slots.Find(certified.Certificate.Slot)?.Live(certified.Certificate.Chunk) is { Proofs: not null } building)
                    {
                        _slots.AddProof(building, proofs => proofs.Add(certified.Certificate));
                    }

                    break;
                case ReplicaEvent.CheckpointProposed proposed:
                    _slots.CheckpointOf(proposed.Header).ProposedAt ??= nodeEvent.At;
                    TellCheckpoint(proposed.Header.Slot);
                    break;
                case ReplicaEvent.CheckpointLocked locked:
                    Lock(locked, nodeEvent.At);
                    break;
                case ReplicaEvent.CheckpointLanded landed:
                    Land(landed, nodeEvent.At);
                    break;
                case ReplicaEvent.StatusChanged changed:
                    Change(changed.Change);
                    break;
                case ReplicaEvent.TipMoved moved:
                    Move(moved, nodeEvent.At);
                    break;
                case ReplicaEvent.CommitMoved moved:
                    Commit(moved);
                    break;
                case ReplicaEvent.Pruned pruned:
                    Prune(pruned, nodeEvent.At);
                    break;
                case ReplicaEvent.EvidenceFound found:
                    Note(found.Evidence, nodeEvent.At);
                    break;
                default:
                    break;
            }

            if (_isReplay)
            {
                (_restoredThrough, _awaitsL1) = (_slots.Last, true);
            }
        }
    }

    /// <summary>The node no longer has its events up to a sequence.</summary>
    public void SkipThrough(long sequence)
    {
        lock (_gate)
        {
            _handled = Math.Max(_handled, sequence);
        }
    }

    /// <summary>Stores what is not stored yet.</summary>
    public void Dispose()
    {
        _archivedProofs.Dispose();
        try
        {
            _archive?.Dispose();
        }
        catch (StorageException failure)
        {
            // The host closes nothing after a service that throws. The next start goes on as after a crash.
            LogUnstored(_logger, failure.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The newest incidents and proofs were not stored: {Cause}")]
    private static partial void LogUnstored(ILogger logger, string cause);

    /// <summary>Tells of what time alone changes: phases and results of slots, and what L1 says of checkpoints.</summary>
    public void Tick()
    {
        _archive?.Flush();
        DateTimeOffset now = _time.GetUtcNow();
        lock (_gate)
        {
            if (_handled < _backlog || _documents.BuildingSlot(now) is not { } building)
            {
                return;
            }

            // The frame's start makes the slot's record.
            _slots.Open(building);

            // The checkpoints of a batch are mined long after their slots.
            foreach (SlotRecord record in _slots.Newest.Where(static (record, age) =>
                age < OverviewItems || record.Checkpoint?.Told?.State == CheckpointState.Mined).ToArray())
            {
                _isReplay = _awaitsL1 && record.Slot <= _restoredThrough;
                if (record.Checkpoint is not null)
                {
                    TellCheckpoint(record.Slot);
                }

                TellSlot(record, now);
            }

            _awaitsL1 &= _settlement.L1 is not null && _settlement.Present.View is null;
        }
    }

    /// <summary>Notes what the members of slots did.</summary>
    public void Note(ImmutableArray<SlotAttendance> slots)
    {
        lock (_gate)
        {
            foreach (SlotAttendance slot in slots)
            {
                if (_slots.Find(slot.Slot) is { } record)
                {
                    record.Attendance = slot.Members.ToImmutableDictionary(member => member.Member);
                }
            }
        }
    }

    private double CheckpointAge()
    {
        lock (_gate)
        {
            DateTimeOffset since = _startedAt;
            foreach (SlotRecord slot in _slots.All)
            {
                since = slot.Checkpoint is { IsOnL1: true, LandedAt: { } at } && at > since ? at : since;
            }

            return Math.Max(0, (_time.GetUtcNow() - since).TotalSeconds);
        }
    }

    /// <summary>Events were missed: what the node has in memory is taken, and the readers begin anew.</summary>
    public void HandleGap()
    {
        lock (_gate)
        {
            ReplicaView view = _node.View;
            foreach (ExecutedBlock block in view.Recent)
            {
                Note(block, _time.GetUtcNow());
            }

            AssumeCommits(view);
        }

        Log.Tell(EventNames.Reset, new ResetDocument("too-old", Log.LastId, Log.LastId));
    }

    private void Show(ReplicaEvent.FlashblockShown shown, DateTimeOffset at)
    {
        FlashblockPayload payload = shown.Flashblock.Payload;
        SlotRecord slot = _slots.Open(payload.Slot);
        ChunkRecord? record = slot.Live(payload.Chunk);
        if (record is null || record.Number != payload.BlockNumber)
        {
            record = _slots.Open(slot, payload.Chunk, payload.BlockNumber, payload.Producer, at);
        }

        if (record.Flashblocks is [.., var newest] && newest.Index >= payload.Index)
        {
            return;
        }

        record.Transactions = shown.Pending.Counts.Length > payload.Index ? shown.Pending.Counts[(int)payload.Index] : shown.Pending.Transactions.Length;
        record.GasUsed = payload.Diff.GasUsed;
        foreach (Bytes transaction in payload.Diff.Transactions)
        {
            record.Size += transaction.Length;
        }

        DateTimeOffset emitted = DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Min(payload.EmittedAt, 253_402_300_799_000));
        FlashblockDocument document = new(
            payload.Slot, payload.Chunk, payload.Index, payload.BlockNumber, payload.Hash, emitted, at, payload.Diff.Transactions.Length, record.Transactions, payload.Diff.GasUsed, payload.IsLast);
        record.Flashblocks.Add(document);
        record.SealedAt = payload.IsLast ? emitted : record.SealedAt;
        _slots.AddProof(record, proofs => proofs.Add(shown.Flashblock, record.Transactions - payload.Diff.Transactions.Length));
        Emit(EventNames.Flashblock, document);
        if (payload.Index == 0)
        {
            TellChunk(record);
        }
    }

    private void Withdraw(ReplicaEvent.FlashblocksWithdrawn withdrawn, DateTimeOffset at)
    {
        if (_slots.Open(withdrawn.Slot).Live(withdrawn.Chunk) is not { IsSealed: false } record)
        {
            return;
        }

        record.IsAbandoned = true;
        BreakReason reason = _lastBreak as BreakReason.FlashblockAbandoned ?? new BreakReason.FlashblockAbandoned(withdrawn.Slot, withdrawn.Chunk, null);
        Emit(
            EventNames.FlashblockWithdrawn,
            new FlashblockWithdrawnDocument(withdrawn.Slot, withdrawn.Chunk, withdrawn.Flashblocks, record.Transactions, at, StatusDocuments.Of(reason)));
        TellChunk(record);
    }

    private ChunkRecord? Note(ExecutedBlock block, DateTimeOffset at)
    {
        if (block.Proposal is not { } proposal)
        {
            return null;
        }

        ChunkHeader header = proposal.Header;
        SlotRecord slot = _slots.Open(header.Slot);
        ChunkRecord? record = slot.Chunks.Find(chunk => chunk.BlockHash == block.Hash) ?? slot.Live(header.Index);
        if (record is { IsSealed: true } && record.BlockHash != block.Hash)
        {
            record.IsPruned = true;
            record = null;
        }

        record ??= _slots.Open(slot, header.Index, block.Number, header.Producer, at);
        if (record.IsSealed)
        {
            record.IsPruned = false;
            _slots.Place(block.Number, record);
            return null;
        }

        record.Hash = header.Hash;
        record.BlockHash = block.Hash;
        record.Header = block.Header;
        _transactions.Place(record, header.Transactions);
        record.IsLast = header.IsLast;
        record.Signature = proposal.Signature;
        record.Producer = header.Producer;
        record.Transactions = block.Transactions.Length;
        record.GasUsed = block.Header.GasUsed;
        record.Size = block.Transactions.Sum(transaction => (long)transaction.Raw.Length);
        record.SealedAt ??= at;
        record.ExecutedAt = at;
        _slots.AddProof(record, proofs => proofs.Add(proposal));
        _slots.Place(block.Number, record);
        return record;
    }

    private void Certify(ReplicaEvent.ChunkCertified certified)
    {
        ChunkCertificate certificate = certified.Certificate;
        SlotRecord slot = _slots.Open(certificate.Slot);
        if (slot.Chunks.Find(chunk => chunk.Hash == certificate.ChunkHash) is not { } record)
        {
            slot.EarlyCertificates.TryAdd(certificate.ChunkHash, certified);
            return;
        }

        // A chunk whose flashblocks were missed counts as sealed when it came.
        DateTimeOffset at = record.SealedAt > certified.At ? record.SealedAt.Value : certified.At;
        if (record is { CertifiedAt: null, SealedAt: { } sealedAt })
        {
            _metrics.Certified(at - sealedAt);
        }

        record.CertifiedAt ??= at;
        record.Attestations = certificate.Signers.Count;
        record.Signers = certificate.Signers.Bitmap;
        if (record.Proofs is { Certificate: null })
        {
            _slots.AddProof(record, proofs => proofs.Add(certificate));
        }

        TellChunk(record);
    }

    /// <summary>The events of earlier commits may be gone. One that still comes corrects the time.</summary>
    private void AssumeCommits(ReplicaView view)
    {
        foreach (ChunkRecord chunk in _slots.All.SelectMany(static slot => slot.Chunks)
            .Where(chunk => chunk.IsLive && chunk.Number <= view.Committed?.Number))
        {
            chunk.CommittedAt ??= chunk.ExecutedAt;
        }
    }

    private void Commit(ReplicaEvent.CommitMoved moved)
    {
        ImmutableArray<CheckpointHeader> headers = moved.Headers;
        int depth = 0;
        for (BlockId block = moved.To;
            block.Number > moved.From.Number && _slots.Find(block) is { Number: var number } chunk;
            block = new BlockId(number - 1, chunk.Header!.ParentHash))
        {
            // A rival that came later may have taken its height here.
            (chunk.CommittedAt, chunk.IsPruned) = (moved.At, false);
            _slots.Place(number, chunk);
            while (depth < headers.Length && headers[depth].FirstBlock > number)
            {
                depth++;
            }

            // A lock or L1 can take the tip beyond the commits.
            if (moved.Certificate is { } commits && depth < Math.Min(headers.Length, ProofRung.Committed.MaxHeaders)
                && number < headers[depth].FirstBlock + headers[depth].Chunks)
            {
                _slots.AddProof(chunk, proofs => proofs.Add(commits, headers[..(depth + 1)]));
            }
        }

        Emit(EventNames.Commit, new CommitEventDocument(moved.From, moved.To, moved.At));
    }

    private void Lock(ReplicaEvent.CheckpointLocked locked, DateTimeOffset at)
    {
        CheckpointRecord record = _slots.CheckpointOf(locked.Certificate.Checkpoint);
        record.Lock ??= (locked.Certificate, at);
        record.AttestedAt ??= locked.AttestedAt;
        if (locked.AttestedAt is { } attested)
        {
            _metrics.Locked(at - attested);
        }

        TellCheckpoint(locked.Certificate.Checkpoint.Slot);
    }

    private void Land(ReplicaEvent.CheckpointLanded landed, DateTimeOffset at)
    {
        CheckpointRecord record = _slots.CheckpointOf(landed.Header);
        record.Number = landed.Number;
        record.Skipped = landed.Skipped;
        record.IsOnL1 = true;
        record.IsInvalidated = false;
        record.WasLandedInReplay = _isReplay || _isRebuilding;
        record.LandedAt ??= at;
        _metrics.Landed();
        TellCheckpoint(landed.Header.Slot);
    }

    private void Change(StatusChange change)
    {
        StatusHistory history = _transactions.HistoryOf(change.Transaction);
        StatusEntry? before = history.Last;
        StatusEntry entry = new(change.Status, change.At, change.Broken);
        if (before == entry
            || (entry is { Broken: null, Status.Level: >= 6 } && before?.Status.Level == entry.Status.Level))
        {
            return;
        }

        _lastHistory = history.Append(in entry, in _lastHistory);
        _transactions.Remember(change.Transaction, _lastHistory);
        NoteL1(change.Status);
        bool isNewIncident = false;
        if (change.Broken is { } reason)
        {
            _lastBreak = reason;
            BrokenPromiseDocument unnamed = new(
                "",
                change.At,
                change.Transaction,
                LostBy(change, before),
                StatusDocuments.StateOf(change.Status),
                StatusDocuments.Of(reason));
            if (_incidents.TryAdd(unnamed, _isReplay) is { } broken)
            {
                _metrics.Broken(broken.Reason.Code);
                isNewIncident = EmitIncident(EventNames.Broken, broken);
            }
        }
        else if (change.Status.Level >= 2 && (before?.Status.Order ?? 2) < change.Status.Order)
        {
            Count(change, history.First, before);
        }

        if (isNewIncident || (!_isReplay && (!_isRebuilding || change.Broken is not null || change.Status.Level < 2)))
        {
            Log.Add(new TransactionStep(_ladders, change.Transaction, _lastHistory));
        }
    }

    /// <summary>The status that a break has taken. If nobody remembers it, the least that it can have been.</summary>
    private TransactionState LostBy(StatusChange change, StatusEntry? before)
    {
        // Steps before a loss of data are those of the rebuilt chain, and not those that were promised.
        if (change.Broken is BreakReason.DataLost lost)
        {
            return lost.WasInBlock ? TransactionState.Preconfirmed : TransactionState.Pending;
        }

        // Under load the node remembers more transactions than this index.
        ImmutableArray<StatusEntry> steps = before is null ? _node.FindReport(change.Transaction)?.History ?? [] : [];
        int at = steps.IndexOf(new StatusEntry(change.Status, change.At, change.Broken));
        TransactionStatus held = before?.Status ?? (at > 0 ? steps[at - 1].Status : change.Status);

        // A chunk can be committed without attestations of its own, as an adopted one is.
        return held is TransactionStatus.Proposed { Place.Block: var block }
            && _slots.Find(block)?.CommittedAt is not null
                ? TransactionState.Attested
                : StatusDocuments.StateOf(held);
    }

    private void Count(StatusChange change, StatusEntry? first, StatusEntry? before)
    {
        // A backlog can have more transactions than are remembered. These were counted when they were promised.
        if (before is null ? change.Status.Level < 5 : before.Value.Status.Level < 2)
        {
            _metrics.Promised(change.At);
        }

        if (first is { Status: TransactionStatus.Pending, At: var accepted })
        {
            TimeSpan took = change.At - accepted;
            TransactionState rung = StatusDocuments.StateOf(change.Status);
            _metrics.Reached(rung, took, change.At);
            if (change.Status is TransactionStatus.Preconfirmed preconfirmed && _slots.Find(preconfirmed.Slot) is { } slot)
            {
                slot.NotePreconfirmed(took);
            }
        }
    }

    /// <summary>A status on L1 says in which block.</summary>
    private void NoteL1(TransactionStatus status)
    {
        switch (status)
        {
            case TransactionStatus.Checkpointed { Proof: var proof } when _slots.FindCheckpoint(proof.PayloadHash) is { } record:
                record.Number ??= proof.Number;
                record.LandedIn = proof.Block;
                break;
            case TransactionStatus.Proven { Proof: var proof } when _slots.FindCheckpoint(proof.PayloadHash) is { } record:
                record.ProvenIn = proof.Block;
                break;
            case TransactionStatus.Finalized { Proof: var proof } when _slots.FindCheckpoint(proof.PayloadHash) is { } record:
                record.FinalIn = proof.Block;
                break;
            default:
                break;
        }
    }

    private void Move(ReplicaEvent.TipMoved moved, DateTimeOffset at)
    {
        Emit(EventNames.Tip, new TipEventDocument(moved.Tip, moved.From, moved.To, at));
        bool isBack = moved.To.Number < moved.From.Number;
        _slots.ProvenThrough = moved.Tip == Tip.Proven ? moved.To.Number : _slots.ProvenThrough;
        _slots.FinalThrough = moved.Tip == Tip.Finalized ? moved.To.Number : _slots.FinalThrough;
        (ulong low, ulong high) = isBack ? (moved.To.Number, moved.From.Number) : (moved.From.Number, moved.To.Number);
        List<ChunkRecord> touched = [];
        for (ulong number = low + 1; number <= high && high - low <= 65_536; number++)
        {
            if (_slots.At(number) is { } record)
            {
                if (!isBack && moved.Tip == Tip.Proposed && record.IsPruned && record.BlockHash is { } hash && _node.View.FindBlock(hash) is not null)
                {
                    record.IsPruned = false;
                }

                touched.Add(record);
                if (moved.Tip != Tip.Proposed)
                {
                    TellChunk(record);
                }
            }
        }

        if (moved.Tip >= Tip.Checkpointed)
        {
            foreach (ulong slot in touched.Select(record => record.Slot).Distinct())
            {
                if (_slots.Find(slot) is { } record && record.Checkpoint is { } checkpoint)
                {
                    Settle(checkpoint, moved.Tip, isBack, at, _node.View.L1Head);
                    if (!isBack && moved.Tip == Tip.Checkpointed && checkpoint.Number is { } number)
                    {
                        _archivedProofs.Add(number, checkpoint.Header, [.. record.Shown().Where(
                            chunk => chunk.IsLive && chunk.Index < checkpoint.Header.Chunks)]);
                    }

                    TellCheckpoint(slot);
                    if (!isBack && moved.Tip >= Tip.Proven)
                    {
                        Raise(touched.FindAll(chunk => chunk.Slot == slot && chunk.IsLive), checkpoint, moved.Tip, at);
                    }
                }
            }
        }

        List<ChunkRecord> fallen = touched.FindAll(record => record.IsLive && record.IsSealed);
        // The locked tip falls with another one, which is told.
        if (isBack && moved.Tip is not (Tip.Proposed or Tip.Locked) && fallen.Count > 0 && _lastBreak is { } reason)
        {
            Tell(new ReorgDocument(
                "", at, "fell-back", moved.Tip, fallen[0].Slot, [.. fallen.Select(PlaceOf)], fallen.Sum(record => record.Transactions), StatusDocuments.Of(reason)));
        }
    }

    /// <summary>The node tells no statuses of transactions that it has settled: those go on with their checkpoint.</summary>
    private void Raise(List<ChunkRecord> chunks, CheckpointRecord checkpoint, Tip tip, DateTimeOffset at)
    {
        L1Proof proof = TransactionDocuments.ProofOf(checkpoint);
        foreach (ChunkRecord chunk in chunks)
        {
            TransactionPlace place = new(chunk.Slot, chunk.Index, chunk.Hash ?? default, new BlockId(chunk.Number, chunk.BlockHash ?? default));
            TransactionStatus status = tip == Tip.Proven ? new TransactionStatus.Proven(place, proof) : new TransactionStatus.Finalized(place, proof);
            foreach (Hash256 hash in chunk.Remembered)
            {
                if (_transactions.HistoryOf(in hash) is { Last: { Status.Level: >= 5 } last } && last.Status.Order < status.Order && !_node.FollowsStatus(in hash))
                {
                    Change(new StatusChange(hash, status, null, at));
                }
            }
        }
    }

    private static void Settle(CheckpointRecord checkpoint, Tip tip, bool isBack, DateTimeOffset at, L1BlockRef? head)
    {
        if (isBack)
        {
            checkpoint.IsOnL1 &= tip != Tip.Checkpointed;
            checkpoint.LandedAt = tip == Tip.Checkpointed ? null : checkpoint.LandedAt;
            checkpoint.LandedIn = tip == Tip.Checkpointed ? null : checkpoint.LandedIn;
            checkpoint.ProvenAt = tip <= Tip.Proven ? null : checkpoint.ProvenAt;
            checkpoint.ProvenIn = tip <= Tip.Proven ? null : checkpoint.ProvenIn;
            return;
        }

        if (tip == Tip.Proven)
        {
            checkpoint.ProvenAt = at;
            checkpoint.ProvenIn ??= head;
        }

        checkpoint.FinalAt = tip == Tip.Finalized ? at : checkpoint.FinalAt;
    }

    private void Prune(ReplicaEvent.Pruned pruned, DateTimeOffset at)
    {
        _lastBreak = pruned.Reason;
        SlotRecord slot = _slots.Open(pruned.Slot);
        slot.IsReorged = true;
        List<ChunkRecord> lost = [];
        foreach (BlockId block in pruned.Blocks)
        {
            if (slot.Chunks.Find(chunk => chunk.BlockHash == block.Hash) is { } record)
            {
                (record.IsPruned, record.CommittedAt) = (true, null);
                lost.Add(record);
                TellChunk(record);
            }
        }

        if (slot.Checkpoint is { } checkpoint && pruned.Reason is BreakReason.CheckpointInvalidated or BreakReason.EpochUnproven)
        {
            slot.Checkpoint!.IsInvalidated = true;
            TellCheckpoint(slot.Slot);
        }

        Tell(new ReorgDocument(
            "", at, "pruned", Tip.Proposed, pruned.Slot, [.. lost.Select(PlaceOf)], lost.Sum(record => record.Transactions), StatusDocuments.Of(pruned.Reason)));
        TellSlot(slot, at);
    }

    private static PlaceDocument PlaceOf(ChunkRecord record) => new(record.Slot, record.Index, record.Hash ?? default, new BlockId(record.Number, record.BlockHash ?? default));

    private void Note(Evidence evidence, DateTimeOffset at)
    {
        EvidenceDocument document = StatusDocuments.Of(evidence, new SigningDomains(_node.Genesis.Context), at);
        if (_incidents.TryAdd(document))
        {
            _metrics.Evidence();
            EmitIncident(EventNames.Evidence, document);
        }
    }

    private void Tell(ReorgDocument unnamed)
    {
        if (_incidents.TryAdd(unnamed, _isReplay) is { } reorg)
        {
            _metrics.Reorg(reorg.Kind);
            EmitIncident(EventNames.Reorg, reorg);
        }
    }

    private void Emit(string name, object document)
    {
        if (!_isReplay && !_isRebuilding)
        {
            Log.Add(name, document);
        }
    }

    /// <summary>Emits an incident that was not stored before.</summary>
    /// <returns>False in a replay without stored progress, where an earlier process may have emitted any.</returns>
    private bool EmitIncident(string name, object document)
    {
        // A process can be killed after its node has journaled the cause, and before it has emitted the incident.
        bool isNews = !_isReplay || (_archive is not null && _archive.Before != default);
        if (isNews)
        {
            Log.Add(name, document);
        }

        return isNews;
    }

    private void TellChunk(ChunkRecord record) => Emit(EventNames.Chunk, _documents.DocumentOf(record, _node.View, withFlashblocks: false));

    private void TellCheckpoint(ulong slot)
    {
        if (_slots.Find(slot) is { } record && record.Checkpoint is { } checkpoint)
        {
            CheckpointDocument document = _documents.DocumentOf(checkpoint, _node.View);

            // Details of a restored checkpoint come back one by one, and were emitted before the restart.
            bool isRestored = checkpoint.IsOnL1 && checkpoint.WasLandedInReplay;
            if (checkpoint.Told is not { } told
                || (isRestored ? told.State != document.State : !IsSame(told, document)))
            {
                checkpoint.Told = document;
                Emit(EventNames.Checkpoint, document);
                TellSlot(record, _time.GetUtcNow());
            }
        }
    }

    private void TellSlot(SlotRecord record, DateTimeOffset now)
    {
        SlotSummaryDocument summary = _documents.SummaryOf(record.Slot, record, _node.View, now);
        if (record.Told is not { } told || (told.Phase, told.Result, told.Checkpoint, told.Reorged) != (summary.Phase, summary.Result, summary.Checkpoint, summary.Reorged))
        {
            record.Told = summary;
            Emit(EventNames.Slot, summary);
        }
    }

    private static bool IsSame(CheckpointDocument left, CheckpointDocument right) =>
        (left.Hash, left.State, left.Number, left.L1Block, left.L1Transaction, left.Attestations, left.Attempts.Length, left.Blobs.Length, left.Skipped)
        == (right.Hash, right.State, right.Number, right.L1Block, right.L1Transaction, right.Attestations, right.Attempts.Length, right.Blobs.Length, right.Skipped)
        && left.Attempts.SequenceEqual(right.Attempts);
}
