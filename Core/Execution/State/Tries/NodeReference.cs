using System.Runtime.CompilerServices;

namespace Cloud.Execution.State.Tries;

/// <summary>The RLP item by which a parent names a node: its hash, or the node itself if that is shorter.</summary>
/// <remarks>Zeros follow the item, and the default stands for no node.</remarks>
[InlineArray(MaxLength)]
internal struct NodeReference
{
    public const int MaxLength = 1 + Hash256.Length;
    public const byte HashHeader = 0x80 + Hash256.Length;

    private byte _first;

    public readonly bool IsEmpty => _first == 0;

    public readonly int Length => LengthOf(_first);

    /// <summary>Of a node that is not inline. No root is, since it has a whole key.</summary>
    public readonly Hash256 Hash => new(this[1..]);

    public static NodeReference Of(in Hash256 hash)
    {
        NodeReference reference = new() { _first = HashHeader };
        hash.CopyTo(reference[1..]);
        return reference;
    }

    /// <summary>Reads the item with which some bytes begin.</summary>
    public static NodeReference Read(ReadOnlySpan<byte> encoded)
    {
        NodeReference reference = default;
        encoded[..LengthOf(encoded[0])].CopyTo(reference);
        return reference;
    }

    public readonly bool Is(in NodeReference other) => this[..].SequenceEqual(other[..]);

    private static int LengthOf(byte header) => header == HashHeader ? MaxLength : 1 + header - 0xc0;
}
