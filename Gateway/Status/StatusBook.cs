using System.Collections.Immutable;
using Cloud.Duties.Memory;
using Cloud.Gateway.Metrics;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Settlement.Costs;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using Cloud.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Status;

/// <summary>Puts the node's events into the stores, tells what changed in the log, and answers the status API. Safe for several threads.</summary>
/// <remarks>An event and what it changes are applied together, so that a document and the newest event's id that were read together fit.</remarks>
internal sealed partial class StatusBook : IDisposable
{
    private const int OverviewItems = SlotStore.Watched;

    /// <summary>Slots that a start reads. A checkpoint can wait for its batch for some dozens of them.</summary>
    private const int RestoredSlots = 128;

    /// <summary>The most blocks of one move of a tip that get events: the newest ones.</summary>
    private const ulong MaxMove = 65_536;

    /// <summary>How long changes below locked wait. The journal keeps their causes, and a crash replays them.</summary>
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(5);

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
    private readonly StatusOptions _options;
    private readonly StatusArchive _archive;
    private readonly ChainRecall _recall;
    private readonly TransactionSteps _steps;
    private readonly TransactionProofs _proofs;
    private readonly SettlementBook _settlement;
    private readonly ulong _firstSlot;

    // Sequence of the node's newest event when the book was made, and of the last one that was handled.
    private readonly long _backlog;
    private long _handled;

    // The node's newest block at that time, until those events are handled.
    private ulong? _backlogBlock;

    // The tips are those of a view with the events up to this one.
    private long _tipsFrom;

    // The last event that the slots include: as an earlier process has stored them, as this one has, and in memory.
    // Its time counts first, since a compaction of the journal gives old events new numbers.
    private readonly (long Ticks, long Sequence) _restored;
    private (long Ticks, long Sequence) _saved;
    private (long Ticks, long Sequence) _included;
    private DateTimeOffset _saveAt;
    private DateTimeOffset _landedAt;

    // While set, documents are brought up to date and no event is emitted: an earlier process has emitted them.
    private bool _isReplay;

    // Set while a node that has lost its chain reads it from L1 again. Only incidents are news then.
    private bool _isRebuilding;
    private StatusProgress _progress;

    // The newest slot that the replay has restored, and whether L1's view of those slots is still to be applied.
    private ulong? _restoredThrough;
    private bool _awaitsL1;
    private BreakReason? _lastBreak;

    // The later steps of the stored chunk whose transactions are emitted, until a tip moves.
    private (ChunkRecord? Chunk, List<StatusEntry> Steps) _shared;

    /// <summary>Opens the store.</summary>
    public StatusBook(ReplicaNode node, StatusOptions options, CommitteeBook committees, SettlementBook settlement, EventLog log, ChainMetrics metrics, TimeProvider time,
        MemoryBudget memory, ILogger<StatusBook> logger, StatusFolder? folder = null, IBuilderBook? builder = null)
    {
        (_logger, _node, _time, _options, Log) = (logger, node, time, options, log);
        (_settlement, _committees) = (settlement, committees);
        ReplicaView view = node.View;
        (_backlog, _backlogBlock, _tipsFrom) = (node.Events.Newest, view.Latest.Number, view.Sequence);
        _archive = new StatusArchive(folder?.Path);
        try
        {
            _recall = new ChainRecall(node, committees, settlement, _archive);
            _slots = new SlotStore(node, options, _archive, _recall, memory.OpenHistory()) { Tips = view.Tips };
            _transactions = new TransactionStore(options, _archive, memory.OpenHistory());
            _incidents = new IncidentStore(_archive);
            foreach ((ulong slot, _) in _archive.ReadBelow(StatusArchive.Slots, ulong.MaxValue).Take(RestoredSlots))
            {
                _slots.Open(slot);
            }

            _restored = _saved = _included = _archive.Find(RecordKey.Of(StatusArchive.Saved, 0)) is { } saved
                ? RecordFields.Decode(saved, static reader => (reader.ReadInt64(), reader.ReadInt64()))
                : default;
        }
        catch
        {
            _archive.Dispose();
            throw;
        }

        (_restoredThrough, _awaitsL1) = (_slots.Last, true);
        _progress = _archive.Before;
        _isRebuilding = view.Tips.Checkpointed.Number < _progress.Checkpointed;
        _metrics = new StatusMetrics(metrics);
        _documents = new SlotDocuments(node, options, committees, settlement, _slots, builder);
        _steps = new TransactionSteps(node, settlement, _slots, _incidents);
        _proofs = new TransactionProofs(node, committees, settlement, _slots, _recall, _steps);
        _ladders = new TransactionDocuments(node, committees, settlement, _slots, _transactions, _incidents, _documents, _steps);
        _members = new CommitteeDocuments(node, committees, settlement, _slots, _incidents, _documents, time);
        _publishers = new PublisherDocuments(node, settlement);
        _landedAt = time.GetUtcNow();
        _firstSlot = BuildingSlot(_landedAt) ?? 0;
        _metrics.Observe(node, settlement, log, CheckpointAge);
        SkipThrough(0);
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
            _archive.Advance(_progress);
            (long, long) position = (nodeEvent.At.UtcTicks, nodeEvent.Sequence);
            switch (nodeEvent)
            {
                // A certificate that came before its chunk is not stored.
                case not ReplicaEvent.ChunkCertified when _isReplay && position.CompareTo(_restored) <= 0:
                    break;
                case ReplicaEvent.TransactionAccepted accepted:
                    _transactions.Accept(accepted.Transaction, accepted.Sender, isPrivate: !accepted.IsPublic);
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
                    if (_slots.Open(certified.Certificate.Slot).Live(certified.Certificate.Chunk) is { Certificate: null } building)
                    {
                        building.EarlyCertificate = certified.Certificate;
                    }

                    break;
                case ReplicaEvent.CheckpointProposed proposed:
                    CheckpointOf(proposed.Header).ProposedAt ??= nodeEvent.At;
                    TellCheckpoint(proposed.Header.Slot);
                    break;
                case ReplicaEvent.CheckpointLocked locked:
                    Lock(locked, nodeEvent.At);
                    break;
                case ReplicaEvent.CheckpointLanded landed:
                    Land(landed, nodeEvent.At);
                    break;
                case ReplicaEvent.StatusChanged changed:
                    Change(changed.Change, changed.History);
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

            _included = position.CompareTo(_included) > 0 ? position : _included;
            EndBacklog();
            if (nodeEvent is not ReplicaEvent.StatusChanged)
            {
                MakeRoom();
            }
        }
    }

    /// <summary>The node no longer has its events up to a sequence.</summary>
    public void SkipThrough(long sequence)
    {
        lock (_gate)
        {
            _handled = Math.Max(_handled, sequence);
            EndBacklog();
        }
    }

    /// <summary>Stores what is not stored yet.</summary>
    public void Dispose()
    {
        try
        {
            using (_archive)
            {
                lock (_gate)
                {
                    Collect([]);
                }
            }
        }
        catch (StorageException failure)
        {
            // The host closes nothing after a service that throws. The next start goes on as after a crash.
            LogUnstored(_logger, failure.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The newest incidents and proofs were not stored: {Cause}")]
    private static partial void LogUnstored(ILogger logger, string cause);

    /// <summary>Commits what has changed, if that is due.</summary>
    public void Save(DateTimeOffset now)
    {
        lock (_gate)
        {
            if (now >= _saveAt)
            {
                List<(byte[] Key, byte[]? Value)> changes = [];
                _slots.Expire(now, changes);
                Collect(changes);
                _saveAt = now + SaveInterval;
            }
        }

        _archive.Flush();
    }

    /// <summary>Tells of what time alone changes: phases and results of slots, and what L1 says of checkpoints.</summary>
    public void Tick()
    {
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
            foreach (SlotRecord record in _slots.Cached.Where((record, age) => age < OverviewItems
                || (record.Checkpoint is { IsOnL1: true, Told: null or { State: CheckpointState.Mined } } mined
                    && mined.LastBlock.Number > _slots.Tips.Proven.Number)).ToArray())
            {
                _isReplay = (_awaitsL1 && record.Slot <= _restoredThrough) || (record.Told is null && record.Slot < _firstSlot);
                TellCheckpoint(record.Slot);
                TellSlot(record, now);
            }

            _awaitsL1 &= _settlement.L1 is not null && _settlement.Present.View is null;
        }
    }

    /// <summary>Asks L1 for the cost of a cached checkpoint that was proven before this process could read it.</summary>
    /// <param name="hash">The checkpoint; null for any.</param>
    /// <param name="token">Ends the wait.</param>
    public async Task ReadCostAsync(Hash256? hash, CancellationToken token)
    {
        CheckpointRecord? lacking;
        PostedCheckpoint? posted;
        lock (_gate)
        {
            lacking = _slots.Cached.Select(static slot => slot.Checkpoint).FirstOrDefault(one =>
                one is { Cost: null, IsCostAsked: false, Posted: not null, ProvenIn: not null } && one.Hash == (hash ?? one.Hash));
            posted = lacking?.Posted;
        }

        if (posted is not null)
        {
            PostingCost? cost = await _settlement.ReadCostAsync(posted, token).ConfigureAwait(false);
            lock (_gate)
            {
                if (_slots.Open(lacking!.Slot).Checkpoint is { } record && record.Posted == posted)
                {
                    (record.Cost, record.IsCostAsked) = (record.Cost ?? cost, true);
                }
            }
        }
    }

    /// <summary>Notes what the members of slots did.</summary>
    public void Note(ImmutableArray<SlotAttendance> slots)
    {
        lock (_gate)
        {
            foreach (SlotAttendance slot in slots)
            {
                _slots.Open(slot.Slot).Attendance = slot.Members;
                MakeRoom();
            }
        }
    }

    private double CheckpointAge()
    {
        lock (_gate)
        {
            return Math.Max(0, (_time.GetUtcNow() - _landedAt).TotalSeconds);
        }
    }

    /// <summary>Events were missed: the chain stands in for them, and the readers begin anew.</summary>
    public void HandleGap()
    {
        lock (_gate)
        {
            ReplicaView view = _node.View;
            (_slots.Tips, _tipsFrom) = (view.Tips, view.Sequence);
            _slots.Recall(view.Latest.Number);
        }

        Log.Tell(EventNames.Reset, new ResetDocument("too-old", Log.LastId, Log.LastId));
    }

    private void EndBacklog()
    {
        if (_handled >= _backlog && _backlogBlock is { } newest)
        {
            _slots.Recall(newest);
            _backlogBlock = null;
        }
    }

    private void MakeRoom()
    {
        if (_slots.IsFull)
        {
            Collect([]);
        }
    }

    /// <summary>Hands all changes to the archive for one commit, with the last event that they include.</summary>
    private void Collect(List<(byte[] Key, byte[]? Value)> changes)
    {
        _slots.Save(changes);
        _transactions.Save(changes);
        if (_saved != _included)
        {
            _saved = _included;
            changes.Add((RecordKey.Of(StatusArchive.Saved, 0), RecordFields.Encode(writer =>
            {
                writer.Write(_saved.Ticks);
                writer.Write(_saved.Sequence);
            })));
        }

        _archive.Put([.. changes]);
        _slots.Trim();
    }

    private CheckpointRecord CheckpointOf(CheckpointHeader header) => _slots.Open(header.Slot).CheckpointOf(header);

    private void Show(ReplicaEvent.FlashblockShown shown, DateTimeOffset at)
    {
        FlashblockPayload payload = shown.Flashblock.Payload;
        SlotRecord slot = _slots.Open(payload.Slot);
        ChunkRecord record = slot.Live(payload.Chunk) is { } open && open.Number == payload.BlockNumber
            ? open
            : _slots.Place(slot.Add(payload.Chunk, payload.BlockNumber, payload.Producer, at));
        ChunkBody body = _slots.BodyOf(record, ChunkBody.FlashblockBytes);
        if (body.Newest >= payload.Index)
        {
            return;
        }

        int end = shown.Pending.Counts.Length > payload.Index ? shown.Pending.Counts[(int)payload.Index] : shown.Pending.Transactions.Length;
        if (!record.IsSealed)
        {
            (record.Transactions, record.GasUsed) = (end, payload.Diff.GasUsed);
            record.Size += payload.Diff.Transactions.Sum(static transaction => (long)transaction.Length);
        }

        FlashblockDocument document = body.Add(shown.Flashblock, end, at);
        record.SealedAt = payload.IsLast ? document.EmittedAt : record.SealedAt;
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

        record ??= slot.Add(header.Index, block.Number, header.Producer, at);
        record.IsPruned = false;
        _slots.Place(record);
        if (record.IsSealed)
        {
            return null;
        }

        record.Seal(block.Header, block.Hash, block.Transactions, at);
        record.Sign(header, proposal.Signature);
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
        (record.Certificate, record.EarlyCertificate) = (record.Certificate ?? certificate, null);
        TellChunk(record);
    }

    private void Commit(ReplicaEvent.CommitMoved moved)
    {
        ImmutableArray<CheckpointHeader> headers = moved.Headers;
        int depth = 0;
        for (BlockId block = moved.To;
            block.Number > moved.From.Number && _slots.Find(block) is { Number: var number } chunk;
            block = new BlockId(number - 1, chunk.Block!.ParentHash))
        {
            // A rival that came later may have taken its height here.
            (chunk.CommittedAt, chunk.IsPruned) = (chunk.CommittedAt ?? moved.At, false);
            _slots.Place(chunk);
            while (depth < headers.Length && headers[depth].FirstBlock > number)
            {
                depth++;
            }

            // A lock or L1 can take the tip beyond the commits.
            if (moved.Certificate is { } commits && depth < Math.Min(headers.Length, ProofRung.Committed.MaxHeaders)
                && number < headers[depth].FirstBlock + headers[depth].Chunks)
            {
                chunk.Commit = new(commits, headers[..(depth + 1)]);
            }
        }

        Emit(EventNames.Commit, new CommitEventDocument(moved.From, moved.To, moved.At));
    }

    private void Lock(ReplicaEvent.CheckpointLocked locked, DateTimeOffset at)
    {
        CheckpointRecord record = CheckpointOf(locked.Certificate.Checkpoint);
        record.Lock ??= locked.Certificate;
        record.LockedAt ??= at;
        record.AttestedAt ??= locked.AttestedAt;
        if (locked.AttestedAt is { } attested)
        {
            _metrics.Locked(at - attested);
        }

        TellCheckpoint(locked.Certificate.Checkpoint.Slot);
    }

    private void Land(ReplicaEvent.CheckpointLanded landed, DateTimeOffset at)
    {
        CheckpointRecord record = CheckpointOf(landed.Header);
        record.Number = landed.Number;
        record.Skipped = landed.Skipped;
        record.IsOnL1 = true;
        record.IsInvalidated = false;
        record.IsRestored = _isReplay || _isRebuilding;
        record.LandedAt ??= at;
        _landedAt = at > _landedAt ? at : _landedAt;
        _metrics.Landed();
        TellCheckpoint(landed.Header.Slot);
    }

    /// <param name="change">The change.</param>
    /// <param name="history">The transaction's steps with it; none for one whose block the node has stored.</param>
    private void Change(StatusChange change, StatusHistory history)
    {
        ChunkRecord? chunk = TransactionStatuses.SealedPlaceOf(change.Status) is { ChunkHash.IsZero: false } place
            ? _slots.Open(place.Slot).Chunks.FindLast(one => one.BlockHash == place.Block.Hash)
            : null;
        history = history.Last is null ? HistoryOf(change, chunk) : history;
        StatusEntry? before = history.Previous;
        if (chunk is not null)
        {
            Keep(change, history, chunk);
        }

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
            bool isPrivate = change is { Status.Level: < 2, Broken: null }
                && _transactions.Find(change.Transaction) is { IsPrivate: true };
            Log.Add(new TransactionStep(this, change.Transaction, history) { IsPrivate = isPrivate });
        }
    }

    /// <summary>A stored transaction's own steps, its chunk's newest one, and a change.</summary>
    private StatusHistory HistoryOf(StatusChange change, ChunkRecord? chunk)
    {
        StatusHistory history = default;
        if (chunk is not null)
        {
            _shared = _shared.Chunk == chunk ? _shared : (chunk, _steps.Of(chunk));
            history = _slots.BodyOf(chunk).StepsOf(change.Transaction);
            int last = _shared.Steps.FindLastIndex(step => change.Broken is not null || step.Status.IsBelow(change.Status));
            history = last < 0 ? history : history.Append(_shared.Steps[last], default);
        }

        return history.Append(new StatusEntry(change.Status, change.At, change.Broken), default);
    }

    /// <summary>Keeps a step from attested on. A rebuild repeats steps, so the first time counts until a break.</summary>
    private void Keep(StatusChange change, StatusHistory history, ChunkRecord chunk)
    {
        (Tip tip, L1Proof proof) = change.Status switch
        {
            TransactionStatus.Attested { Flashblock: null } => (Tip.Attested, default),
            TransactionStatus.Locked => (Tip.Locked, default),
            TransactionStatus.Checkpointed landed => (Tip.Checkpointed, landed.Proof),
            TransactionStatus.Proven proven => (Tip.Proven, proven.Proof),
            TransactionStatus.Finalized final => (Tip.Finalized, final.Proof),
            _ => (Tip.Proposed, default(L1Proof)),
        };
        for (Tip lost = tip + 1; change.Broken is not null && lost <= Tip.Finalized; lost++)
        {
            chunk.Reached.Remove(lost);
        }

        if (tip == Tip.Attested && (change.Broken is not null || !chunk.Reached.ContainsKey(tip)))
        {
            _slots.BodyOf(chunk, ChunkBody.StepsBytes).Add(change.Transaction, history);
        }
        else if (tip > Tip.Attested && (change.Broken is not null || !chunk.Reached.ContainsKey(tip)))
        {
            chunk.Reached[tip] = change.At;
        }

        if (_slots.Open(chunk.Slot).Checkpoint is { } record && record.Hash == proof.PayloadHash)
        {
            record.LandedIn = tip == Tip.Checkpointed ? proof.Block : record.LandedIn;
            record.ProvenIn = tip >= Tip.Proven ? proof.Block : record.ProvenIn;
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

        TransactionStatus held = before?.Status ?? change.Status;

        // A chunk can be committed without attestations of its own, as an adopted one is.
        return held is TransactionStatus.Proposed { Place.Block: var block }
            && _slots.Find(block)?.CommittedAt is not null
                ? TransactionState.Attested
                : StatusDocuments.StateOf(held);
    }

    private void Count(StatusChange change, StatusEntry? first, StatusEntry? before)
    {
        // The first steps of a stored transaction may be unknown. It was counted when it was promised.
        if (before is null ? change.Status.Level < 5 : before.Value.Status.Level < 2)
        {
            _metrics.Promised(change.At);
        }

        if (first is { Status: TransactionStatus.Pending, At: var accepted })
        {
            TimeSpan took = change.At - accepted;
            TransactionState rung = StatusDocuments.StateOf(change.Status);
            _metrics.Reached(rung, took, change.At);
            if (change.Status is TransactionStatus.Preconfirmed preconfirmed)
            {
                _slots.Open(preconfirmed.Slot).NotePreconfirmed(took);
            }
        }
    }

    private void Move(ReplicaEvent.TipMoved moved, DateTimeOffset at)
    {
        Emit(EventNames.Tip, new TipEventDocument(moved.Tip, moved.From, moved.To, at));
        (Tip tip, bool isBack) = (moved.Tip, moved.To.Number < moved.From.Number);
        (ulong low, ulong high) = isBack ? (moved.To.Number, moved.From.Number) : (moved.From.Number, moved.To.Number);
        if (isBack && tip == Tip.Proven && !_isReplay && !_isRebuilding)
        {
            Unprove(low, high, at);
        }

        _slots.Tips = moved.Sequence > _tipsFrom ? _slots.Tips.With(tip, moved.To) : _slots.Tips;
        (_shared, _saveAt) = (default, tip >= Tip.Locked ? default : _saveAt);
        List<ChunkRecord> fallen = [], untold = [];
        for (ulong number = Math.Max(low, high - Math.Min(high, MaxMove)) + 1; number <= high; number++)
        {
            MakeRoom();
            if (_slots.At(number, recalls: false) is not { } chunk)
            {
                continue;
            }

            if (isBack)
            {
                chunk.Reached.Remove(tip);
                fallen.AddRange(chunk is { IsLive: true, IsSealed: true } ? [chunk] : []);
            }
            else if (tip == Tip.Proposed)
            {
                chunk.IsPruned &= chunk.BlockHash is not { } hash || _node.View.FindBlock(hash) is null;
            }
            else if (tip != Tip.Locked && chunk.IsLive && chunk.Reached.TryAdd(tip, at) && tip >= Tip.Proven)
            {
                untold.AddRange(chunk.Transactions > 0 && !_isReplay && !_isRebuilding ? [chunk] : []);
            }

            // After a rebuild the finalized tip passes old chunks again.
            if (tip != Tip.Proposed && !(tip == Tip.Finalized && chunk.Reached.GetValueOrDefault(tip) != at))
            {
                TellChunk(chunk);
                if (tip >= Tip.Checkpointed && _slots.Open(chunk.Slot).Checkpoint is { } checkpoint
                    && checkpoint.LastBlock.Number == number)
                {
                    Settle(checkpoint, tip, isBack, at);
                    TellCheckpoint(chunk.Slot);
                }
            }
        }

        Raise(untold, tip, at);
        if (tip == Tip.Finalized)
        {
            _slots.Finalize(high, at);
        }

        // Once a block is on L1, no event tells more of it. A block that replaces a pruned one has its own events.
        _recall.Through = tip == Tip.Checkpointed && _backlogBlock is null ? Math.Max(_recall.Through, moved.To.Number)
            : tip == Tip.Proposed && moved.Removed is [var first, ..] ? Math.Min(_recall.Through, first.Number - 1)
            : _recall.Through;

        // The locked tip falls with another one, which is told.
        if (tip is not (Tip.Proposed or Tip.Locked) && fallen.Count > 0 && _lastBreak is { } reason)
        {
            Tell(new ReorgDocument(
                "", at, "fell-back", tip, fallen[0].Slot, [.. fallen.Select(PlaceOf)], fallen.Sum(record => record.Transactions), StatusDocuments.Of(reason)));
        }
    }

    /// <summary>Reports a lost proof for settled blocks. The node has reported those that it has not settled.</summary>
    /// <remarks>Only a reorganisation takes a settled block's proof and leaves its checkpoint.</remarks>
    private void Unprove(ulong low, ulong high, DateTimeOffset at)
    {
        List<ChunkRecord> untold = [];
        for (ulong number = Math.Max(low, high - Math.Min(high, MaxMove)) + 1; number <= high; number++)
        {
            MakeRoom();
            if (_slots.At(number, recalls: false) is { IsLive: true, Transactions: > 0 } chunk
                && chunk.Reached.ContainsKey(Tip.Proven))
            {
                untold.Add(chunk);
            }
        }

        _shared = default;
        Raise(untold, Tip.Checkpointed, at, new BreakReason.L1Reorged(_node.View.L1Head ?? default));
    }

    /// <summary>The node tells no statuses of transactions that it has settled. The newest of them get events here.</summary>
    private void Raise(List<ChunkRecord> chunks, Tip tip, DateTimeOffset at, BreakReason? broken = null)
    {
        long left = chunks.Sum(static chunk => (long)chunk.Transactions);
        if (chunks is [var oldest, ..] && left - oldest.Transactions >= _options.MaxTransactions)
        {
            // The oldest get none, and whoever waits for one must learn that.
            Log.Tell(EventNames.Reset, new ResetDocument("too-old", Log.LastId, Log.LastId));
        }

        foreach (ChunkRecord chunk in chunks)
        {
            if ((left -= chunk.Transactions) < _options.MaxTransactions && _node.View.FindBlock(chunk.Number) is { } block)
            {
                TransactionStatus status = TransactionSteps.StatusOf(tip, chunk, _steps.CheckpointOf(chunk.Slot));
                foreach (Transaction transaction in block.Transactions)
                {
                    Change(new StatusChange(transaction.Hash, status, broken, at), default);
                }
            }
        }
    }

    private void Settle(CheckpointRecord checkpoint, Tip tip, bool isBack, DateTimeOffset at)
    {
        if (isBack && tip == Tip.Checkpointed)
        {
            checkpoint.Unpost();
        }
        else if (isBack)
        {
            (checkpoint.ProvenAt, checkpoint.ProvenIn) = (null, null);
        }
        else if (tip == Tip.Proven)
        {
            checkpoint.ProvenAt = _isRebuilding ? checkpoint.ProvenAt : at;
            _settlement.Describe(checkpoint, isProven: true);
            checkpoint.ProvenIn ??= _node.View.L1Head;
        }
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
                record.Reached.Clear();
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
        bool isNews = !_isReplay || _archive.Before != default;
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
            bool isRestored = checkpoint.IsOnL1 && checkpoint.IsRestored;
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
