using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Storage.Records;

/// <summary>Writes and reads the fields of a record. No stated length makes a reader allocate ahead.</summary>
public static class RecordFields
{
    /// <summary>Encodes a record.</summary>
    /// <param name="write">Writes its fields.</param>
    /// <returns>The record's value.</returns>
    public static byte[] Encode(Action<BinaryWriter> write)
    {
        ArgumentNullException.ThrowIfNull(write);
        using MemoryStream stream = new();
        using BinaryWriter writer = new(stream);
        write(writer);
        return stream.ToArray();
    }

    /// <summary>Decodes a record.</summary>
    /// <typeparam name="T">What it holds.</typeparam>
    /// <param name="value">The record's value.</param>
    /// <param name="read">Reads its fields.</param>
    /// <returns>What it holds.</returns>
    public static T Decode<T>(byte[] value, Func<BinaryReader, T> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        using BinaryReader reader = new(new MemoryStream(value));
        return read(reader);
    }

    /// <summary>Writes a hash.</summary>
    public static void WriteHash(this BinaryWriter writer, Hash256 hash)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.Write(Hash256.AsSpan(in hash));
    }

    /// <summary>Reads a hash.</summary>
    public static Hash256 ReadHash(this BinaryReader reader) => new(Take(reader, Hash256.Length));

    /// <summary>Writes an address.</summary>
    public static void WriteAddress(this BinaryWriter writer, Address address)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.Write(Address.AsSpan(in address));
    }

    /// <summary>Reads an address.</summary>
    public static Address ReadAddress(this BinaryReader reader) => new(Take(reader, Address.Length));

    /// <summary>Writes a number of 256 bits.</summary>
    public static void WriteUInt256(this BinaryWriter writer, UInt256 value)
    {
        ArgumentNullException.ThrowIfNull(writer);
        Span<byte> bytes = stackalloc byte[UInt256.Length];
        value.WriteBigEndian(bytes);
        writer.Write(bytes);
    }

    /// <summary>Reads a number of 256 bits.</summary>
    public static UInt256 ReadUInt256(this BinaryReader reader) => UInt256.FromBigEndian(Take(reader, UInt256.Length));

    /// <summary>Writes bytes with their length.</summary>
    public static void WriteData(this BinaryWriter writer, ReadOnlySpan<byte> data)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.Write7BitEncodedInt(data.Length);
        writer.Write(data);
    }

    /// <summary>Reads what <see cref="WriteData"/> wrote.</summary>
    public static byte[] ReadData(this BinaryReader reader)
    {
        ArgumentNullException.ThrowIfNull(reader);
        int length = reader.Read7BitEncodedInt();
        return length <= reader.BaseStream.Length ? reader.ReadBytes(length) : throw new EndOfStreamException();
    }

    /// <summary>Writes items with their count.</summary>
    public static void WriteList<T>(
        this BinaryWriter writer, IReadOnlyCollection<T> items, Action<BinaryWriter, T> write)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(items);
        ArgumentNullException.ThrowIfNull(write);
        writer.Write7BitEncodedInt(items.Count);
        foreach (T item in items)
        {
            write(writer, item);
        }
    }

    /// <summary>Reads what <see cref="WriteList"/> wrote.</summary>
    public static ImmutableArray<T> ReadList<T>(this BinaryReader reader, Func<BinaryReader, T> read)
    {
        ArgumentNullException.ThrowIfNull(reader);
        ArgumentNullException.ThrowIfNull(read);
        ImmutableArray<T>.Builder items = ImmutableArray.CreateBuilder<T>();
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            items.Add(read(reader));
        }

        return items.DrainToImmutable();
    }

    private static byte[] Take(BinaryReader reader, int length)
    {
        ArgumentNullException.ThrowIfNull(reader);
        return reader.ReadBytes(length);
    }
}
