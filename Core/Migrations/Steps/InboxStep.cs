using Cloud.Protocol.Deposits;
using Cloud.Settlement.Watching;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;

namespace Cloud.Migrations.Steps;

/// <summary>Formats 4 and 5 have the messages from L1 without running hashes, so a start had to load them.</summary>
internal sealed class InboxStep : StoreStep
{
    private const byte Messages = 4;

    private static readonly byte[] OriginKey = RecordKey.Of(1, 1);

    public override string Name => "indexing the deposits";

    protected override bool IsDue(string format, bool hasChecksums) => format == "preconf-cloud watcher 1";

    protected override (string Format, bool HasChecksums) Change(OpenStore store)
    {
        LmdbWriteTransaction transaction = store.Transaction;
        LmdbDatabase records = transaction.OpenDatabase(RecordStore.DatabaseName);
        Inbox forgotten = transaction.TryGet(records, OriginKey, out ReadOnlySpan<byte> origin)
            ? WatchCodec.DecodePoint(origin.ToArray(), static (before, _, _) => before).State.Inbox
            : Inbox.Empty;
        (Hash256 inHash, double most) = (forgotten.InHash, transaction.Count(records));
        for (ulong index = forgotten.Count + 1;
            transaction.TryGet(records, RecordKey.Of(Messages, index), out ReadOnlySpan<byte> stored);
            index++)
        {
            InboxMessage message = RecordFields.Decode(stored.ToArray(), Read);
            inHash = message.HashAfter(inHash);
            transaction.Delete(records, RecordKey.Of(Messages, index));
            foreach ((byte[] key, byte[]? value) in StoredInbox.RecordsOf(message, inHash))
            {
                transaction.Put(records, key, value);
            }

            store.Progress((index - forgotten.Count) / most);
        }

        return ("preconf-cloud watcher 2", store.HasChecksums);
    }

    private static InboxMessage Read(BinaryReader reader) => new(
        reader.ReadUInt64(),
        reader.ReadAddress(),
        reader.ReadAddress(),
        reader.ReadUInt256(),
        reader.ReadUInt64(),
        reader.ReadData())
    {
        // Both are optional, and the length of the rest tells them apart.
        Alias = reader.BaseStream.Length - reader.BaseStream.Position >= Hash256.Length
            ? reader.ReadHash()
            : (Hash256?)null,
        Timestamp = reader.BaseStream.Position < reader.BaseStream.Length ? reader.ReadUInt64() : 0,
    };
}
