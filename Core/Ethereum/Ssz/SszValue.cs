using System.Buffers.Binary;
using System.Numerics;
using System.Security.Cryptography;

namespace Cloud.Ethereum.Ssz;

/// <summary>A value in the Simple Serialize format of Ethereum's consensus layer. It is only written.</summary>
internal sealed class SszValue
{
    private const int Chunk = Hash256.Length;
    private const int Offset = sizeof(uint);
    private const int MaxDepth = 32;

    // The roots of trees of zero chunks, by depth.
    private static readonly byte[][] Zeros = MakeZeros();

    private readonly ReadOnlyMemory<byte> _bytes;
    private readonly SszValue[]? _parts;

    // The most bytes or elements of a list; null for a vector or a container.
    private readonly int? _limit;
    private readonly int _length;
    private readonly bool _isVariable;

    private SszValue(ReadOnlyMemory<byte> bytes, SszValue[]? parts, int? limit)
    {
        (_bytes, _parts, _limit, _length, _isVariable) = (bytes, parts, limit, bytes.Length, limit is not null);
        foreach (SszValue part in parts ?? [])
        {
            _length += part._length + (part._isVariable ? Offset : 0);
            _isVariable |= part._isVariable;
        }
    }

    public static SszValue ByteVector(ReadOnlyMemory<byte> bytes) => new(bytes, null, null);

    public static SszValue ByteList(ReadOnlyMemory<byte> bytes, int limit) => new(bytes, null, limit);

    public static SszValue Container(params SszValue[] fields) => new(default, fields, null);

    /// <summary>A list of vectors, containers or lists. Numbers would have to share chunks.</summary>
    public static SszValue List(IEnumerable<SszValue> elements, int limit) => new(default, [.. elements], limit);

    /// <summary>A list of at most one element, which may be a number.</summary>
    public static SszValue Optional(SszValue? element) => List(element is null ? [] : [element], 1);

    public static SszValue Number<T>(T value)
        where T : IBinaryInteger<T>, IUnsignedNumber<T>
    {
        byte[] bytes = new byte[value.GetByteCount()];
        value.WriteLittleEndian(bytes);
        return ByteVector(bytes);
    }

    public byte[] Encode()
    {
        byte[] encoded = new byte[_length];
        Write(encoded);
        return encoded;
    }

    public Hash256 HashTreeRoot()
    {
        using IncrementalHash sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> root = stackalloc byte[Chunk];
        WriteRoot(sha256, root);
        return new Hash256(root);
    }

    private static byte[][] MakeZeros()
    {
        byte[][] zeros = new byte[MaxDepth][];
        zeros[0] = new byte[Chunk];
        for (int depth = 1; depth < MaxDepth; depth++)
        {
            zeros[depth] = SHA256.HashData([.. zeros[depth - 1], .. zeros[depth - 1]]);
        }

        return zeros;
    }

    private static int ChunksOf(int bytes) => (bytes + Chunk - 1) / Chunk;

    private static void HashPair(IncrementalHash sha256, ReadOnlySpan<byte> pair, Span<byte> parent)
    {
        sha256.AppendData(pair[..(2 * Chunk)]);
        sha256.GetHashAndReset(parent);
    }

    private void Write(Span<byte> target)
    {
        if (_parts is null)
        {
            _bytes.Span.CopyTo(target);
            return;
        }

        int head = 0;
        int tail = _parts.Sum(static part => part._isVariable ? Offset : part._length);
        foreach (SszValue part in _parts)
        {
            if (part._isVariable)
            {
                BinaryPrimitives.WriteInt32LittleEndian(target[head..], tail);
                part.Write(target[tail..]);
                (head, tail) = (head + Offset, tail + part._length);
            }
            else
            {
                part.Write(target[head..]);
                head += part._length;
            }
        }
    }

    private void WriteRoot(IncrementalHash sha256, Span<byte> root)
    {
        int count = _parts?.Length ?? ChunksOf(_bytes.Length);
        int width = _limit is not { } limit ? count : _parts is null ? ChunksOf(limit) : limit;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, width);

        // One level of the tree at a time, in place, with room for a sibling of zeros.
        Span<byte> level = new byte[(count + 2) * Chunk];
        _bytes.Span.CopyTo(level);
        for (int i = 0; i < _parts?.Length; i++)
        {
            _parts[i].WriteRoot(sha256, level.Slice(i * Chunk, Chunk));
        }

        int height = BitOperations.Log2(BitOperations.RoundUpToPowerOf2((uint)width));
        for (int depth = 0; depth < height && count > 0; depth++)
        {
            Zeros[depth].CopyTo(level[(count * Chunk)..]);
            count = (count + 1) / 2;
            for (int i = 0; i < count; i++)
            {
                HashPair(sha256, level[(2 * i * Chunk)..], level.Slice(i * Chunk, Chunk));
            }
        }

        if (count == 0)
        {
            Zeros[height].CopyTo(level);
        }

        if (_limit is null)
        {
            level[..Chunk].CopyTo(root);
            return;
        }

        level[Chunk..].Clear();
        BinaryPrimitives.WriteInt32LittleEndian(level[Chunk..], _parts?.Length ?? _bytes.Length);
        HashPair(sha256, level, root);
    }
}
