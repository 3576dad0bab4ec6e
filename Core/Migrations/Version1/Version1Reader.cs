using System.Buffers.Binary;
using Orleans.Serialization;

namespace Cloud.Migrations.Version1;

/// <summary>Reads the encoding of states in files of the format "grains 1". References begin with a byte: 0 for null, 1 for a value. Never reads past the end.</summary>
internal ref struct Version1Reader(ReadOnlySpan<byte> data)
{
    private readonly ReadOnlySpan<byte> _data = data;
    private int _position;

    /// <summary>Reads an object's members by their numbers; a member that is not known is passed over.</summary>
    internal delegate void Member(uint number, ref Version1Reader reader);

    /// <summary>Reads an item of a list.</summary>
    internal delegate T Item<out T>(ref Version1Reader reader);

    internal void ReadObject(Member member)
    {
        RequireValue();

        // Each member: its number plus one, its length, its value. A zero ends them.
        while (ReadVarint() is var number and not 0)
        {
            int length = ReadLength();
            int end = _position + length;
            member((uint)number - 1, ref this);
            _position = end;
        }
    }

    internal List<T> ReadList<T>(Item<T> item)
    {
        RequireValue();
        int end = ReadLength() + _position;
        List<T> items = [];
        while (_position < end)
        {
            Take(1);
            items.Add(item(ref this));
        }

        return items;
    }

    internal ulong[] ReadUInt64Array()
    {
        RequireValue();
        ulong[] items = new ulong[ReadCount()];
        for (int i = 0; i < items.Length; i++)
        {
            Take(1);
            items[i] = ReadUInt64();
        }

        return items;
    }

    internal byte[] ReadBytes()
    {
        RequireValue();
        return Take(ReadCount()).ToArray();
    }

    internal byte ReadByte() => Take(1)[0];

    internal uint ReadUInt32() => BinaryPrimitives.ReadUInt32LittleEndian(Take(4));

    internal ulong ReadUInt64() => BinaryPrimitives.ReadUInt64LittleEndian(Take(8));

    private void RequireValue()
    {
        if (ReadByte() != 1)
        {
            throw new SerializerException($"A value is missing at position {_position - 1}.");
        }
    }

    private int ReadCount()
    {
        ulong count = ReadVarint();
        return count <= (uint)(_data.Length - _position) ? (int)count : throw Short(count);
    }

    private int ReadLength()
    {
        int length = BinaryPrimitives.ReadInt32LittleEndian(Take(4));
        return length >= 0 && length <= _data.Length - _position ? length : throw Short((uint)length);
    }

    private ulong ReadVarint()
    {
        ulong value = 0;
        for (int shift = 0; shift < 64; shift += 7)
        {
            byte next = ReadByte();
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }

        throw new SerializerException("A number is longer than 64 bits.");
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        if (length > _data.Length - _position)
        {
            throw Short((uint)length);
        }

        ReadOnlySpan<byte> span = _data.Slice(_position, length);
        _position += length;
        return span;
    }

    private readonly SerializerException Short(ulong needed) => new($"The encoding ends early: {needed} bytes are needed at position {_position} of {_data.Length}.");
}
