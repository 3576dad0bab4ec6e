using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Protocol.Blocks;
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

    /// <summary>The number of the newest whole block; null for none.</summary>
    public ulong? Head =>
        _file.FindLastKey(BlockRecords.Blocks) is { Length: sizeof(ulong) } key
            ? BinaryPrimitives.ReadUInt64BigEndian(key)
            : null;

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
