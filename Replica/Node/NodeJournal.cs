using System.Collections.Immutable;
using Cloud.Replica.Chain;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Storage;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Node;

/// <summary>What turns change, numbered: the records of the journal, and the events that follow from each. Called in turns only.</summary>
internal sealed class NodeJournal(IJournal journal, string folder, ReplicaEvents events, TransactionHistories histories)
{
    // Events of one record are numbered within it.
    private const int SequenceShift = 20;

    private readonly List<ReadOnlyMemory<byte>> _unwritten = [];
    private readonly List<ReplicaEvent> _unshown = [];
    private List<NodeRecord> _live = [];
    private long _nextRecord;

    /// <summary>Whether the records of the process before are handled again: then nothing is written or sent.</summary>
    internal bool IsReplaying { get; private set; }

    /// <summary>When the record that is replayed was written.</summary>
    internal DateTimeOffset ReplayTime { get; private set; }

    /// <summary>Sequence of the newest event.</summary>
    internal long LastSequence { get; private set; }

    /// <summary>How many records there are since the journal's base.</summary>
    internal int Length => _live.Count;

    /// <summary>How many were still needed when the journal was last started anew.</summary>
    internal int Kept { get; private set; }

    internal bool HasRecords => _unwritten.Count > 0;

    /// <summary>Journals an input. Events that follow in the turn belong to it.</summary>
    internal void Record(NodeRecord record)
    {
        long sequence = _nextRecord++;
        LastSequence = Math.Max(LastSequence, sequence << SequenceShift);
        _live.Add(record);
        if (!IsReplaying)
        {
            _unwritten.Add(record.Encode());
        }
    }

    internal void Raise(ReplicaEvent replicaEvent, DateTimeOffset at)
    {
        replicaEvent.Sequence = ++LastSequence;
        replicaEvent.At = at;
        _unshown.Add(replicaEvent);
    }

    internal void Raise(ImmutableArray<StatusChange> changes, DateTimeOffset at)
    {
        foreach (StatusChange change in changes)
        {
            Raise(new ReplicaEvent.StatusChanged(change), at);
        }
    }

    /// <summary>Makes the turn's records durable, with one flush where the disk allows it.</summary>
    internal Task FlushAsync()
    {
        ReadOnlyMemory<byte>[] records = [.. _unwritten];
        _unwritten.Clear();
        return journal.AppendAllAsync(records);
    }

    /// <summary>Publishes the turn's events, once their records are durable.</summary>
    internal void ShowEvents()
    {
        if (_unshown.Count == 0)
        {
            return;
        }

        foreach (ReplicaEvent replicaEvent in _unshown)
        {
            // Not in the turn: nobody may read a status that a crash could take back, nor one whose block the view does not have yet.
            if (replicaEvent is ReplicaEvent.StatusChanged { Change: { } change })
            {
                histories.Add(change);
            }
        }

        events.Publish(_unshown);
        _unshown.Clear();
    }

    /// <summary>A new journal starts with what the node starts at.</summary>
    internal async Task BeginAsync(ChainStart start, DateTimeOffset now)
    {
        if (journal.NextSequence == 0)
        {
            await journal.AppendAsync(new NodeRecord.Base(now, start).Encode());
            await journal.AppendAsync(new NodeRecord.BaseEnd(now).Encode());
        }
    }

    /// <summary>Handles the records again.</summary>
    /// <param name="handle">Handles one, and records what it changes.</param>
    /// <param name="handled">Follows each, when its events are shown.</param>
    internal void Replay(Action<NodeRecord> handle, Action handled)
    {
        IsReplaying = true;
        List<(long Sequence, NodeRecord Record)> records = Read();
        _nextRecord = records.Count > 0 ? records[0].Sequence : journal.NextSequence;
        events.StartAfter((_nextRecord << SequenceShift) - 1);
        LastSequence = _nextRecord << SequenceShift;
        foreach ((long sequence, NodeRecord record) in records)
        {
            _nextRecord = sequence;
            ReplayTime = record.At;
            handle(record);

            // Where it changes nothing any more, its number stays used.
            _nextRecord = Math.Max(_nextRecord, sequence + 1);
            ShowEvents();
            handled();
        }

        _nextRecord = journal.NextSequence;
        LastSequence = Math.Max(LastSequence, _nextRecord << SequenceShift);
        IsReplaying = false;
    }

    /// <summary>Starts the journal anew at a stored block.</summary>
    /// <param name="start">The block.</param>
    /// <param name="isNeeded">Whether a record says more than the new start does; asked from the newest to the oldest.</param>
    /// <param name="now">The present.</param>
    /// <returns>Removes the old records, once the new ones are durable.</returns>
    internal Action Compact(ChainStart start, Func<NodeRecord, bool> isNeeded, DateTimeOffset now)
    {
        List<NodeRecord> kept = [];
        for (int i = _live.Count - 1; i >= 0; i--)
        {
            if (isNeeded(_live[i]))
            {
                kept.Add(_live[i]);
            }
        }

        kept.Reverse();
        Kept = kept.Count;
        long first = _nextRecord;
        _live = [];
        Record(new NodeRecord.Base(now, start));
        foreach (NodeRecord record in kept)
        {
            Record(record);
        }

        // Whoever has heard of anything after it has no need of what a restart tells of the base.
        LastSequence = Math.Max(LastSequence, _nextRecord << SequenceShift);
        _nextRecord++;
        _unwritten.Add(new NodeRecord.BaseEnd(now).Encode());
        return () => journal.TruncateBefore(first);
    }

    private List<(long Sequence, NodeRecord Record)> Read()
    {
        List<(long, NodeRecord)> records = [];
        List<(long, NodeRecord)>? begun = null;
        foreach (JournalRecord stored in journal.Read())
        {
            NodeRecord record = NodeRecord.Decode(stored.Content.Span) ?? throw new StorageException(
                StorageFault.CorruptFile,
                folder,
                $"Record {stored.Sequence} of the journal is none of a node.",
                "Delete the data folder; the node builds it again from L1. Export the signing ledger first if it is kept there.");
            switch (record)
            {
                case NodeRecord.Base:
                    begun = [(stored.Sequence, record)];
                    break;
                case NodeRecord.BaseEnd when begun is not null:
                    records = begun;
                    begun = null;
                    break;
                default:
                    (begun ?? records).Add((stored.Sequence, record));
                    break;
            }
        }

        // A base without its end was being written when the process ended: what came before it still counts, and nothing came after it.
        return records;
    }
}
