using System.Buffers.Binary;
using Cloud.Storage;
using Cloud.Storage.Rocks;

namespace Cloud.Execution.State;

/// <summary>The columns and keys of a state's folder. Numbers are big-endian.</summary>
/// <remarks>
/// A key of the history begins with the first block of its segment. Old files are therefore not merged with new ones,
/// and expire whole.
/// </remarks>
internal static class StateLayout
{
    /// <summary>The column of the head's accounts and slots, by <see cref="LeafKey"/>.</summary>
    public const int Leaves = 0;

    /// <summary>The column of each block's root, the keys that it has changed, and their values before.</summary>
    public const int History = 1;

    /// <summary>The column of the head, the branches and the code.</summary>
    public const int Rest = 2;

    /// <summary>The bytes of a key of <see cref="ValueBefore"/> that precede its <see cref="LeafKey"/>.</summary>
    public const int SegmentLength = sizeof(ulong) + 1;

    private const string Filtered = "block_based_table_factory={filter_policy=bloomfilter:10};";
    private const string BySegment = "sst_partitioner_factory={id=SstPartitionerFixedPrefixFactory;length=8};";

    // Reading a range seeks in each file of level 0, so the leaves have few there.
    public static RocksOptions Options { get; } = new(
        [
            ("default", Filtered + "level0_file_num_compaction_trigger=2;"),
            ("history", BySegment + "block_based_table_factory={block_size=16K};"),
            ("rest", Filtered),
        ],
        StorageRemedy.Rebuild);

    public static ReadOnlySpan<byte> Head => "at head"u8;

    public static ReadOnlySpan<byte> Settled => "at settled"u8;

    public static ReadOnlySpan<byte> Origin => "at origin"u8;

    /// <remarks>A lower branch is stored late, so it must not replace the upper one that has its place now.</remarks>
    public static byte[] Branch(in LeafKey place, int depth, bool isUpper) =>
        [(byte)(isUpper ? 'b' : 'l'), (byte)depth, .. LeafKey.AsSpan(in place)];

    public static byte[] Code(ReadOnlySpan<byte> hash) => [(byte)'c', .. hash];

    public static byte[] RootOf(ulong segment, ulong block) => InHistory(segment, 'r', [], block);

    public static byte[] KeysOf(ulong segment, ulong block) => InHistory(segment, 'k', [], block);

    public static byte[] ValueBefore(ulong segment, in LeafKey key, ulong block) =>
        InHistory(segment, 'v', LeafKey.AsSpan(in key), block);

    /// <summary>Above all keys of earlier segments, and below all of this one.</summary>
    public static byte[] StartOf(ulong segment) => InHistory(segment, '\0', [], 0);

    private static byte[] InHistory(ulong segment, char kind, ReadOnlySpan<byte> leaf, ulong block)
    {
        byte[] key = new byte[SegmentLength + leaf.Length + sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(key, segment);
        key[sizeof(ulong)] = (byte)kind;
        leaf.CopyTo(key.AsSpan(SegmentLength));
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(^sizeof(ulong)), block);
        return key;
    }
}
