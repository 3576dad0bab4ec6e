using System.Runtime.InteropServices;
using Cloud.Execution.State.Tries;
using Cloud.Storage.Rocks;

namespace Cloud.Execution.State;

/// <summary>The records of one commit to a state's folder.</summary>
internal sealed class StateBatch(DiskState disk) : IDisposable
{
    private readonly RocksBatch _batch = new(disk.Store);

    /// <summary>The nodes that the disk can give after the commit, each with its place.</summary>
    public List<(LeafKey Place, TrieNode Node)> Nodes { get; } = [];

    /// <summary>Whether it stores all new branches, as an import does, which makes each of them only once.</summary>
    public bool HasLowerBranches { get; init; }

    /// <summary>An empty value deletes.</summary>
    public void PutLeaf(in LeafKey key, ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty)
        {
            _batch.Delete(StateLayout.Leaves, LeafKey.AsSpan(in key));
        }
        else
        {
            _batch.Put(StateLayout.Leaves, LeafKey.AsSpan(in key), value);
        }
    }

    /// <summary>Code is never deleted: other accounts and old blocks may have it too.</summary>
    public void PutCode(in Hash256 hash, ReadOnlySpan<byte> code) =>
        Put(StateLayout.Code(Hash256.AsSpan(in hash)), code);

    public void Put(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => _batch.Put(StateLayout.Rest, name, value);

    public void PutBranch(in Hash256 owner, TrieBranch branch) => Put(
        StateLayout.Branch(PlaceOf(in owner, branch), branch.From, branch.IsUpper),
        MemoryMarshal.AsBytes([branch.Record]));

    /// <summary>Adds the new upper branches of a trie and of its accounts' storage. The caller adds leaves.</summary>
    public void PutTrie(in Hash256 owner, TrieNode? node)
    {
        if (node is TrieBranch { IsStored: false } branch)
        {
            Nodes.Add((PlaceOf(in owner, branch), branch));
            if (branch.IsUpper || HasLowerBranches)
            {
                PutBranch(in owner, branch);
            }

            foreach (TrieNode? child in branch.Nodes)
            {
                PutTrie(in owner, child);
            }
        }
        else if (node is LeafRange { IsStored: false } range)
        {
            Nodes.Add((default, range));
            foreach (Leaf account in range.HoldsStorage ? range.Fill([]) : [])
            {
                PutTrie(account.Key, account.Storage);
            }
        }
    }

    /// <summary>Adds a block to the history.</summary>
    /// <param name="segment">The first block of its segment.</param>
    /// <param name="block">Its number.</param>
    /// <param name="root">Its state root.</param>
    /// <param name="before">What it has changed, with the values before; empty for none.</param>
    public void PutBlock(ulong segment, ulong block, in Hash256 root, Dictionary<LeafKey, byte[]> before)
    {
        // The store takes keys in their order faster.
        LeafKey[] keys = [.. before.Keys];
        keys.AsSpan().Sort();
        _batch.Put(StateLayout.History, StateLayout.RootOf(segment, block), Hash256.AsSpan(in root));
        _batch.Put(StateLayout.History, StateLayout.KeysOf(segment, block), MemoryMarshal.AsBytes(keys.AsSpan()));
        foreach (LeafKey key in keys)
        {
            _batch.Put(StateLayout.History, StateLayout.ValueBefore(segment, in key, block), before[key]);
        }
    }

    /// <summary>Removes what <see cref="PutBlock"/> has added.</summary>
    public void DeleteBlock(ulong segment, ulong block, LeafKey[] keys)
    {
        _batch.Delete(StateLayout.History, StateLayout.RootOf(segment, block));
        _batch.Delete(StateLayout.History, StateLayout.KeysOf(segment, block));
        foreach (LeafKey key in keys)
        {
            _batch.Delete(StateLayout.History, StateLayout.ValueBefore(segment, in key, block));
        }
    }

    /// <summary>For <see cref="DiskState"/> alone.</summary>
    public void Commit(StateExtent? extent)
    {
        if (extent is not null)
        {
            Put(StateLayout.Head, extent.ToStored());
        }

        _batch.Commit();
    }

    public void Dispose() => _batch.Dispose();

    private static LeafKey PlaceOf(in Hash256 owner, TrieBranch branch) =>
        new(owner, Nibbles.Prefix(in branch.Record.Path, branch.From));
}
