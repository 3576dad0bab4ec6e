using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Tries;

namespace Cloud.Bridge.Withdrawals;

/// <summary>The message passer's storage, rebuilt from the messages alone. It serves where no node has a state that an output fits.</summary>
public sealed class PassedMessages
{
    private readonly TrieEntry[] _entries;
    private readonly byte[] _values;

    /// <summary>Builds the storage after messages.</summary>
    /// <param name="hashes">All messages from the first one on, in order.</param>
    public PassedMessages(IReadOnlyList<Hash256> hashes)
    {
        ArgumentNullException.ThrowIfNull(hashes);

        // Slot 0 is a mapping from each hash to true; slot 1 counts the messages. Values are RLP.
        Span<byte> count = stackalloc byte[1 + sizeof(ulong)];
        int length = WriteCount(count, (ulong)hashes.Count);
        _values = [1, .. count[..length]];
        List<TrieEntry> entries = new(hashes.Count + 1);
        foreach (Hash256 hash in hashes)
        {
            entries.Add(new TrieEntry(KeyOf(hash), Hash256.Length, 0, 1));
        }

        if (hashes.Count > 0)
        {
            Span<byte> slot = stackalloc byte[Hash256.Length];
            slot.Clear();
            slot[^1] = 1;
            entries.Add(new TrieEntry(Keccak256.Hash(slot), Hash256.Length, 1, length));
        }

        entries.Sort(static (left, right) => left.Key.CompareTo(right.Key));
        _entries = [.. entries];
        Root = SortedTrie.Root(_entries, _values);
    }

    /// <summary>The storage's root.</summary>
    public Hash256 Root { get; }

    /// <summary>Proves a message.</summary>
    /// <param name="hash">Its hash.</param>
    /// <returns>RLP of the nodes from the root down; null where it is not among the messages.</returns>
    public ImmutableArray<Bytes>? Prove(in Hash256 hash)
    {
        Hash256 key = KeyOf(hash);
        int place = Array.FindIndex(_entries, entry => entry.Key == key);
        return place < 0 ? null : SortedTrie.Prove(_entries, _values, place);
    }

    /// <summary>The slot in which the message passer records a message.</summary>
    /// <param name="hash">The message's hash.</param>
    /// <returns>The slot.</returns>
    public static Hash256 SlotOf(in Hash256 hash)
    {
        Hash256 mapping = default;
        return Keccak256.HashPair(Hash256.AsSpan(in hash), Hash256.AsSpan(in mapping));
    }

    /// <summary>That slot's key in the storage trie.</summary>
    internal static Hash256 KeyOf(in Hash256 hash)
    {
        Hash256 slot = SlotOf(in hash);
        return Keccak256.Hash(Hash256.AsSpan(in slot));
    }

    private static int WriteCount(Span<byte> destination, ulong count)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, count);
        bytes = bytes.TrimStart((byte)0);
        if (bytes.Length == 1 && bytes[0] < 0x80)
        {
            destination[0] = bytes[0];
            return 1;
        }

        destination[0] = (byte)(0x80 + bytes.Length);
        bytes.CopyTo(destination[1..]);
        return 1 + bytes.Length;
    }
}
