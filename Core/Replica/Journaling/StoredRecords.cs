using Cloud.Ethereum.Primitives;
using Cloud.Storage;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Journaling;

/// <summary>What a journal holds when its node is opened: the newest base, what that keeps, and what came after it.</summary>
internal sealed class StoredRecords
{
    private readonly string _folder;
    private readonly JournalRecord[] _stored;

    // Each is decoded once, so that a transaction is in memory once too. Those before the base may refer to files that are gone: they are decoded only where they are named.
    private readonly NodeRecord?[] _decoded;

    /// <summary>Reads a journal that has a base.</summary>
    /// <exception cref="StorageException">A record is none of a node, or one that is needed is not there.</exception>
    internal StoredRecords(IJournal journal, string folder)
    {
        _folder = folder;
        _stored = [.. journal.Read()];
        _decoded = new NodeRecord?[_stored.Length];
        long offset = 0;
        foreach (long place in FindPlaces())
        {
            switch (At(place))
            {
                case NodeRecord.Rebase rebase:
                    long number = rebase.Number;
                    Records.Add((number++, rebase));
                    foreach ((long first, int count) in rebase.Kept)
                    {
                        for (long kept = first; kept < first + count; kept++)
                        {
                            Records.Add((number++, At(kept) is NodeRecord.Copy copy ? copy.Record : At(kept)));
                        }
                    }

                    offset = number - place;
                    break;
                case NodeRecord.Copy:
                    // Its base was not written any more.
                    break;
                case var record:
                    Records.Add((place + offset, record));
                    break;
            }
        }

        NextNumber = journal.NextSequence + offset;
    }

    /// <summary>The records to be handled, in order, with their numbers.</summary>
    internal List<(long Number, NodeRecord Record)> Records { get; } = [];

    /// <summary>The number of the next record.</summary>
    internal long NextNumber { get; }

    /// <summary>Whether it ends in a plain base that was being written when its process ended. What came before still counts.</summary>
    internal bool EndsInBase { get; private set; }

    /// <summary>Where the newest whole base is, and all that counts after it.</summary>
    private List<long> FindPlaces()
    {
        List<long> places = [];
        List<long>? begun = null;
        foreach (JournalRecord stored in _stored)
        {
            switch (NodeRecordCodec.IsOfBase(stored.Content.Span) ? At(stored.Sequence) : null)
            {
                case NodeRecord.Rebase:
                    (places, begun) = ([stored.Sequence], null);
                    break;
                case NodeRecord.Base:
                    begun = [stored.Sequence];
                    break;
                case NodeRecord.BaseEnd:
                    (places, begun) = (begun ?? places, null);
                    break;
                case NodeRecord.BaseAbandoned:
                    begun = null;
                    break;
                default:
                    (begun ?? places).Add(stored.Sequence);
                    break;
            }
        }

        EndsInBase = begun is not null;
        return places;
    }

    private NodeRecord At(long place)
    {
        long index = place - _stored[0].Sequence;
        return (index < 0 || index >= _stored.Length ? null : _decoded[index] ?? Decode(place, index)) ?? throw new StorageException(
            StorageFault.CorruptFile,
            _folder,
            $"Record {place} of the journal is missing or is not a node record.",
            StorageRemedy.Rebuild);
    }

    private NodeRecord? Decode(long place, long index) => _decoded[index] = NodeRecordCodec.Decode(
        _stored[index].Content.Span, distance => distance > 0 && At(place - distance) is NodeRecord.Submitted submitted ? submitted.Raw : default(Bytes?));
}
