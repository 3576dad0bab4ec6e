using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State.Tries;

namespace Cloud.Execution.State;

/// <summary>What some changes make of a state. It is a pure function, so the caller may discard it.</summary>
internal sealed class StateUpdate
{
    private readonly DiskSnapshot? _disk;
    private readonly KeyValuePair<Address, AccountChange>[] _accounts;

    /// <param name="disk">Has what is not in memory; null for the empty state.</param>
    /// <param name="root">The accounts before.</param>
    /// <param name="changes">What changes.</param>
    /// <exception cref="StateCorruptException">The disk is of another fork, or damaged.</exception>
    public StateUpdate(DiskSnapshot? disk, TrieNode? root, StateChanges changes)
    {
        (_disk, _accounts) = (disk, [.. changes.Accounts]);
        TrieItem[] items = new TrieItem[_accounts.Length];
        StateKeys.Batch keys = new(items, stackalloc byte[StateKeys.Batch.Room]);
        foreach ((Address address, _) in _accounts)
        {
            keys.Add(in address);
        }

        keys.Finish();
        Root = new Trie(disk, default).With(root, items, EditAccount);
    }

    /// <summary>The accounts afterwards; null for none.</summary>
    public TrieNode? Root { get; }

    /// <inheritdoc cref="LayerUpdate.StorageRoots"/>
    public Dictionary<Address, Hash256> StorageRoots { get; } = [];

    /// <inheritdoc cref="LayerUpdate.Leaves"/>
    public List<LeafChange> Leaves { get; } = [];

    private Leaf EditAccount(in TrieItem item, in Leaf old)
    {
        (Address address, AccountChange change) = _accounts[item.Index];
        Hash256 empty = Keccak256.OfEmptyRlpString;
        Hash256 before = old.Value.IsEmpty ? empty : AccountRecord.FromStored(old.Value.Span).StorageRoot;
        (Hash256 hash, TrieNode? storage) = (before, old.Storage);
        if (before != empty && (change.StorageCleared || change.After is null))
        {
            Leaves.Add(new LeafChange(new LeafKey(item.Key, default), null, []));
            (hash, storage) = (empty, null);
        }

        if (change is { After: not null, Storage: { Count: > 0 } slots })
        {
            storage = EditStorage(item.Key, in hash, storage, slots);
            hash = Trie.HashOf(storage);
        }

        if (hash != empty || before != empty)
        {
            StorageRoots.Add(address, hash);
        }

        byte[] stored = change.After is { } account ? new AccountRecord(account, hash).ToStored() : [];
        return Note(new LeafKey(default, item.Key), in old, stored) with { Storage = storage };
    }

    private TrieNode? EditStorage(Hash256 owner, in Hash256 hash, TrieNode? root, Dictionary<UInt256, UInt256> slots)
    {
        TrieItem[] items = new TrieItem[slots.Count];
        UInt256[] values = [.. slots.Values];
        StateKeys.Batch keys = new(items, stackalloc byte[StateKeys.Batch.Room]);
        foreach (UInt256 slot in slots.Keys)
        {
            keys.Add(in slot);
        }

        keys.Finish();
        Trie trie = new(_disk, owner);
        return trie.With(
            root ?? trie.RootOf(in hash),
            items,
            (in item, in old) => Note(new LeafKey(owner, item.Key), in old, SlotValue.ToStored(in values[item.Index])));
    }

    /// <summary>The old value is at hand here, so a commit need not read it again.</summary>
    private Leaf Note(in LeafKey key, in Leaf old, byte[] value)
    {
        if (!old.Value.Span.SequenceEqual(value))
        {
            Leaves.Add(new LeafChange(key, old.Value.ToArray(), value));
        }

        return new Leaf(key.Key, value);
    }
}
