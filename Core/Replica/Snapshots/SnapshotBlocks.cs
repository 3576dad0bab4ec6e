using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Blocks;
using Cloud.Storage.Records;

namespace Cloud.Replica.Snapshots;

/// <summary>Part 0 of a snapshot: the checkpoint's last block, and the headers that BLOCKHASH can reach.</summary>
/// <param name="Ancestors">The headers before the block, oldest first.</param>
/// <param name="Block">The block.</param>
/// <param name="Receipts">Its receipts.</param>
internal sealed record SnapshotBlocks(
    ImmutableArray<BlockHeader> Ancestors, Block Block, ImmutableArray<Receipt> Receipts)
{
    // With the block itself, 256.
    private const ulong MaxAncestors = 255;


    /// <summary>The hashes of the ancestors and of the block, oldest first.</summary>
    internal ImmutableArray<Hash256> Hashes => [.. Ancestors.Select(static header => header.ComputeHash()), Block.Hash];

    /// <summary>Reads them from a store; null where it lacks any of them.</summary>
    internal static SnapshotBlocks? Read(IBlockReader store, ulong number)
    {
        List<BlockHeader?> ancestors = [];
        for (ulong at = number - Math.Min(number, MaxAncestors); at < number; at++)
        {
            ancestors.Add(store.TryGetHeader(at));
        }

        return store.TryGetBlock(number) is { } block && !ancestors.Contains(null)
            && store.TryGetReceipts(number) is { IsDefault: false } receipts
            ? new SnapshotBlocks([.. ancestors.OfType<BlockHeader>()], block, receipts)
            : null;
    }

    /// <summary>Decodes a part, and checks all of it against the hash of its block.</summary>
    /// <exception cref="InvalidDataException">It is malformed, or does not belong to that block.</exception>
    internal static SnapshotBlocks Decode(byte[] part, Hash256 blockHash)
    {
        SnapshotBlocks read;
        try
        {
            read = RecordFields.Decode(part, static reader => new SnapshotBlocks(
                ReadAll(reader, static rlp => BlockHeader.TryDecode(rlp, out BlockHeader? one) is null ? one : null),
                ReadOne(reader, static bytes =>
                    Block.TryDecode(bytes, BlockRecords.Rules, out Block? one) is null ? one : null),
                ReadAll(reader, static bytes => Receipt.TryDecode(bytes, out Receipt? one) is null ? one : null)));
        }
        catch (Exception malformed) when (malformed is EndOfStreamException or FormatException)
        {
            throw new InvalidDataException("its blocks are malformed", malformed);
        }

        return read.BelongTo(blockHash)
            ? read
            : throw new InvalidDataException("its blocks are not those that L1 has proven");
    }

    /// <summary>Whether the hash of a block commits to all of them.</summary>
    internal bool BelongTo(Hash256 blockHash) => Block.Hash == blockHash
        && Block.TransactionsRootOf(Block.Transactions) == Block.Header.TransactionsRoot
        && Block.ReceiptsRootOf(Receipts) == Block.Header.ReceiptsRoot
        && (ulong)Ancestors.Length == Math.Min(Block.Header.Number, MaxAncestors)
        && Ancestors.Append(Block.Header).Skip(1).Select(static child => child.ParentHash)
            .SequenceEqual(Hashes.SkipLast(1));

    internal byte[] Encode() => RecordFields.Encode(writer =>
    {
        writer.WriteList(Ancestors, static (fields, header) => fields.WriteData(header.Encode()));
        writer.WriteData(Block.Encode());
        writer.WriteList(Receipts, static (fields, receipt) => fields.WriteData(receipt.Encode()));
    });

    // No count or length is trusted with an allocation.
    private static ImmutableArray<T> ReadAll<T>(BinaryReader reader, Func<byte[], T?> decode)
        where T : class => [.. Enumerable.Range(0, ReadLength(reader)).Select(_ => ReadOne(reader, decode))];

    private static T ReadOne<T>(BinaryReader reader, Func<byte[], T?> decode)
        where T : class => decode(reader.ReadBytes(ReadLength(reader))) ?? throw new FormatException();

    private static int ReadLength(BinaryReader reader) =>
        reader.Read7BitEncodedInt() is >= 0 and var length && length <= reader.BaseStream.Length
            ? length
            : throw new FormatException();
}
