using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Ethereum.Tries;

namespace Cloud.Settlement.Tests.Support;

/// <summary>The state of an L2 with a few accounts.</summary>
internal sealed class StateTree
{
    private readonly TrieEntry[] _entries;
    private readonly byte[] _values;

    public StateTree(params (Address Address, UInt256 Balance, Hash256 StorageRoot)[] accounts)
    {
        List<byte> values = [];
        List<TrieEntry> entries = [];
        foreach ((Address address, UInt256 balance, Hash256 storageRoot) in accounts)
        {
            using RlpWriter writer = RlpWriter.Rent();
            int list = writer.BeginList();
            writer.Write(3UL);
            writer.Write(balance);
            writer.Write(storageRoot);
            writer.Write(Keccak256.OfEmpty);
            writer.EndList(list);
            entries.Add(new TrieEntry(Keccak256.Hash(address.ToArray()), Hash256.Length, values.Count, writer.WrittenSpan.Length));
            values.AddRange(writer.WrittenSpan.ToArray());
        }

        _values = [.. values];
        _entries = [.. entries.OrderBy(entry => entry.Key)];
        Root = SortedTrie.Root(_entries, _values);
    }

    public Hash256 Root { get; }

    public ImmutableArray<Bytes> Prove(Address address)
    {
        Hash256 key = Keccak256.Hash(address.ToArray());
        return SortedTrie.Prove(_entries, _values, Array.FindIndex(_entries, entry => entry.Key == key));
    }
}
