using System.Collections.Immutable;
using System.Globalization;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Views;
using Cloud.Settlement.Publishing;

namespace Cloud.Gateway.Status;

/// <content>What the status API asks.</content>
internal sealed partial class StatusBook
{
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
        lock (_gate)
        {
            return _ladders.Transaction(in hash);
        }
    }

    /// <summary>What an event about a transaction would tell now; null where it is not known here.</summary>
    public TransactionEventDocument? PresentOf(in Hash256 hash)
    {
        lock (_gate)
        {
            return _ladders.PresentOf(in hash);
        }
    }

    /// <summary>Reads what the proof of a checkpointed transaction needs from blobs, unless it is here.</summary>
    public Task FetchProofAsync(Hash256 transaction, CancellationToken cancellationToken)
    {
        if (_node.View.FindTransaction(in transaction)?.Block is not { IsPending: false } block)
        {
            return Task.CompletedTask;
        }

        lock (_gate)
        {
            // The node's event is on its way, and will store the chunk with its signature.
            if (block.Number > _progress.Checkpointed && _slots.At(block.Number) is { Signature.R.IsZero: false })
            {
                return Task.CompletedTask;
            }
        }

        return _archivedProofs.FetchAsync(block, cancellationToken);
    }

    /// <inheritdoc cref="TransactionDocuments.Proof"/>
    public TransactionProof? Proof(in Hash256 hash, TransactionState? rung, out bool isKnown)
    {
        lock (_gate)
        {
            return _ladders.Proof(in hash, rung, out isKnown);
        }
    }

    /// <inheritdoc cref="TransactionDocuments.CommitProof"/>
    public TransactionProof? CommitProof(in Hash256 hash, out bool isKnown)
    {
        lock (_gate)
        {
            return _ladders.CommitProof(in hash, out isKnown);
        }
    }

    /// <summary>Transactions from an account that are remembered, newest first.</summary>
    public ImmutableArray<AddressTransactionDocument> TransactionsOf(in Address address, int limit)
    {
        lock (_gate)
        {
            return _ladders.Of(in address, limit);
        }
    }

    /// <summary>The committee of an epoch and what its members did in the newest slots.</summary>
    public CommitteeDocument? Committee(ulong? epoch, int slots)
    {
        lock (_gate)
        {
            return _members.Committee(epoch, slots);
        }
    }

    /// <summary>A validator's record.</summary>
    public ValidatorDocument? Validator(in Address address, int slots)
    {
        lock (_gate)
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
        lock (_gate)
        {
            return _incidents.HasEvidence(id);
        }
    }

    /// <summary>The parts of an overview that the book has.</summary>
    public OverviewDocument Overview(NetworkDocument network, string position, HealthDocument health, ImmutableArray<PublisherDocument> publishers)
    {
        DateTimeOffset now = _time.GetUtcNow();
        lock (_gate)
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
                [.. _incidents.NewestReorgs],
                _node.RunAhead is { } ahead
                    ? new(ahead.Slots, ahead.Bounds.MaxSlots, ahead.OldestSlot, ahead.FindStop() is not null)
                    : null);
        }
    }

    /// <summary>What a heartbeat tells.</summary>
    public HeartbeatDocument Heartbeat(string position)
    {
        DateTimeOffset now = _time.GetUtcNow();
        lock (_gate)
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
        lock (_gate)
        {
            ReplicaView view = _node.View;
            return Page(_documents.Newest(now).SkipWhile(slot => slot >= (before ?? ulong.MaxValue)), limit, slot => _documents.SummaryOf(slot, _slots.Find(slot), view, now), slot => Text(slot));
        }
    }

    /// <summary>A slot.</summary>
    /// <param name="slot">Its number.</param>
    /// <param name="isPruned">Whether it was forgotten, where the result is null.</param>
    /// <returns>Null where there is none, or where it was forgotten.</returns>
    public SlotDocument? Slot(ulong slot, out bool isPruned)
    {
        DateTimeOffset now = _time.GetUtcNow();
        lock (_gate)
        {
            isPruned = slot < _slots.Oldest;
            bool exists = !isPruned && _documents.BuildingSlot(now) is { } newest && (slot <= newest || _slots.Find(slot) is not null);
            return exists ? _documents.DocumentOf(slot, _node.View, now) : null;
        }
    }

    /// <summary>A chunk with its transactions.</summary>
    public ChunkDetailDocument? Chunk(ulong slot, uint index)
    {
        lock (_gate)
        {
            return _slots.Find(slot) is { } record && record.Shown().FirstOrDefault(chunk => chunk.Index == index) is { } chunk ? _documents.DetailOf(chunk, _node.View) : null;
        }
    }

    /// <summary>The signatures about a chunk position; null where the slot is not remembered.</summary>
    public SignaturesDocument? Signatures(ulong slot, uint index)
    {
        lock (_gate)
        {
            return _slots.Find(slot) is { } record ? ChunkSignatures.Of(record, index) : null;
        }
    }

    /// <summary>The chunk at a height.</summary>
    public ChunkDetailDocument? Chunk(ulong number)
    {
        lock (_gate)
        {
            return _slots.At(number) is { } chunk ? _documents.DetailOf(chunk, _node.View) : null;
        }
    }

    /// <summary>The place of a chunk.</summary>
    /// <param name="hash">The chunk's hash.</param>
    /// <returns>Null where it is not remembered.</returns>
    public (ulong Slot, uint Chunk)? FindChunk(in Hash256 hash)
    {
        lock (_gate)
        {
            foreach (SlotRecord slot in _slots.Newest)
            {
                foreach (ChunkRecord chunk in slot.Chunks)
                {
                    if (chunk.Hash == hash)
                    {
                        return (slot.Slot, chunk.Index);
                    }
                }
            }

            return null;
        }
    }

    /// <summary>A page of checkpoints.</summary>
    public PageDocument<CheckpointDocument> Checkpoints(ulong? before, int limit)
    {
        lock (_gate)
        {
            ReplicaView view = _node.View;
            return Page(
                _slots.Newest.Where(record => record.Checkpoint is not null && record.Slot < (before ?? ulong.MaxValue)), limit, record => _documents.DocumentOf(record.Checkpoint!, view), record => Text(record.Slot));
        }
    }

    /// <summary>A checkpoint by its number on L1 or its hash.</summary>
    public CheckpointDocument? Checkpoint(ulong? number, Hash256? hash)
    {
        lock (_gate)
        {
            CheckpointRecord? record = hash is { } wanted
                ? _slots.FindCheckpoint(wanted)
                : _slots.All.Select(slot => slot.Checkpoint).LastOrDefault(checkpoint => checkpoint is { IsOnL1: true } && checkpoint.Number == number);
            return record is null ? null : _documents.DocumentOf(record, _node.View);
        }
    }

    private PageDocument<T> Incidents<T>(Func<IEnumerable<T>> newest, int limit, Func<T, string> id)
    {
        lock (_gate)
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
        var all = _slots.Newest.Select(static slot => slot.Checkpoint).OfType<CheckpointRecord>();
        CheckpointRecord[] newest = [.. all.Take(OverviewItems)];
        return all.FirstOrDefault(static one => one.IsOnL1) is { } tip && !newest.Contains(tip)
            ? [.. newest[..^1], tip]
            : newest;
    }
}
