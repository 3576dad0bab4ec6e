using Cloud.Execution.State.Tries;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Execution.State;

/// <summary>A trie of the history: the trie on disk with everything undone that changed since. Works on one snapshot of the disk, beside whoever writes.</summary>
/// <param name="disk">One snapshot of the disk.</param>
internal sealed class PastTrie(DiskSnapshot disk)
{
    /// <summary>Most accounts and slots to undo: so many take about a second.</summary>
    private const int MaxChanges = 250_000;

    /// <summary>The branches on disk that a restored trie does not have.</summary>
    public StaleNodes Stale { get; } = new();

    /// <summary>Restores the trie of a flattened block.</summary>
    /// <param name="blockNumber">The block.</param>
    /// <param name="stateRoot">Its root.</param>
    /// <param name="owners">The hashed addresses whose storage is restored too.</param>
    /// <returns>Null where the block has left the history, has another root, or is too many changes away.</returns>
    public TrieSlot? Restore(ulong blockNumber, in Hash256 stateRoot, IEnumerable<Hash256> owners)
    {
        if (disk.Head is not { } head || blockNumber < head.OldestBlock || blockNumber > head.BlockNumber || disk.RootOf(blockNumber) != stateRoot)
        {
            return null;
        }

        if (head.BlockNumber - blockNumber > MaxChanges)
        {
            // In an archive: each block is read, even where all change the same few accounts.
            return null;
        }

        HashSet<Hash256> accounts = [];
        Dictionary<Hash256, HashSet<Hash256>> changed =
            owners.ToDictionary(static owner => owner, static _ => new HashSet<Hash256>());
        int slots = 0;
        for (ulong number = blockNumber + 1; number <= head.BlockNumber; number++)
        {
            slots += disk.CollectChanges(number, accounts, changed);
            if (accounts.Count + slots > MaxChanges)
            {
                return null;
            }
        }

        return Undo(blockNumber, accounts, changed);
    }

    /// <summary>Restores a trie with all storage, on the way from the head down to a block of the history.</summary>
    /// <param name="target">The block.</param>
    /// <param name="changes">It stops at the block with which so many accounts and slots are undone.</param>
    /// <returns>The block that was reached, and its trie.</returns>
    public (ulong Number, TrieSlot Root) StepBack(ulong target, int changes)
    {
        Dictionary<Hash256, HashSet<Hash256>> changed = [];
        ulong number = disk.Head!.Value.BlockNumber;
        for (; number > target && changes > 0; number--)
        {
            HashSet<Hash256> accounts = [];
            _ = disk.CollectChanges(number, accounts, []);
            foreach (Hash256 account in accounts)
            {
                _ = changed.TryAdd(account, []);
            }

            changes -= 1 + accounts.Count + disk.CollectChanges(number, accounts, changed);
        }

        return (number, TrieUpdate.LoadRoot(disk, null, Undo(number, [.. changed.Keys], changed)));
    }

    private TrieSlot Undo(ulong blockNumber, HashSet<Hash256> accounts, Dictionary<Hash256, HashSet<Hash256>> changed)
    {
        TrieSlot root = new(TrieSlotKind.Unknown, null, disk.Head!.Value.StateRoot, isInline: false);
        if (accounts.Count > 0)
        {
            Dictionary<Hash256, TrieNode?> storage =
                changed.ToDictionary(static one => one.Key, one => StorageAt(blockNumber, one.Key, one.Value));
            TrieItem[] items = ItemsOf(accounts);
            AccountRecord?[] records = new AccountRecord?[items.Length];
            for (int i = 0; i < items.Length; i++)
            {
                records[items[i].Index] = disk.AccountAt(blockNumber, in items[i].Key);
            }

            root = new TrieUpdate(disk, new PastAccounts(records, storage), null, Stale, alone: true)
                .Apply(in root, items);
        }

        return root;
    }

    private static TrieItem[] ItemsOf(HashSet<Hash256> keys)
    {
        TrieItem[] items = new TrieItem[keys.Count];
        int count = 0;
        foreach (Hash256 key in keys)
        {
            items[count] = new TrieItem(in key, count);
            count++;
        }

        TrieUpdate.Sort(items);
        return items;
    }

    /// <summary>The root node of an account's storage as it was; null where it had none, or has the same one on disk.</summary>
    private TrieNode? StorageAt(ulong blockNumber, in Hash256 owner, HashSet<Hash256> changed)
    {
        if (changed.Count == 0)
        {
            return null;
        }

        TrieItem[] items = ItemsOf(changed);
        UInt256[] values = new UInt256[items.Length];
        for (int i = 0; i < items.Length; i++)
        {
            values[items[i].Index] = disk.SlotAt(blockNumber, in owner, in items[i].Key);
        }

        Hash256 present = disk.AccountNow(in owner)?.StorageRoot ?? Keccak256.OfEmptyRlpString;
        TrieSlot root = new(TrieSlotKind.Unknown, null, in present, isInline: false);
        return new TrieUpdate(disk, new StorageEditor(values), owner, Stale, alone: true).Apply(in root, items).Node;
    }

    /// <summary>Puts accounts back to what they were.</summary>
    private sealed class PastAccounts(AccountRecord?[] records, Dictionary<Hash256, TrieNode?> storage) : ILeafEditor
    {
        public TrieLeaf? Edit(int index, in Hash256 key, TrieLeaf? old) => records[index] is not { } record ? null
            : old is AccountLeaf leaf && leaf.ToRecord() == record ? old
            : new AccountLeaf(in key, record.Account, ContractLeaf.Of(record.Account.CodeHash, record.StorageRoot, storage.GetValueOrDefault(key)));
    }
}
