using Cloud.Protocol.Deposits;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Watching;

/// <summary>The messages from L1 in the store of a <see cref="WatchLog"/>. Thread-safe.</summary>
/// <remarks>A reorganisation overwrites messages, and leaves their names. Readers check what a name leads to.</remarks>
internal sealed class StoredInbox(RecordStore store) : IInboxShelf
{
    // Tables, after those of the log.
    private const byte Messages = 12;
    private const byte Indexes = 13;
    private const byte Aliases = 14;

    /// <summary>The records of a message, which has a running hash after it.</summary>
    public static IEnumerable<(byte[] Key, byte[]? Value)> RecordsOf(InboxMessage message, Hash256 inHash)
    {
        yield return (RecordKey.Of(Messages, message.Index), RecordFields.Encode(writer =>
        {
            writer.WriteHash(inHash);
            writer.WriteAddress(message.Sender);
            writer.WriteAddress(message.To);
            writer.WriteUInt256(message.Value);
            writer.Write(message.GasLimit);
            writer.WriteData(message.Data.Span);
            writer.WriteHash(message.Alias ?? default);
            writer.Write(message.Timestamp);
        }));
        yield return (RecordKey.Of(Indexes, inHash), RecordFields.Encode(writer => writer.Write(message.Index)));
        foreach ((byte[] Key, byte[]? Value) alias in AliasOf(message, inHash))
        {
            yield return alias;
        }
    }

    /// <summary>The record of a message's alias, if it has one.</summary>
    /// <remarks>An alias names its L1 block, and so all messages before it. No reorganisation changes it.</remarks>
    public static (byte[] Key, byte[]? Value)[] AliasOf(InboxMessage message, Hash256 inHash) =>
        message.Alias is { } alias
            ? [(RecordKey.Of(Aliases, alias), message.ToTransaction(inHash).Hash.ToArray())]
            : [];

    public bool Has(ulong index, Hash256 inHash) => store.Find(RecordKey.Of(Messages, index)) is { } value
        && value.AsSpan().StartsWith(Hash256.AsSpan(in inHash));

    public (InboxMessage Message, Hash256 InHash) Read(ulong index) => RecordFields.Decode(
        store.Find(RecordKey.Of(Messages, index)) ?? throw store.Damaged($"Deposit {index} is missing."),
        reader =>
        {
            Hash256 inHash = reader.ReadHash();
            InboxMessage message = new(
                index,
                reader.ReadAddress(),
                reader.ReadAddress(),
                reader.ReadUInt256(),
                reader.ReadUInt64(),
                reader.ReadData())
            {
                Alias = reader.ReadHash() is { IsZero: false } alias ? alias : (Hash256?)null,
                Timestamp = reader.ReadUInt64(),
            };
            return (message, inHash);
        });

    public ulong? Find(Hash256 inHash) => store.Find(RecordKey.Of(Indexes, inHash)) is { } index
        ? RecordFields.Decode(index, static reader => reader.ReadUInt64())
        : null;

    public Hash256? Resolve(Hash256 alias) => store.Find(RecordKey.Of(Aliases, alias)) is { } hash
        ? RecordFields.Decode(hash, static reader => reader.ReadHash())
        : (Hash256?)null;

    /// <summary>Adds the messages up to a count, which has a running hash, and loads only the newest.</summary>
    public Inbox Fill(Inbox forgotten, ulong count, Hash256 inHash)
    {
        Stack<InboxMessage> newest = [];
        ulong below = count;
        for (long bytes = 0; below > forgotten.Count && bytes < Inbox.KeptBytes; below--)
        {
            newest.Push(Read(below).Message);
            bytes += Inbox.BytesOf(newest.Peek());
        }

        Inbox inbox = newest.Aggregate(
            below > forgotten.Count ? forgotten.Through(this, below) : forgotten.Shelve(this),
            static (before, message) => before.Add(message));
        return inbox.InHash == inHash ? inbox : throw store.Damaged($"A deposit up to number {count} is wrong.");
    }
}
