using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Primitives;

namespace Cloud.L1.Abi;

/// <summary>Reads one value, or several in their order.</summary>
internal delegate T AbiDecoder<out T>(ref AbiReader reader);

/// <summary>Reads an event from its indexed values and its data.</summary>
internal delegate T AbiEventDecoder<out T>(ref AbiReader indexed, ref AbiReader data);

/// <summary>Reads an ABI encoding value by value. After the first value that is not there or out of range every further one is refused too; see <see cref="Failed"/>.</summary>
public ref struct AbiReader
{
    private const int Word = 32;

    private readonly ReadOnlySpan<byte> _data;
    private int _position;

    /// <summary>Reads from the start of a tuple.</summary>
    /// <param name="data">The tuple's encoding.</param>
    public AbiReader(ReadOnlySpan<byte> data) => _data = data;

    /// <summary>Whether a value was missing or out of range.</summary>
    public bool Failed { get; private set; }

    /// <summary>Reads an unsigned integer.</summary>
    /// <returns>Zero after a failure.</returns>
    public UInt256 UInt256() => Ethereum.Primitives.UInt256.FromBigEndian(Next());

    /// <summary>Reads an unsigned integer of at most 64 bits.</summary>
    /// <returns>Zero after a failure.</returns>
    public ulong UInt64()
    {
        UInt256 value = UInt256();
        Failed |= !value.IsUInt64;
        return Failed ? 0 : (ulong)value;
    }

    /// <summary>Reads a truth value.</summary>
    /// <returns>False after a failure.</returns>
    public bool Boolean()
    {
        ulong value = UInt64();
        Failed |= value > 1;
        return !Failed && value == 1;
    }

    /// <summary>Reads a bytes32.</summary>
    /// <returns>Zero after a failure.</returns>
    public Hash256 Hash()
    {
        ReadOnlySpan<byte> word = Next();
        return word.IsEmpty ? default : new Hash256(word);
    }

    /// <summary>Reads an address.</summary>
    /// <returns>Zero after a failure.</returns>
    public Address Address()
    {
        ReadOnlySpan<byte> word = Next();
        if (word.IsEmpty)
        {
            return default;
        }

        Failed |= word[..12].ContainsAnyExcept((byte)0);
        return Failed ? default : new Address(word[12..]);
    }

    /// <summary>Reads bytes of any length.</summary>
    /// <returns>Empty after a failure.</returns>
    public Bytes Bytes()
    {
        ReadOnlySpan<byte> tail = Tail(out int length);
        Failed |= length > tail.Length;
        return Failed ? default : Ethereum.Primitives.Bytes.CopyOf(tail[..length]);
    }

    /// <summary>Reads a tuple; null where a value is missing or out of range.</summary>
    internal static T? Read<T>(ReadOnlySpan<byte> data, AbiDecoder<T> decode)
        where T : struct
    {
        AbiReader reader = new(data);
        T value = decode(ref reader);
        return reader.Failed ? null : value;
    }

    /// <summary>Reads the arguments of a call; null where it is malformed, or calls another function.</summary>
    internal static T? ReadCall<T>(Bytes call, uint selector, AbiDecoder<T> decode)
        where T : struct =>
        BinaryPrimitives.TryReadUInt32BigEndian(call.Span, out uint called) && called == selector
            ? Read(call.Span[sizeof(uint)..], decode)
            : null;

    /// <summary>Reads an event; null where the log is malformed, or has another topic.</summary>
    internal static T? ReadEvent<T>(ImmutableArray<Hash256> topics, Bytes data, Hash256 topic, AbiEventDecoder<T> decode)
        where T : struct
    {
        if (topics.IsDefaultOrEmpty || topics[0] != topic)
        {
            return null;
        }

        AbiReader indexed = new(MemoryMarshal.AsBytes(topics.AsSpan()[1..]));
        AbiReader rest = new(data.Span);
        T value = decode(ref indexed, ref rest);
        return indexed.Failed || rest.Failed ? null : value;
    }

    /// <summary>Reads an array; empty after a failure.</summary>
    internal ImmutableArray<T> Array<T>(AbiDecoder<T> element)
    {
        ReadOnlySpan<byte> tail = Tail(out int count);
        Failed |= count > tail.Length / Word;
        if (Failed)
        {
            return [];
        }

        AbiReader reader = new(tail);
        ImmutableArray<T>.Builder list = ImmutableArray.CreateBuilder<T>(count);
        for (int i = 0; i < count; i++)
        {
            list.Add(element(ref reader));
        }

        Failed = reader.Failed;
        return Failed ? [] : list.MoveToImmutable();
    }

    /// <summary>Reads a tuple that has a value of dynamic size, and therefore stands at an offset.</summary>
    internal T Dynamic<T>(AbiDecoder<T> tuple)
    {
        ulong offset = UInt64();
        Failed |= offset > (ulong)_data.Length;
        AbiReader reader = new(Failed ? default : _data[(int)offset..]);
        T value = tuple(ref reader);
        Failed |= reader.Failed;
        return value;
    }

    private ReadOnlySpan<byte> Tail(out int length)
    {
        length = 0;
        ulong offset = UInt64();
        Failed |= offset > (ulong)_data.Length;
        if (Failed)
        {
            return default;
        }

        AbiReader reader = new(_data[(int)offset..]);
        ulong value = reader.UInt64();
        Failed |= reader.Failed || value > int.MaxValue;
        if (Failed)
        {
            return default;
        }

        length = (int)value;
        return _data[((int)offset + Word)..];
    }

    private ReadOnlySpan<byte> Next()
    {
        Failed |= _data.Length - _position < Word;
        if (Failed)
        {
            return default;
        }

        _position += Word;
        return _data.Slice(_position - Word, Word);
    }
}
