using System.Collections.Immutable;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Turns;
using Cloud.Replica.Views;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Journaling;

/// <summary>What turns change, numbered: the records of the journal, and the events that follow from each. Called in turns only.</summary>
internal sealed class NodeJournal(IJournal journal, string folder, ReplicaEvents events, TransactionHistories histories)
    : ITurnJournal
{
    // Events of one record are numbered within it.
    private const int SequenceShift = 20;

    private readonly RecordWriter _writer = new(journal);
    private readonly List<ReplicaEvent> _unshown = [];
    private long _nextRecord;

    /// <summary>Whether the records of the process before are handled again: then nothing is written or sent.</summary>
    internal bool IsReplaying { get; private set; }

    /// <summary>When the record that is replayed was written.</summary>
    internal DateTimeOffset ReplayTime { get; private set; }

    /// <summary>Sequence of the newest event.</summary>
    internal long LastSequence { get; private set; }

    /// <summary>How many records there are since the journal's base.</summary>
    internal int Length => _writer.Length;

    /// <summary>How many were still needed when the journal was last started anew.</summary>
    internal int Kept { get; private set; }

    public bool HasRecords => _writer.HasRecords;

    /// <summary>See <see cref="ReplicaNode.JournalIsCache"/>.</summary>
    internal bool IsCache
    {
        get => _writer.IsCache;
        set => _writer.IsCache = value;
    }

    /// <summary>Completes when the records of all turns that have ended are on disk. Thread-safe.</summary>
    internal Task SyncAsync() => journal.SyncAsync();

    /// <summary>Journals an input. Events that follow in the turn belong to it.</summary>
    internal void Record(NodeRecord record)
    {
        long sequence = _nextRecord++;
        LastSequence = Math.Max(LastSequence, sequence << SequenceShift);
        if (IsReplaying)
        {
            _writer.AddReplayed(record);
        }
        else
        {
            _writer.Add(record);
        }
    }

    internal void Raise(ReplicaEvent replicaEvent, DateTimeOffset at)
    {
        replicaEvent.Sequence = ++LastSequence;
        replicaEvent.At = at;
        replicaEvent.IsReplayed = IsReplaying;
        _unshown.Add(replicaEvent);
    }

    internal void Raise(ImmutableArray<StatusChange> changes, DateTimeOffset at)
    {
        foreach (StatusChange change in changes)
        {
            Raise(new ReplicaEvent.StatusChanged(change), at);
        }
    }

    /// <inheritdoc/>
    public Task FlushAsync() => _writer.FlushAsync();

    /// <summary>Says which events will follow, before the view shows their effects.</summary>
    internal void AnnounceEvents()
    {
        if (_unshown is [.., var last])
        {
            events.Announced = last.Sequence;
        }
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
            if (replicaEvent is ReplicaEvent.StatusChanged { Change: { } change, IsOfParked: false } changed)
            {
                changed.History = histories.Add(change);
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
            _ = _writer.Write(new NodeRecord.Rebase(now, start, 0, []));
            await _writer.FlushAsync();
        }
    }

    /// <summary>Handles the records again.</summary>
    /// <param name="handle">Handles one, and records what it changes.</param>
    /// <param name="handled">Follows each, when its events are shown.</param>
    internal void Replay(Action<NodeRecord> handle, Action handled)
    {
        IsReplaying = true;
        StoredRecords stored = new(journal, folder);
        _nextRecord = stored.Records.Count > 0 ? stored.Records[0].Number : stored.NextNumber;
        events.StartAfter((_nextRecord << SequenceShift) - 1);
        LastSequence = _nextRecord << SequenceShift;
        foreach ((long sequence, NodeRecord record) in stored.Records)
        {
            _nextRecord = sequence;
            ReplayTime = record.At;
            handle(record);

            // Where it changes nothing any more, its number stays used.
            _nextRecord = Math.Max(_nextRecord, sequence + 1);
            ShowEvents();
            handled();
        }

        _nextRecord = stored.NextNumber;
        if (stored.EndsInBase)
        {
            _ = _writer.Write(new NodeRecord.BaseAbandoned(ReplayTime));
            _nextRecord++;
        }

        LastSequence = Math.Max(LastSequence, _nextRecord << SequenceShift);
        IsReplaying = false;
    }

    /// <summary>Starts the journal anew at a stored block.</summary>
    /// <param name="start">The block.</param>
    /// <param name="isNeeded">Whether a record says more than the new start does; asked from the newest to the oldest.</param>
    /// <param name="shorten">Gives a needed record without what the storage has, or else the same record.</param>
    /// <param name="now">The present.</param>
    /// <returns>Removes the old records, once the new ones are durable.</returns>
    internal Action Compact(
        ChainStart start, Func<NodeRecord, bool> isNeeded, Func<NodeRecord, NodeRecord> shorten, DateTimeOffset now)
    {
        _writer.Replace(shorten);
        (_nextRecord, Action truncate) = _writer.Rebase(start, _nextRecord, isNeeded, now);
        Kept = _writer.Length;

        // Whoever has heard of anything after it has no need of what a restart tells of the base.
        LastSequence = Math.Max(LastSequence, (_nextRecord - 1) << SequenceShift);
        return truncate;
    }
}
