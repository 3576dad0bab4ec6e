using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Storage.Lmdb;
using static Cloud.Execution.Blocks.BlockRecords;

namespace Cloud.Execution.Blocks;

/// <summary>The intact records of a <see cref="BlockStore"/> that may be damaged, and that nobody writes to.</summary>
/// <remarks>
/// A read touches only the pages of its record, so neither the store's size nor damage elsewhere matters. A damaged
/// page can lead to a block that was taken back.
/// </remarks>
/// <param name="directory">The store's folder. A missing one has no blocks.</param>
internal sealed class SalvagedBlocks(string directory) : IBlockReader, IDisposable
{
    private readonly LmdbSalvage _file = new(directory);

    /// <summary>The numbers of the oldest and the newest block of which the body or the receipts are intact.</summary>
    public (ulong First, ulong Last)? Range =>
        _file.FindOuterKeys(BlockRecords.Blocks).Concat(_file.FindOuterKeys(Receipts))
            .Where(static key => key.Length == sizeof(ulong))
            .Select(static key => BinaryPrimitives.ReadUInt64BigEndian(key))
            .Order().ToArray() is [var first, .., var last]
            ? (first, last)
            : null;

    /// <summary>Whether the store has a block, by the index of hashes or else by the block's own record.</summary>
    public bool Has(ulong number, in Hash256 hash) =>
        _file.Find(Numbers, Hash256.AsSpan(in hash).ToArray()) is not null
        || TryGetHeader(number)?.ComputeHash() == hash;

    public BlockHeader? TryGetHeader(ulong number) =>
        (_file.Find(Headers, KeyOf(number)) ?? _file.Find(Ancestors, KeyOf(number))) is { } stored
        && BlockHeader.TryDecode(stored, out BlockHeader? header) is null
            ? header
            : TryGetBlock(number)?.Header;

    public Block? TryGetBlock(ulong number) =>
        _file.Find(BlockRecords.Blocks, KeyOf(number)) is { } stored
        && Block.TryDecode(stored, Rules, out Block? block) is null
            ? block
            : null;

    public ImmutableArray<Receipt> TryGetReceipts(ulong number) =>
        _file.Find(Receipts, KeyOf(number)) is { } stored && TryDecode(stored, out ImmutableArray<Receipt> read) is null
            ? read
            : default;

    public void Dispose() => _file.Dispose();
}
