using System.Buffers.Binary;

namespace Cloud.Storage.Records;

/// <summary>Keys of a <see cref="RecordStore"/>: one byte for the table, then a number or a hash.</summary>
public static class RecordKey
{
    /// <summary>The key of a numbered record. Such keys sort by their number.</summary>
    /// <param name="table">The table.</param>
    /// <param name="number">The number.</param>
    /// <returns>The key.</returns>
    public static byte[] Of(byte table, ulong number)
    {
        byte[] key = new byte[1 + sizeof(ulong)];
        key[0] = table;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), number);
        return key;
    }

    /// <summary>The key of a record that is found by a hash.</summary>
    /// <param name="table">The table.</param>
    /// <param name="hash">The hash.</param>
    /// <returns>The key.</returns>
    public static byte[] Of(byte table, Hash256 hash) => [table, .. hash.ToArray()];

    internal static ulong? NumberOf(byte table, ReadOnlySpan<byte> key) =>
        key.Length == 1 + sizeof(ulong) && key[0] == table ? BinaryPrimitives.ReadUInt64BigEndian(key[1..]) : null;
}
