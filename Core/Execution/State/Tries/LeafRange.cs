namespace Cloud.Execution.State.Tries;

/// <summary>All leaves below a place, where they are so few that hashing them again is cheap.</summary>
internal sealed class LeafRange : TrieNode
{
    /// <summary>More leaves get a <see cref="TrieBranch"/>.</summary>
    public const int Most = 32;

    private const int HeaderLength = Hash256.Length + 1;

    // Key, length and value of each. One array without references costs the collector little.
    private readonly byte[] _leaves;
    private TrieNode?[]? _storage;

    /// <param name="from">How many nibbles lead to it.</param>
    /// <param name="leaves">At least one, in key order.</param>
    public LeafRange(int from, ReadOnlySpan<Leaf> leaves)
        : base(from)
    {
        int length = 0;
        foreach (ref readonly Leaf leaf in leaves)
        {
            length += HeaderLength + leaf.Value.Length;
        }

        Span<byte> rest = _leaves = new byte[length];
        for (int i = 0; i < leaves.Length; i++)
        {
            (Hash256 key, ReadOnlyMemory<byte> value, TrieNode? storage) = leaves[i];
            key.CopyTo(rest);
            rest[Hash256.Length] = checked((byte)value.Length);
            value.Span.CopyTo(rest[HeaderLength..]);
            rest = rest[(HeaderLength + value.Length)..];
            if (storage is { IsStored: false })
            {
                (_storage ??= new TrieNode?[leaves.Length])[i] = storage;
            }
        }
    }

    /// <summary>Whether one of its accounts has storage that the disk lacks.</summary>
    public bool HoldsStorage => _storage is not null;

    /// <summary>Replaces the content of a list with the leaves.</summary>
    public List<Leaf> Fill(List<Leaf> leaves)
    {
        leaves.Clear();
        TrieNode?[]? storage = _storage;
        for (int at = 0; at < _leaves.Length; at += HeaderLength + leaves[^1].Value.Length)
        {
            leaves.Add(new Leaf(
                new Hash256(_leaves.AsSpan(at, Hash256.Length)),
                _leaves.AsMemory(at + HeaderLength, _leaves[at + Hash256.Length]),
                storage?[leaves.Count]));
        }

        return leaves;
    }

    public override TrieNode CopyAt(int depth) => new LeafRange(depth, [.. Fill([])]);

    public override void Release() => (IsStored, _storage) = (true, null);
}
