using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Journaling;

/// <summary>Writes a node's records so that nothing stands in the journal twice: flashblocks and chunks refer to their transactions, and a new base to what it keeps. Not safe for several threads.</summary>
internal sealed class RecordWriter
{
    // Twice as many are the newest 8 to 16 s at 4,000 a second. A transaction that has waited longer is written again.
    private const int Generation = 32_768;

    // Old files stay for as long as one of so many records in them is needed. Rarer ones are copied.
    private const int Sparsest = 4;

    private const long Nowhere = -1;

    private readonly IJournal _journal;
    private readonly Func<Bytes, long> _distanceTo;
    private readonly List<ReadOnlyMemory<byte>> _unwritten = [];
    private readonly List<Live> _live = [];
    private Dictionary<Bytes, long> _submitted = [];
    private Dictionary<Bytes, long> _submittedBefore = [];
    private long _place;
    private long _floor;
    private long _oldest;
    private bool _needsDisk;

    /// <summary>Goes on at a journal's end.</summary>
    internal RecordWriter(IJournal journal) => (_journal, _place, _distanceTo) = (journal, journal.NextSequence, DistanceTo);

    /// <summary>How many records there are since the base, with those that it keeps.</summary>
    internal int Length => _live.Count;

    internal bool HasRecords => _unwritten.Count > 0;

    /// <summary>See <see cref="ReplicaNode.JournalIsCache"/>.</summary>
    internal bool IsCache { get; set; }

    /// <summary>Adds a record to the next flush.</summary>
    internal void Add(NodeRecord record)
    {
        if (record is NodeRecord.Submitted submitted)
        {
            if (_submitted.Count == Generation)
            {
                (_submitted, _submittedBefore) = (_submittedBefore, _submitted);
                _submitted.Clear();
            }

            _submitted[submitted.Raw] = _place;
        }

        long place = Write(record);
        _live.Add(new Live(record, place, _oldest));
    }

    /// <summary>Notes a record of the process before. Handling makes records anew, so its place is not known: a base that keeps it copies it.</summary>
    internal void AddReplayed(NodeRecord record) => _live.Add(new Live(record, Nowhere, Nowhere));

    /// <summary>Adds a record that no base will keep.</summary>
    /// <returns>Its place.</returns>
    internal long Write(NodeRecord record)
    {
        _oldest = _place;
        _needsDisk |= NeedsDisk(record);
        _unwritten.Add(NodeRecordCodec.Encode(record, _distanceTo));
        return _place++;
    }

    /// <summary>Writes the records, with at most one flush where the disk allows it.</summary>
    internal Task FlushAsync()
    {
        ReadOnlyMemory<byte>[] records = [.. _unwritten];
        _unwritten.Clear();
        (bool needsDisk, _needsDisk) = (_needsDisk, false);
        return needsDisk ? _journal.AppendAllAsync(records) : _journal.WriteAllAsync(records);
    }

    /// <summary>Exchanges records in their order. A base that keeps a new one writes it.</summary>
    /// <param name="replace">Gives the record to keep in place of one, which may be the same.</param>
    internal void Replace(Func<NodeRecord, NodeRecord> replace)
    {
        for (int i = 0; i < _live.Count; i++)
        {
            NodeRecord record = replace(_live[i].Record);
            _live[i] = ReferenceEquals(record, _live[i].Record) ? _live[i] : new Live(record, Nowhere, Nowhere);
        }
    }

    /// <summary>Adds a new base.</summary>
    /// <param name="start">Where the node starts from now on.</param>
    /// <param name="number">The number of the node's next record.</param>
    /// <param name="isNeeded">Asked for each record, from the newest to the oldest.</param>
    /// <param name="now">The present.</param>
    /// <returns>The number of the record after it, and what lets go of old files once it is durable.</returns>
    internal (long NextNumber, Action Truncate) Rebase(ChainStart start, long number, Func<NodeRecord, bool> isNeeded, DateTimeOffset now)
    {
        int needless = _live.Count;
        for (int i = _live.Count - 1; i >= 0; i--)
        {
            if (isNeeded(_live[i].Record))
            {
                _live[--needless] = _live[i];
            }
        }

        _live.RemoveRange(0, needless);
        (int copies, long floor) = FindTail();
        for (int i = 0; i < copies; i++)
        {
            long place = Write(new NodeRecord.Copy(_live[i].Record));
            _live[i] = _live[i] with { Place = place, Oldest = place };
        }

        _floor = floor;
        _ = Write(new NodeRecord.Rebase(now, start, number + copies, Runs()));
        return (number + copies + _live.Count + 2, () => _journal.TruncateBefore(floor));
    }

    /// <summary>Whether nothing that follows from a record may be shown before the disk has it.</summary>
    /// <remarks>A transaction is promised only by the answer to its sender, which waits for the disk itself.</remarks>
    private bool NeedsDisk(NodeRecord record) => record switch
    {
        NodeRecord.Submitted => false,
        NodeRecord.Shown or NodeRecord.FlashblockCertified => !IsCache,
        _ => true,
    };

    /// <summary>The most of the newest records that lie densely enough to stay where they are.</summary>
    /// <returns>How many come before them, and the first place that they need.</returns>
    private (int Before, long Floor) FindTail()
    {
        (int, long) tail = (_live.Count, _place);
        long oldest = _place;
        for (int i = _live.Count - 1; i >= 0 && _live[i].Place != Nowhere; i--)
        {
            oldest = Math.Min(oldest, _live[i].Oldest);
            if (_place - oldest <= (long)Sparsest * (_live.Count - i))
            {
                tail = (i, oldest);
            }
        }

        return tail;
    }

    private ImmutableArray<(long First, int Count)> Runs()
    {
        ImmutableArray<(long First, int Count)>.Builder runs = ImmutableArray.CreateBuilder<(long, int)>();
        foreach (Live live in _live)
        {
            if (runs is [.., var (first, count)] && first + count == live.Place)
            {
                runs[^1] = (first, count + 1);
            }
            else
            {
                runs.Add((live.Place, 1));
            }
        }

        return runs.ToImmutable();
    }

    private long DistanceTo(Bytes transaction)
    {
        if ((!_submitted.TryGetValue(transaction, out long place) && !_submittedBefore.TryGetValue(transaction, out place)) || place < _floor)
        {
            return 0;
        }

        _oldest = Math.Min(_oldest, place);
        return _place - place;
    }

    /// <summary>A record since the base, its place in the journal, and the first place that it refers to.</summary>
    private readonly record struct Live(NodeRecord Record, long Place, long Oldest);
}
