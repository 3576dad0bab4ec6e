namespace Cloud.Execution.State.Tries;

/// <summary>A hashed key as the way through a trie: 64 half bytes.</summary>
internal static class Nibbles
{
    public const int Count = 2 * Hash256.Length;

    public static int At(in Hash256 key, int index) => (Hash256.AsSpan(in key)[index >> 1] >> ((~index & 1) * 4)) & 15;

    /// <summary>How many nibbles two keys begin with alike, from 0 to 64.</summary>
    public static int Shared(in Hash256 one, in Hash256 other)
    {
        int whole = 2 * Hash256.AsSpan(in one).CommonPrefixLength(Hash256.AsSpan(in other));
        return whole < Count && At(in one, whole) == At(in other, whole) ? whole + 1 : whole;
    }

    /// <summary>The least key that has a key's first nibbles, and then a given one.</summary>
    public static Hash256 Below(in Hash256 key, int depth, int nibble)
    {
        Span<byte> path = stackalloc byte[Hash256.Length];
        key.CopyTo(path);
        path[(depth / 2)..].Clear();
        path[depth / 2] = (byte)(depth % 2 == 0 ? nibble << 4 : (At(in key, depth - 1) << 4) | nibble);
        return new Hash256(path);
    }

    /// <summary>The first nibbles of a key, followed by zeros.</summary>
    public static Hash256 Prefix(in Hash256 key, int length) =>
        length == 0 ? default : Below(in key, length - 1, At(in key, length - 1));
}
