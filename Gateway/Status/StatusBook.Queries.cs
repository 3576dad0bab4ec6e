using System.Collections.Immutable;
using System.Globalization;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Status;

/// <content>What the status API asks.</content>
internal sealed partial class StatusBook
{
    /// <summary>The most slots with chunks that one list of checkpoints reads.</summary>
    private const int SearchedSlots = 1024;

    /// <summary>Addresses of the validators whose keys this installation holds.</summary>
    public ImmutableHashSet<Address> Hosted
    {
        get => _members.Hosted;
        set => _members.Hosted = value;
    }

    /// <summary>The slot whose frame runs.</summary>
    /// <param name="now">The present.</param>
    /// <returns>Null before the first one.</returns>
    public ulong? BuildingSlot(DateTimeOffset now) => _documents.BuildingSlot(now);

    /// <summary>A transaction's ladder; null where it is not known here.</summary>
    public TransactionDocument? Transaction(in Hash256 hash)
    {
        using (Enter())
        {
            return _ladders.Transaction(in hash);
        }
    }

    /// <summary>What an event about a transaction would tell now; null where it is not known here.</summary>
    public TransactionEventDocument? PresentOf(in Hash256 hash)
    {
        using (Enter())
        {
            return _ladders.PresentOf(in hash);
        }
    }

    /// <summary>The event about a transaction's step.</summary>
    public TransactionEventDocument EventOf(StatusChange change, StatusEntry? before)
    {
        using (Enter())
        {
            return _ladders.TransactionEventOf(change, before);
        }
    }

    /// <summary>Reads what the proof of a checkpointed transaction needs from blobs, unless it is stored.</summary>
    public async Task FetchProofAsync(Hash256 transaction, CancellationToken token)
    {
        ulong? lacking;
        using (Enter())
        {
            lacking = _proofs.FindLacking(in transaction);
        }

        if (lacking is { } slot && await _settlement.ReadSlotAsync(slot, token).ConfigureAwait(false) is { } data)
        {
            using (Enter())
            {
                SlotRecord record = _slots.Open(slot);
                record.CheckpointOf(data.Header);
                foreach (ChunkHeader header in data.Chunks.Select(static chunk => chunk.Header))
                {
                    Hash256 block = header.Block.ComputeHash();
                    record.Chunks.Find(chunk => chunk.BlockHash == block && !chunk.IsSigned)?.Sign(header, default);
                }
            }
        }
    }

    /// <inheritdoc cref="TransactionProofs.Find"/>
    public TransactionProof? Proof(in Hash256 hash, TransactionState? rung, out bool isKnown)
    {
        using (Enter())
        {
            return _proofs.Find(in hash, rung, out isKnown);
        }
    }

    /// <inheritdoc cref="TransactionProofs.FindSignedBlock"/>
    public SignedBlockDocument? SignedBlock()
    {
        using (Enter())
        {
            return _proofs.FindSignedBlock();
        }
    }

    /// <inheritdoc cref="TransactionProofs.FindCommit"/>
    public TransactionProof? CommitProof(in Hash256 hash, out bool isKnown)
    {
        using (Enter())
        {
            return _proofs.FindCommit(in hash, out isKnown);
        }
    }

    /// <summary>Transactions from an account that are remembered, newest first.</summary>
    public ImmutableArray<AddressTransactionDocument> TransactionsOf(in Address address, int limit)
    {
        using (Enter())
        {
            return _ladders.Of(in address, limit);
        }
    }

    /// <summary>The committee of an epoch and what its members did in the newest slots.</summary>
    public CommitteeDocument? Committee(ulong? epoch, int slots)
    {
        using (Enter())
        {
            return _members.Committee(epoch, slots);
        }
    }

    /// <summary>A validator's record.</summary>
    public ValidatorDocument? Validator(in Address address, int slots)
    {
        using (Enter())
        {
            return _members.Validator(in address, slots);
        }
    }

    /// <summary>Roles of an address.</summary>
    public ImmutableArray<string> RolesOf(in Address address) => _members.RolesOf(in address);

    /// <summary>The publisher's lanes.</summary>
    public ImmutableArray<PublisherDocument> Publishers(ImmutableArray<(Address Publisher, LaneAlarm Alarm)> alarms) => _publishers.Publishers(alarms);

    /// <summary>A page of reorganisations.</summary>
    public PageDocument<ReorgDocument> Reorgs(string? before, int limit) => Incidents(() => _incidents.Reorgs(before), limit, item => item.Id);

    /// <summary>A page of broken promises.</summary>
    public PageDocument<BrokenPromiseDocument> BrokenPromises(string? before, int limit) => Incidents(() => _incidents.Broken(before), limit, item => item.Id);

    /// <summary>A page of proven faults.</summary>
    public PageDocument<EvidenceDocument> Evidences(string? before, int limit)
    {
        PageDocument<EvidenceDocument> page = Incidents(() => _incidents.Evidences(before), limit, item => item.Id);
        return page with { Items = [.. page.Items.Select(_members.WithPunishment)] };
    }

    /// <summary>Whether a proven fault is listed.</summary>
    public bool HasEvidence(string id)
    {
        using (Enter())
        {
            return _incidents.HasEvidence(id);
        }
    }

    /// <summary>Exports the incidents for <see cref="StatusFolder.Import"/>, unless there is no new one.</summary>
    /// <param name="exported">What the last export has given as its id; 0 for none.</param>
    public (byte[] Content, ulong LastId)? ExportIncidents(ulong exported)
    {
        ulong last;
        using (Enter())
        {
            last = _incidents.LastId;
        }

        // Outside the lock, because reading and hashing 16 MiB would hold up every answer.
        return last == exported
            ? null
            : (StatusFolder.Export(_archive.ReadIncidents(), StatusFolder.MaxExport).Content, last);
    }

    /// <summary>The parts of an overview that the book has.</summary>
    public OverviewDocument Overview(NetworkDocument network, string position, HealthDocument health, ImmutableArray<PublisherDocument> publishers)
    {
        DateTimeOffset now = _time.GetUtcNow();
        using (Enter())
        {
            ReplicaView view = _node.View;
            ulong? building = _documents.BuildingSlot(now);
            return new OverviewDocument(
                now,
                Log.LastId,
                position,
                network,
                TipsOf(view),
                building is { } slot ? _documents.DocumentOf(slot, view, now) : null,
                [.. _documents.Newest(now).Take(OverviewItems).Select(number => _documents.SummaryOf(number, _slots.Find(number), view, now))],
                [.. CheckpointsOfOverview().Select(checkpoint => _documents.DocumentOf(checkpoint, view))],
                _metrics.Times(now),
                _metrics.Promises,
                PoolOf(),
                _metrics.Rate(now),
                publishers,
                health,
                _incidents.NewestReorgs,
                _node.RunAhead is { } ahead
                    ? new(ahead.Slots, ahead.Bounds.MaxSlots, ahead.OldestSlot, ahead.FindStop() is not null)
                    : null);
        }
    }

    /// <summary>What a heartbeat tells.</summary>
    public HeartbeatDocument Heartbeat(string position)
    {
        DateTimeOffset now = _time.GetUtcNow();
        using (Enter())
        {
            return new HeartbeatDocument(now, Log.LastId, position, _documents.BuildingSlot(now), _metrics.Rate(now), PoolOf());
        }
    }

    /// <summary>The heads of all views.</summary>
    public static TipsDocument TipsOf(ReplicaView view)
    {
        PendingDocument? pending = view.Pending is { } block
            ? new PendingDocument(block.Slot, block.Chunk, block.Flashblocks[^1].Payload.Index, block.Number, block.Hash, block.Transactions.Length)
            : null;
        return new TipsDocument(view.Tips.Proposed, view.Tips.Attested, view.Tips.Locked, view.Tips.Checkpointed, view.Tips.Proven, view.Tips.Finalized, pending, view.L1Head)
        {
            Committed = view.Committed,
        };
    }

    /// <summary>Transactions that wait.</summary>
    public PoolDocument PoolOf() => new(_node.Pool.Counts.Pending, _node.Pool.Counts.Queued);

    /// <summary>A page of slots.</summary>
    public PageDocument<SlotSummaryDocument> Slots(ulong? before, int limit)
    {
        DateTimeOffset now = _time.GetUtcNow();
        using (Enter())
        {
            ReplicaView view = _node.View;
            return Page(_documents.Newest(now, before), limit, slot => _documents.SummaryOf(slot, _slots.Find(slot), view, now), slot => Text(slot));
        }
    }

    /// <summary>A slot.</summary>
    /// <param name="slot">Its number.</param>
    /// <param name="isPruned">Whether it was forgotten, where the result is null.</param>
    /// <returns>Null where there is none, or where it was forgotten.</returns>
    public SlotDocument? Slot(ulong slot, out bool isPruned)
    {
        DateTimeOffset now = _time.GetUtcNow();
        using (Enter())
        {
            isPruned = slot < _slots.Oldest && _slots.Find(slot) is null;
            bool exists = !isPruned && _documents.BuildingSlot(now) is { } newest && (slot <= newest || _slots.Find(slot) is not null);
            return exists ? _documents.DocumentOf(slot, _node.View, now) : null;
        }
    }

    /// <summary>A chunk with its transactions.</summary>
    public ChunkDetailDocument? Chunk(ulong slot, uint index)
    {
        using (Enter())
        {
            return _slots.Find(slot) is { } record && record.Shown().FirstOrDefault(chunk => chunk.Index == index) is { } chunk ? _documents.DetailOf(chunk, _node.View) : null;
        }
    }

    /// <summary>The signatures about a chunk position; null where the slot is not remembered.</summary>
    public SignaturesDocument? Signatures(ulong slot, uint index)
    {
        using (Enter())
        {
            return _slots.Find(slot) is { } record ? ChunkSignatures.Of(_slots, record, index) : null;
        }
    }

    /// <summary>The chunk at a height.</summary>
    public ChunkDetailDocument? Chunk(ulong number)
    {
        using (Enter())
        {
            return number == 0 ? _documents.DetailOfGenesis(_node.View)
                : _slots.At(number) is { } chunk ? _documents.DetailOf(chunk, _node.View) : null;
        }
    }

    /// <summary>The place of a chunk.</summary>
    /// <param name="hash">The chunk's hash.</param>
    /// <returns>Null where it is not remembered.</returns>
    public (ulong Slot, uint Chunk)? FindChunk(Hash256 hash)
    {
        using (Enter())
        {
            return _slots.Find(hash)?.Chunks.Find(one => one.Hash == hash) is { } chunk ? (chunk.Slot, chunk.Index) : null;
        }
    }

    /// <summary>A page of checkpoints.</summary>
    public PageDocument<CheckpointDocument> Checkpoints(ulong? before, int limit)
    {
        using (Enter())
        {
            ReplicaView view = _node.View;
            return Page(CheckpointsBelow(before ?? ulong.MaxValue), limit, record => _documents.DocumentOf(record, view), record => Text(record.Slot));
        }
    }

    /// <summary>A checkpoint by its number on L1 or its hash.</summary>
    public CheckpointDocument? Checkpoint(ulong? number, Hash256? hash)
    {
        using (Enter())
        {
            bool IsWanted(CheckpointRecord? one) => hash is null ? one is { IsOnL1: true } && one.Number == number : one?.Hashes().Contains(hash) == true;
            SlotRecord? slot = hash is { } wanted ? _slots.Find(wanted)
                : (_slots.Cached.FirstOrDefault(one => IsWanted(one.Checkpoint))?.Slot
                    ?? _settlement.L1?.FindPosted(number!.Value)?.Record.Slot) is { } posted ? _slots.Find(posted)
                : null;
            return IsWanted(slot?.Checkpoint) ? _documents.DocumentOf(slot!.Checkpoint!, _node.View) : null;
        }
    }

    private PageDocument<T> Incidents<T>(Func<IEnumerable<T>> newest, int limit, Func<T, string> id)
    {
        using (Enter())
        {
            return Page(newest(), limit, item => item, id);
        }
    }

    private static PageDocument<TDocument> Page<TItem, TDocument>(IEnumerable<TItem> items, int limit, Func<TItem, TDocument> make, Func<TItem, string> cursor)
    {
        List<TItem> taken = [.. items.Take(limit + 1)];
        string? next = taken.Count > limit ? cursor(taken[limit - 1]) : null;
        return new PageDocument<TDocument>([.. taken.Take(limit).Select(make)], next);
    }

    private static string Text(ulong number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>The newest ones, and L1's tip however many wait for a batch above it.</summary>
    private CheckpointRecord[] CheckpointsOfOverview()
    {
        CheckpointRecord[] newest = [.. CheckpointsBelow(ulong.MaxValue).Take(OverviewItems)];
        return newest is [.. var above, _] && !newest.Any(static one => one.IsOnL1)
            && _slots.At(_slots.Tips.Checkpointed.Number) is { } last && _slots.Find(last.Slot)?.Checkpoint is { } tip
                ? [.. above, tip]
                : newest;
    }

    private IEnumerable<CheckpointRecord> CheckpointsBelow(ulong slot) =>
        _slots.Below(slot).Take(SearchedSlots).Select(static one => one.Checkpoint).OfType<CheckpointRecord>();

    /// <summary>Takes the lock. What earlier requests have read from disk makes room first.</summary>
    private Lock.Scope Enter()
    {
        lock (_gate)
        {
            MakeRoom();
        }

        return _gate.EnterScope();
    }
}
