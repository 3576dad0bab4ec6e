using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.State.Tries;

/// <summary>Computes the references of new nodes (yellow paper appendix D), eight at a time.</summary>
/// <remarks>
/// All nodes are first encoded into one array, each with a gap for the hash of each new child. They are then hashed
/// from the deepest level up, and each hash fills its gap. Places in the array are indexes, since it grows.
/// </remarks>
internal sealed class TrieHasher
{
    private const int LeafLevel = Nibbles.Count + 1;
    private const int MaxBlocks = 4;
    private const int Stride = MaxBlocks * Keccak256.Rate;

    // In bytes: a list's header, a path, an account as a string, and the items of a branch.
    private const int MaxHeader = 3;
    private const int MaxPath = 2 + Hash256.Length;
    private const int MaxValue = 112;
    private const int MaxBranch = (16 * NodeReference.MaxLength) + 1;
    private const int MostKept = 1 << 18;

    [ThreadStatic]
    private static TrieHasher? t_idle;

    private readonly List<Job> _jobs = [];
    private readonly List<(TrieNode Node, int At)> _new = [];
    private readonly List<Leaf> _leaves = [];
    private readonly byte[] _rows = new byte[Keccak256Batch.MaxCount * Stride];
    private byte[] _bytes = new byte[1 << 14];
    private int _used;
    private bool _isAccounts;

    /// <summary>Gives a node and all below it their references, where they have none.</summary>
    public static void Hash(TrieNode? root, bool isAccounts)
    {
        if (root is not { Reference.IsEmpty: true })
        {
            return;
        }

        TrieHasher hasher = Run(root, isAccounts);
        foreach ((TrieNode node, int at) in hasher._new)
        {
            node.Reference = NodeReference.Read(hasher._bytes.AsSpan(at));
            for (int nibble = 0; node is TrieBranch branch && nibble < 16; nibble++)
            {
                if (branch.Nodes[nibble] is { } child)
                {
                    branch.Record.Children[nibble] = child.Reference;
                }
            }
        }

        hasher.Return();
    }

    /// <summary>The RLP of one leaf, or of a hashed branch after its extension. Inline nodes are left out.</summary>
    public static Bytes[] EncodingsOf(TrieNode node, bool isAccounts)
    {
        TrieHasher hasher = Run(node, isAccounts);
        Bytes[] encodings =
            [.. Enumerable.Reverse(hasher._jobs).Select(job => Bytes.CopyOf(hasher._bytes.AsSpan(job.At, job.Length)))];
        hasher.Return();
        return encodings;
    }

    private static TrieHasher Run(TrieNode root, bool isAccounts)
    {
        (TrieHasher hasher, t_idle) = (t_idle ?? new TrieHasher(), null);
        hasher._isAccounts = isAccounts;
        _ = hasher.Write(root, hasher.Rent(NodeReference.MaxLength));
        hasher.HashJobs();
        return hasher;
    }

    private void Return()
    {
        _jobs.Clear();
        _new.Clear();
        _leaves.Clear();
        _used = 0;
        t_idle = _bytes.Length <= MostKept ? this : null;
    }

    /// <returns>The place for so many bytes, with room for a header before it.</returns>
    private int Rent(int length)
    {
        int at = _used + MaxHeader;
        _used = checked(at + length);
        if (_used > _bytes.Length)
        {
            Array.Resize(ref _bytes, (int)Math.Min(2L * _used, Array.MaxLength));
        }

        return at;
    }

    /// <summary>Writes a node's reference at a place, and returns its length. So do the methods below.</summary>
    private int Write(TrieNode node, int at)
    {
        int length = node is TrieBranch branch
            ? Write(branch, node.From, at)
            : Write(CollectionsMarshal.AsSpan(((LeafRange)node).Fill(_leaves)), node.From, at);
        _new.Add((node, at));
        return length;
    }

    private int Write(TrieBranch branch, int depth, int reference)
    {
        bool isExtension = depth < branch.Depth;
        int start = Rent(isExtension ? MaxPath + NodeReference.MaxLength : MaxBranch);
        if (isExtension)
        {
            int child = WritePath(start, in branch.Record.Path, depth, branch.Depth, flag: 0);
            return Close(depth, start, child + Write(branch, branch.Depth, child), reference);
        }

        int at = start;
        for (int nibble = 0; nibble < 16; nibble++)
        {
            ref readonly NodeReference known = ref branch.Record.Children[nibble];
            if (!known.IsEmpty)
            {
                known[..].CopyTo(_bytes.AsSpan(at));
                at += known.Length;
            }
            else
            {
                at += branch.Nodes[nibble] is { } child ? Write(child, at) : WriteNothing(at);
            }
        }

        return Close(depth, start, at + WriteNothing(at), reference);
    }

    private int Write(ReadOnlySpan<Leaf> leaves, int depth, int reference)
    {
        Hash256 first = leaves[0].Key;
        if (leaves.Length == 1)
        {
            int leaf = Rent(MaxPath + MaxValue);
            int value = WritePath(leaf, in first, depth, Nibbles.Count, flag: 0x20);
            return Close(LeafLevel, leaf, value + WriteValue(leaves[0].Value.Span, _bytes.AsSpan(value)), reference);
        }

        int split = Nibbles.Shared(in first, leaves[^1].Key);
        if (depth < split)
        {
            int extension = Rent(MaxPath + NodeReference.MaxLength);
            int child = WritePath(extension, in first, depth, split, flag: 0);
            return Close(depth, extension, child + Write(leaves, split, child), reference);
        }

        int start = Rent(Math.Min(MaxBranch, 17 + (Hash256.Length * leaves.Length)));
        int at = start;
        for (int nibble = 0; nibble < 16; nibble++)
        {
            int count = 0;
            while (count < leaves.Length && Nibbles.At(leaves[count].Key, depth) == nibble)
            {
                count++;
            }

            at += count > 0 ? Write(leaves[..count], depth + 1, at) : WriteNothing(at);
            leaves = leaves[count..];
        }

        return Close(depth, start, at + WriteNothing(at), reference);
    }

    private int WriteNothing(int at)
    {
        _bytes[at] = 0x80;
        return 1;
    }

    /// <summary>Writes the value's RLP as a string.</summary>
    private int WriteValue(ReadOnlySpan<byte> stored, Span<byte> destination)
    {
        if (_isAccounts)
        {
            int length = AccountRecord.FromStored(stored).WriteRlp(destination[2..]);
            (destination[0], destination[1]) = (0xb8, (byte)length);
            return 2 + length;
        }

        if (stored is [< 0x80 and var small])
        {
            destination[0] = small;
            return 1;
        }

        (destination[0], destination[1]) = ((byte)(0x81 + stored.Length), (byte)(0x80 + stored.Length));
        stored.CopyTo(destination[2..]);
        return 2 + stored.Length;
    }

    /// <summary>Writes some nibbles of a key in hex-prefix form, and returns the place behind them.</summary>
    private int WritePath(int at, in Hash256 key, int from, int to, int flag)
    {
        int whole = (to - from) / 2;
        if (whole > 0)
        {
            _bytes[at++] = (byte)(0x81 + whole);
        }

        _bytes[at++] = (byte)((to - from) % 2 == 0 ? flag : flag | 0x10 | Nibbles.At(in key, from++));
        if (from % 2 == 0)
        {
            Hash256.AsSpan(in key).Slice(from / 2, whole).CopyTo(_bytes.AsSpan(at));
            return at + whole;
        }

        for (; from < to; from += 2)
        {
            _bytes[at++] = (byte)((Nibbles.At(in key, from) << 4) | Nibbles.At(in key, from + 1));
        }

        return at;
    }

    /// <summary>Makes a list of some items. A short one is its own reference, and a longer one gets a job.</summary>
    private int Close(int level, int start, int end, int reference)
    {
        int length = end - start;
        if (length >= 56)
        {
            _bytes[--start] = (byte)length;
        }

        if (length >= 256)
        {
            _bytes[--start] = (byte)(length >> 8);
        }

        _bytes[--start] = (byte)(length < 56 ? 0xc0 + length : length < 256 ? 0xf8 : 0xf9);
        length = end - start;
        if (length < Hash256.Length)
        {
            _bytes.AsSpan(start, length).CopyTo(_bytes.AsSpan(reference));
            return length;
        }

        _bytes[reference] = NodeReference.HashHeader;
        int turn = ((LeafLevel - level) * MaxBlocks) + Keccak256Batch.BlocksOf(length);
        _jobs.Add(new Job(turn, start, length, reference + 1));
        return NodeReference.MaxLength;
    }

    private void HashJobs()
    {
        Span<Job> jobs = CollectionsMarshal.AsSpan(_jobs);
        jobs.Sort();
        Span<int> lengths = stackalloc int[Keccak256Batch.MaxCount];
        Span<Hash256> digests = stackalloc Hash256[Keccak256Batch.MaxCount];
        for (int count; !jobs.IsEmpty; jobs = jobs[count..])
        {
            for (count = 0; count < Math.Min(lengths.Length, jobs.Length) && jobs[count].Turn == jobs[0].Turn; count++)
            {
                lengths[count] = jobs[count].Length;
                _bytes.AsSpan(jobs[count].At, lengths[count]).CopyTo(_rows.AsSpan(count * Stride));
            }

            Keccak256Batch.Hash(_rows, Stride, lengths[..count], digests);
            for (int i = 0; i < count; i++)
            {
                digests[i].CopyTo(_bytes.AsSpan(jobs[i].Gap));
            }
        }
    }

    /// <summary>A node to hash. Those of one turn are of one level, and take equally many blocks.</summary>
    private readonly record struct Job(int Turn, int At, int Length, int Gap) : IComparable<Job>
    {
        public int CompareTo(Job other) => Turn - other.Turn;
    }
}
