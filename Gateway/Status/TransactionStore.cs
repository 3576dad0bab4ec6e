using Cloud.Duties.Memory;
using Cloud.Ethereum.Primitives;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>The newest transactions that the node has accepted, by hash and by sender. Not thread-safe.</summary>
/// <remarks>They are stored in the order of their arrival, since a key for each would be a random write.</remarks>
internal sealed class TransactionStore
{
    /// <summary>About the bytes of memory for each, with its indexes.</summary>
    private const int EntryBytes = 384;

    private readonly StatusOptions _options;
    private readonly MemoryShare _memory;
    private readonly Dictionary<Hash256, Sent> _byHash = [];
    private readonly Dictionary<Address, Queue<Sent>> _bySender = [];
    private readonly Queue<Sent> _all = [];
    private readonly List<Sent> _unsaved = [];

    // The stored pages, oldest first. A page's number counts the transactions up to its last one.
    private readonly Queue<ulong> _pages = [];
    private ulong _saved;

    public TransactionStore(StatusOptions options, StatusArchive archive, MemoryShare memory)
    {
        (_options, _memory) = (options, memory);
        foreach ((ulong number, byte[] page) in archive.ReadFirst(StatusArchive.Accepted, ulong.MaxValue, int.MaxValue))
        {
            _pages.Enqueue(_saved = number);
            foreach (Sent sent in RecordFields.Decode(page, static reader => reader.ReadList(Sent.Read)))
            {
                Add(sent);
            }
        }
    }

    /// <summary>Null where it was not accepted here, or too long ago.</summary>
    public Sent? Find(in Hash256 transaction) => _byHash.GetValueOrDefault(transaction);

    /// <summary>Transactions from an account, newest first.</summary>
    public IEnumerable<Sent> SentBy(in Address sender) => _bySender.GetValueOrDefault(sender)?.Reverse() ?? [];

    public void Accept(Transaction transaction, in Address sender, bool isPrivate)
    {
        if ((Sent.Of(transaction, sender) with { IsPrivate = isPrivate }) is var sent && Add(sent))
        {
            _unsaved.Add(sent);
        }
    }

    /// <summary>Lists a page with the new ones, and the deletion of the pages that are forgotten.</summary>
    public void Save(List<(byte[] Key, byte[]? Value)> changes)
    {
        if (_unsaved.Count > 0)
        {
            _pages.Enqueue(_saved += (ulong)_unsaved.Count);
            byte[] page = RecordFields.Encode(writer => writer.WriteList(_unsaved, Sent.Write));
            changes.Add((RecordKey.Of(StatusArchive.Accepted, _saved), page));
            _unsaved.Clear();
        }

        while (_pages.TryPeek(out ulong oldest) && oldest + (ulong)_all.Count <= _saved)
        {
            changes.Add((RecordKey.Of(StatusArchive.Accepted, _pages.Dequeue()), null));
        }
    }

    private bool Add(Sent sent)
    {
        if (!_byHash.TryAdd(sent.Hash, sent))
        {
            return false;
        }

        if (!_bySender.TryGetValue(sent.From, out Queue<Sent>? theirs))
        {
            _bySender.Add(sent.From, theirs = []);
        }

        theirs.Enqueue(sent);
        _all.Enqueue(sent);
        for (long most = Math.Min(_options.MaxTransactions, _memory.Limit / EntryBytes); _all.Count > most;)
        {
            Sent oldest = _all.Dequeue();
            _byHash.Remove(oldest.Hash);
            _bySender[oldest.From].Dequeue();
            if (_bySender[oldest.From].Count == 0)
            {
                _bySender.Remove(oldest.From);
            }
        }

        _memory.Resize((long)_all.Count * EntryBytes);
        return true;
    }

    /// <summary>What documents show of a transaction. Its data can have 128 KiB, and is not kept.</summary>
    internal sealed record Sent(Hash256 Hash, Address From, Address? To, ulong Nonce, UInt256 Value, byte Type, ulong Gas)
    {
        /// <summary>Whether it came with conditions. Then documents show none of this until it has run.</summary>
        public bool IsPrivate { get; init; }

        public static Sent Of(Transaction one, Address sender) =>
            new(one.Hash, sender, one.To, one.Nonce, one.Value, (byte)one.Type, one.GasLimit);

        public static Sent Read(BinaryReader reader) => new(
            reader.ReadHash(),
            reader.ReadAddress(),
            reader.ReadBoolean() ? reader.ReadAddress() : null,
            reader.ReadUInt64(),
            reader.ReadUInt256(),
            reader.ReadByte(),
            reader.ReadUInt64())
        {
            IsPrivate = reader.ReadBoolean(),
        };

        public static void Write(BinaryWriter writer, Sent sent)
        {
            writer.WriteHash(sent.Hash);
            writer.WriteAddress(sent.From);
            writer.Write(sent.To is not null);
            if (sent.To is { } to)
            {
                writer.WriteAddress(to);
            }

            writer.Write(sent.Nonce);
            writer.WriteUInt256(sent.Value);
            writer.Write(sent.Type);
            writer.Write(sent.Gas);
            writer.Write(sent.IsPrivate);
        }
    }
}
