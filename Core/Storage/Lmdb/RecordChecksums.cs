using System.Buffers.Binary;

namespace Cloud.Storage.Lmdb;

/// <summary>Layout of a value with checksums: a CRC-32C for each 4 KiB, which also covers key and length.</summary>
/// <remarks>
/// The first checksum precedes the value, so a damaged length is noticed before it is used as an offset. The others
/// follow the value. A reader of a few bytes in a long value checks only their blocks.
/// </remarks>
internal static class RecordChecksums
{
    internal const int BlockLength = 4096;
    private const int SumLength = sizeof(uint);

    internal static int StoredLength(int length) =>
        checked(length + (SumLength * Math.Max(1, (length + BlockLength - 1) / BlockLength)));

    /// <summary>The value in a record, unchecked.</summary>
    internal static ReadOnlySpan<byte> ValueOf(ReadOnlySpan<byte> stored) =>
        stored.Slice(SumLength, LengthOf(stored.Length));

    /// <summary>The room for the value in a record.</summary>
    internal static Span<byte> RoomOf(Span<byte> stored) => stored.Slice(SumLength, LengthOf(stored.Length));

    internal static uint SeedOf(ReadOnlySpan<byte> key, int storedLength) => Crc32C.Of(key, (uint)storedLength);

    /// <summary>Writes the checksums of a record whose value is filled in.</summary>
    internal static void Seal(Span<byte> stored, uint seed)
    {
        ReadOnlySpan<byte> value = ValueOf(stored);
        for (int block = 0; block == 0 || block * BlockLength < value.Length; block++)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(stored[PlaceOf(block, value.Length)..], SumOf(value, block, seed));
        }
    }

    /// <summary>Whether the key, the length and the value's bytes in a range are as they were written.</summary>
    internal static bool IsIntact(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored, int from, int to)
    {
        if (stored.Length < SumLength)
        {
            return false;
        }

        uint seed = SeedOf(key, stored.Length);
        ReadOnlySpan<byte> value = ValueOf(stored);
        int last = Math.Max(0, Math.Min(to, value.Length) - 1) / BlockLength;
        for (int block = Math.Min(from / BlockLength, last); block <= last; block++)
        {
            uint sum = BinaryPrimitives.ReadUInt32LittleEndian(stored[PlaceOf(block, value.Length)..]);
            if (sum != SumOf(value, block, seed))
            {
                return false;
            }
        }

        return true;
    }

    private static int LengthOf(int storedLength) =>
        storedLength - (SumLength * (((storedLength - 1) / (BlockLength + SumLength)) + 1));

    private static int PlaceOf(int block, int length) => block == 0 ? 0 : length + (block * SumLength);

    private static uint SumOf(ReadOnlySpan<byte> value, int block, uint seed)
    {
        ReadOnlySpan<byte> rest = value[(block * BlockLength)..];
        return Crc32C.Of(rest[..Math.Min(rest.Length, BlockLength)], seed + (uint)block);
    }
}
