using System.Buffers;
using System.Buffers.Binary;
using Cloud.Execution.State.Tries;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.State;

/// <summary>
/// The state on disk: the flattened block's accounts and slots by hashed key, its branches by place, code by hash, and for each of the last blocks what it changed, by
/// key and block. Leaves are not stored: the flat records say what they are.
/// </summary>
internal sealed partial class DiskState(LmdbEnvironment environment) : INodeSource, IDisposable
{
    private const int BlockKeyLength = sizeof(ulong);
    private const int BlockRecordLength = (2 * Hash256.Length) + sizeof(int);
    private const int NodeKeyCapacity = (2 * Hash256.Length) + 1;

    private static readonly byte[] HeadKey = "head"u8.ToArray();
    private static readonly byte[] OriginKey = "origin"u8.ToArray();
    private static readonly byte[] VerifiedKey = "verified"u8.ToArray();

    private readonly LmdbDatabase _head = environment.OpenDatabase("head");
    private readonly LmdbDatabase _accounts = environment.OpenDatabase("accounts");
    private readonly LmdbDatabase _slots = environment.OpenDatabase("slots");
    private readonly LmdbDatabase _accountNodes = environment.OpenDatabase("accountNodes");
    private readonly LmdbDatabase _storageNodes = environment.OpenDatabase("storageNodes");
    private readonly LmdbDatabase _code = environment.OpenDatabase("code");
    private readonly LmdbDatabase _accountHistory = environment.OpenDatabase("accountHistory");
    private readonly LmdbDatabase _slotHistory = environment.OpenDatabase("slotHistory");
    private readonly LmdbDatabase _blocks = environment.OpenDatabase("blocks");

    public LmdbEnvironment Environment => environment;

    /// <summary>Whether the root was computed from all records since they have checksums.</summary>
    internal bool IsVerified
    {
        get
        {
            using LmdbReadTransaction transaction = environment.BeginRead();
            return transaction.TryGet(_head, VerifiedKey, out _);
        }
    }

    internal void PutVerified(LmdbWriteTransaction transaction) => transaction.Put(_head, VerifiedKey, []);

    public StateHead? ReadHead()
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        return ReadHead(transaction);
    }

    public bool TryGetAccount(ulong blockNumber, in Hash256 key, out AccountRecord record)
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        return TryGetAccount(transaction, blockNumber, in key, out record);
    }

    internal bool TryGetAccount(LmdbReadTransaction transaction, ulong blockNumber, in Hash256 key, out AccountRecord record)
    {
        bool found = TryReadHistory(transaction, _accountHistory, blockNumber, Hash256.AsSpan(in key), out ReadOnlySpan<byte> stored)
            ? stored.Length > 0
            : transaction.TryGet(_accounts, Hash256.AsSpan(in key), out stored);
        record = found ? AccountRecord.FromStored(stored) : default;
        return found;
    }

    public UInt256 GetStorage(ulong blockNumber, in Hash256 account, in Hash256 slot)
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        return GetStorage(transaction, blockNumber, in account, in slot);
    }

    internal UInt256 GetStorage(LmdbReadTransaction transaction, ulong blockNumber, in Hash256 account, in Hash256 slot)
    {
        Span<byte> key = stackalloc byte[StateKeys.SlotLength];
        StateKeys.WriteSlot(key, in account, in slot);
        return TryReadHistory(transaction, _slotHistory, blockNumber, key, out ReadOnlySpan<byte> stored) || transaction.TryGet(_slots, key, out stored)
            ? SlotValue.Read(stored)
            : UInt256.Zero;
    }

    public ReadOnlyMemory<byte> GetCode(in Hash256 codeHash)
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        return transaction.TryGet(_code, Hash256.AsSpan(in codeHash), out ReadOnlySpan<byte> code)
            ? code.ToArray()
            : throw new StateCorruptException($"The code {codeHash} is missing.");
    }

    public TrieBranch? LoadBranch(Hash256? owner, in NibblePath path)
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        return LoadBranch(transaction, owner, in path);
    }

    internal TrieBranch? LoadBranch(LmdbReadTransaction transaction, Hash256? owner, in NibblePath path)
    {
        Span<byte> key = stackalloc byte[NodeKeyCapacity];
        int length = WriteNodeKey(key, owner, in path);
        return transaction.TryGet(owner is null ? _accountNodes : _storageNodes, key[..length], out ReadOnlySpan<byte> stored)
            ? BranchRecord.Read(stored)
            : null;
    }

    public TrieLeaf? LoadLeaf(Hash256? owner, in NibblePath path)
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        return LoadLeaf(transaction, owner, in path);
    }

    internal TrieLeaf? LoadLeaf(LmdbReadTransaction transaction, Hash256? owner, in NibblePath path)
    {
        Hash256 bits = path.Bits;
        if (owner is not { } account)
        {
            using LmdbCursor accounts = transaction.OpenCursor(_accounts);
            return accounts.MoveToAtLeast(Hash256.AsSpan(in bits)) && path.IsPrefixOf(accounts.Key)
                ? new AccountLeaf(new Hash256(accounts.Key), AccountRecord.FromStored(accounts.Value))
                : null;
        }

        Span<byte> key = stackalloc byte[StateKeys.SlotLength];
        StateKeys.WriteSlot(key, in account, in bits);
        using LmdbCursor slots = transaction.OpenCursor(_slots);
        return slots.MoveToAtLeast(key) && slots.Key[..Hash256.Length].SequenceEqual(Hash256.AsSpan(in account)) && path.IsPrefixOf(slots.Key[Hash256.Length..])
            ? new SlotLeaf(new Hash256(slots.Key[Hash256.Length..]), SlotValue.Read(slots.Value))
            : null;
    }

    /// <summary>Writes the changes of layers in one transaction: all of it or nothing.</summary>
    /// <param name="layers">Layers in order, from the one above the disk.</param>
    /// <param name="head">What the disk is at afterwards.</param>
    /// <param name="root">The last layer's trie.</param>
    /// <param name="historyBlocks">How many blocks of history to keep.</param>
    /// <returns>The branches that were written.</returns>
    public List<TrieBranch> Write(IReadOnlyList<(StateLayer Layer, LayerContent Content)> layers, StateHead head, TrieSlot root, int historyBlocks) =>
        environment.Write(transaction =>
        {
            // Before the first block there is nothing to look back to.
            bool keepHistory = ReadHead(transaction) is not null;
            WriteFlat(transaction, layers, in head, keepHistory);
            foreach ((_, LayerContent content) in layers)
            {
                DeleteStale(transaction, content.Update.Stale);
            }

            List<TrieBranch> written = [];
            WriteNodes(transaction, null, default, root.Node, written);
            WriteHead(transaction, head, historyBlocks);
            return written;
        });

    /// <summary>Computes the root from the flat records, and compares branches and code: slow, for checks.</summary>
    /// <exception cref="StateCorruptException">A storage root, a branch or code does not fit.</exception>
    public Hash256 ComputeRoot()
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        using LmdbCursor slots = transaction.OpenCursor(_slots);
        using LmdbCursor accounts = transaction.OpenCursor(_accounts);
        bool more = slots.MoveToFirst();
        Hash256 key = default;
        HashSet<Hash256> codes = [Keccak256.OfEmpty];

        // A branch that is not the stored one is reported last: a wrong leaf, which causes that, says more.
        bool hasBranches = true;
        SortedTrieBuilder trie = new((path, branch) => hasBranches &= Holds(transaction, null, in path, branch));
        SortedTrieBuilder storage = new((path, branch) => hasBranches &= Holds(transaction, key, in path, branch));
        while (accounts.MoveNext())
        {
            key = new(accounts.Key);
            AccountRecord record = AccountRecord.FromStored(accounts.Value);
            while (more && slots.Key[..Hash256.Length].SequenceEqual(accounts.Key))
            {
                _ = storage.TryAdd(new SlotLeaf(new Hash256(slots.Key[Hash256.Length..]), SlotValue.Read(slots.Value)));
                more = slots.MoveNext();
            }

            Hash256 root = storage.Finish();
            if (root != record.StorageRoot)
            {
                throw new StateCorruptException($"The storage of {key} has root {root}, and its account says {record.StorageRoot}.");
            }

            Hash256 code = record.Account.CodeHash;
            if (codes.Add(code) && transaction.TryGet(_code, Hash256.AsSpan(in code), out ReadOnlySpan<byte> stored)
                && Keccak256.Hash(stored) != code)
            {
                throw new StateCorruptException($"The code {code} does not match its hash.");
            }

            _ = trie.TryAdd(new AccountLeaf(in key, in record));
        }

        if (more)
        {
            throw new StateCorruptException($"Slots of {Convert.ToHexString(slots.Key[..Hash256.Length])} belong to no account.");
        }

        Hash256 computed = trie.Finish();
        return hasBranches || computed != ReadHead(transaction)?.StateRoot
            ? computed
            : throw new StateCorruptException("A stored branch of the trie does not match its leaves.");
    }

    /// <summary>The accounts of a block in the history, or one account's slots, in key order, as stored.</summary>
    internal IEnumerable<(Hash256 Key, byte[] Value)> Scan(ulong blockNumber, Hash256? owner)
    {
        byte[] prefix = owner?.ToArray() ?? [];
        byte[] from = [.. prefix, 0];
        while (ReadNext(blockNumber, prefix, from) is var (key, value))
        {
            // Behind the key, and behind all of its history.
            from = [.. key, .. BitConverter.GetBytes(ulong.MaxValue)];
            if (value.Length > 0)
            {
                yield return (new Hash256(key.AsSpan(prefix.Length)), value);
            }
        }
    }

    internal void PutRecord(
        LmdbWriteTransaction transaction, StateRecordKind kind, in Hash256 owner, in Hash256 key, byte[] value)
    {
        Span<byte> slotKey = stackalloc byte[StateKeys.SlotLength];
        StateKeys.WriteSlot(slotKey, in owner, in key);
        transaction.Put(
            kind == StateRecordKind.Slot ? _slots : kind == StateRecordKind.Code ? _code : _accounts,
            kind == StateRecordKind.Slot ? slotKey : slotKey[Hash256.Length..],
            value);
    }

    internal void PutBranch(LmdbWriteTransaction transaction, Hash256? owner, in NibblePath path, TrieBranch branch)
    {
        Span<byte> key = stackalloc byte[NodeKeyCapacity];
        int length = WriteNodeKey(key, owner, in path);
        LmdbDatabase database = owner is null ? _accountNodes : _storageNodes;
        BranchRecord.Write(branch, transaction.Reserve(database, key[..length], BranchRecord.LengthOf(branch)));
    }

    internal byte[]? ReadOrigin()
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        return transaction.TryGet(_head, OriginKey, out ReadOnlySpan<byte> stored) ? stored.ToArray() : null;
    }

    internal void PutOrigin(LmdbWriteTransaction transaction, byte[] origin) =>
        transaction.Put(_head, OriginKey, origin);

    /// <summary>Makes the imported records the state of a block that has no history.</summary>
    internal void PutFirstHead(LmdbWriteTransaction transaction, StateHead head)
    {
        Span<byte> key = stackalloc byte[BlockKeyLength];
        StateKeys.WriteBlock(key, head.BlockNumber);
        transaction.Put(_blocks, key, [.. head.StateRoot.ToArray(), .. head.BlockHash.ToArray(), 0, 0, 0, 0]);
        head.Write(transaction.Reserve(_head, HeadKey, StateHead.Length));
        PutVerified(transaction);
    }

    /// <summary>Adds the accounts that a block changed, and its slots of the owners that have a set.</summary>
    /// <returns>The number of slots that are new.</returns>
    internal int CollectChanges(
        LmdbReadTransaction transaction,
        ulong blockNumber,
        HashSet<Hash256> accounts,
        Dictionary<Hash256, HashSet<Hash256>> slots)
    {
        Span<byte> key = stackalloc byte[BlockKeyLength];
        StateKeys.WriteBlock(key, blockNumber);
        if (!transaction.TryGet(_blocks, key, out ReadOnlySpan<byte> stored))
        {
            return 0;
        }

        int count = BinaryPrimitives.ReadInt32LittleEndian(stored[(2 * Hash256.Length)..]);
        ReadOnlySpan<byte> keys = stored[BlockRecordLength..];
        for (int i = 0; i < count; i++)
        {
            accounts.Add(new Hash256(keys.Slice(i * Hash256.Length, Hash256.Length)));
        }

        int added = 0;
        for (keys = keys[(count * Hash256.Length)..]; !keys.IsEmpty; keys = keys[StateKeys.SlotLength..])
        {
            if (slots.TryGetValue(new Hash256(keys[..Hash256.Length]), out HashSet<Hash256>? changed))
            {
                added += changed.Add(new Hash256(keys.Slice(Hash256.Length, Hash256.Length))) ? 1 : 0;
            }
        }

        return added;
    }

    public bool TryReadBlock(ulong blockNumber, out Hash256 stateRoot, out Hash256 blockHash)
    {
        using LmdbReadTransaction transaction = environment.BeginRead();
        return TryReadBlock(transaction, blockNumber, out stateRoot, out blockHash);
    }

    internal bool TryReadBlock(LmdbReadTransaction transaction, ulong blockNumber, out Hash256 stateRoot, out Hash256 blockHash)
    {
        Span<byte> key = stackalloc byte[BlockKeyLength];
        StateKeys.WriteBlock(key, blockNumber);
        bool found = transaction.TryGet(_blocks, key, out ReadOnlySpan<byte> stored) && stored.Length >= 2 * Hash256.Length;
        stateRoot = found ? new Hash256(stored[..Hash256.Length]) : default;
        blockHash = found ? new Hash256(stored.Slice(Hash256.Length, Hash256.Length)) : default;
        return found;
    }

    public void Dispose() => environment.Dispose();

    private static int WriteNodeKey(Span<byte> destination, Hash256? owner, in NibblePath path)
    {
        if (owner is not { } account)
        {
            return path.WriteKey(destination);
        }

        account.CopyTo(destination);
        return Hash256.Length + path.WriteKey(destination[Hash256.Length..]);
    }

    internal StateHead? ReadHead(LmdbTransaction transaction) =>
        transaction.TryGet(_head, HeadKey, out ReadOnlySpan<byte> stored) ? StateHead.Read(stored) : null;

    private bool Holds(LmdbReadTransaction transaction, Hash256? owner, in NibblePath path, TrieBranch branch) =>
        LoadBranch(transaction, owner, in path) is { } stored
        && (stored.Children, stored.Leaves, stored.Inlines) == (branch.Children, branch.Leaves, branch.Inlines)
        && stored.Prefix.AsSpan().SequenceEqual(branch.Prefix)
        && stored.References.AsSpan().SequenceEqual(branch.References);

    /// <summary>The next key that the disk or its history has, with its value at a block: empty for none.</summary>
    private (byte[] Key, byte[] Value)? ReadNext(ulong blockNumber, byte[] prefix, byte[] from)
    {
        (LmdbDatabase flat, LmdbDatabase history) =
            prefix.Length == 0 ? (_accounts, _accountHistory) : (_slots, _slotHistory);
        using LmdbReadTransaction transaction = environment.BeginRead();
        using LmdbCursor present = transaction.OpenCursor(flat);
        using LmdbCursor past = transaction.OpenCursor(history);
        ReadOnlySpan<byte> key = present.MoveToAtLeast(from) ? present.Key : default;
        ReadOnlySpan<byte> value = key.IsEmpty ? default : present.Value;
        if (past.MoveToAtLeast(from) && (key.IsEmpty || past.Key[..key.Length].SequenceCompareTo(key) < 0))
        {
            key = past.Key[..^BlockKeyLength];
            value = default;
        }

        return key.IsEmpty || !key.StartsWith(prefix) ? null
            : TryReadHistory(transaction, history, blockNumber, key, out ReadOnlySpan<byte> before)
                ? (key.ToArray(), before.ToArray())
                : (key.ToArray(), value.ToArray());
    }

    /// <summary>Looks for the first block after a view's that changed a key: what the key was before that block is what the view sees.</summary>
    private bool TryReadHistory(LmdbReadTransaction transaction, LmdbDatabase history, ulong blockNumber, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> stored)
    {
        stored = default;
        StateHead head = ReadHead(transaction) ?? default;
        if (blockNumber == head.BlockNumber)
        {
            return false;
        }

        if (blockNumber > head.BlockNumber || blockNumber < head.OldestBlock)
        {
            throw new StateUnavailableException(blockNumber, head.OldestBlock);
        }

        Span<byte> seek = stackalloc byte[StateKeys.SlotLength + BlockKeyLength];
        seek = seek[..(key.Length + BlockKeyLength)];
        key.CopyTo(seek);
        StateKeys.WriteBlock(seek[key.Length..], blockNumber + 1);
        using LmdbCursor cursor = transaction.OpenCursor(history);
        if (!cursor.MoveToAtLeast(seek) || !cursor.Key[..key.Length].SequenceEqual(key))
        {
            return false;
        }

        stored = cursor.Value;
        return true;
    }

    private void WriteFlat(LmdbWriteTransaction transaction, IReadOnlyList<(StateLayer Layer, LayerContent Content)> layers, in StateHead head, bool keepHistory)
    {
        // A block's record: state root, block hash where it is known, number of changed accounts, their keys, and the keys of the changed slots. The keys are what to
        // delete when the block leaves the history.
        ArrayBufferWriter<byte> accountKeys = new();
        ArrayBufferWriter<byte> slotKeys = new();
        Span<byte> blockKey = stackalloc byte[BlockKeyLength];
        for (int i = 0; i < layers.Count; i++)
        {
            (StateLayer layer, LayerContent content) = layers[i];
            WriteAccounts(transaction, layer.BlockNumber, content, keepHistory, accountKeys, slotKeys);
            if (i + 1 < layers.Count && layers[i + 1].Layer.BlockNumber == layer.BlockNumber)
            {
                // Parts of one block share its record.
                continue;
            }

            Hash256 hash = layer.BlockNumber == head.BlockNumber ? head.BlockHash : default;
            StateKeys.WriteBlock(blockKey, layer.BlockNumber);
            Span<byte> record = transaction.Reserve(_blocks, blockKey, BlockRecordLength + accountKeys.WrittenCount + slotKeys.WrittenCount);
            layer.StateRoot.CopyTo(record);
            hash.CopyTo(record[Hash256.Length..]);
            BinaryPrimitives.WriteInt32LittleEndian(record[(2 * Hash256.Length)..], accountKeys.WrittenCount / Hash256.Length);
            accountKeys.WrittenSpan.CopyTo(record[BlockRecordLength..]);
            slotKeys.WrittenSpan.CopyTo(record[(BlockRecordLength + accountKeys.WrittenCount)..]);
            accountKeys.ResetWrittenCount();
            slotKeys.ResetWrittenCount();
        }
    }

    private void WriteAccounts(
        LmdbWriteTransaction transaction, ulong blockNumber, LayerContent content, bool keepHistory, ArrayBufferWriter<byte> accountKeys, ArrayBufferWriter<byte> slotKeys)
    {
        Span<byte> historyKey = stackalloc byte[Hash256.Length + BlockKeyLength];
        StateKeys.WriteBlock(historyKey[Hash256.Length..], blockNumber);
        Span<byte> stored = stackalloc byte[AccountRecord.MaxStoredLength];
        using KeyedChanges keyed = new(content.Changes);
        foreach (ref readonly TrieItem item in keyed.Items.Span)
        {
            (Address address, AccountChange change) = keyed.Accounts[item.Index];
            ReadOnlySpan<byte> key = Hash256.AsSpan(in item.Key);
            bool existed = transaction.TryGet(_accounts, key, out ReadOnlySpan<byte> old);
            key.CopyTo(historyKey);
            old.CopyTo(stored);
            if (keepHistory && transaction.TryAdd(_accountHistory, historyKey, stored[..old.Length]))
            {
                accountKeys.Write(key);
            }

            if (existed && (change.StorageCleared || change.After is null))
            {
                ClearSlots(transaction, blockNumber, in item.Key, keepHistory, slotKeys);
            }

            if (change.After is not { } account)
            {
                if (existed)
                {
                    transaction.Delete(_accounts, key);
                }

                continue;
            }

            int length = new AccountRecord(account, content.Update.StorageRoots.GetValueOrDefault(address, Keccak256.OfEmptyRlpString)).WriteStored(stored);
            transaction.Put(_accounts, key, stored[..length]);
            if (change.Storage is { } slots)
            {
                WriteSlots(transaction, blockNumber, in item.Key, slots, keepHistory, slotKeys);
            }
        }

        foreach (KeyValuePair<Hash256, ReadOnlyMemory<byte>> code in content.Changes.Code)
        {
            Hash256 hash = code.Key;
            if (!code.Value.IsEmpty)
            {
                transaction.TryAdd(_code, Hash256.AsSpan(in hash), code.Value.Span);
            }
        }
    }

    private void WriteSlots(
        LmdbWriteTransaction transaction,
        ulong blockNumber,
        in Hash256 account,
        Dictionary<UInt256, UInt256> slots,
        bool keepHistory,
        ArrayBufferWriter<byte> slotKeys)
    {
        Span<byte> key = stackalloc byte[StateKeys.SlotLength + BlockKeyLength];
        StateKeys.WriteBlock(key[StateKeys.SlotLength..], blockNumber);
        Span<byte> value = stackalloc byte[UInt256.Length];
        foreach (KeyValuePair<UInt256, UInt256> slot in slots)
        {
            UInt256 plain = slot.Key;
            UInt256 after = slot.Value;
            StateKeys.WriteSlot(key, in account, StateKeys.OfSlot(in plain));
            ReadOnlySpan<byte> flatKey = key[..StateKeys.SlotLength];
            bool existed = transaction.TryGet(_slots, flatKey, out ReadOnlySpan<byte> old);
            old.CopyTo(value);
            if (keepHistory && transaction.TryAdd(_slotHistory, key, value[..old.Length]))
            {
                slotKeys.Write(flatKey);
            }

            if (!after.IsZero)
            {
                transaction.Put(_slots, flatKey, value[..SlotValue.Write(in after, value)]);
            }
            else if (existed)
            {
                transaction.Delete(_slots, flatKey);
            }
        }
    }

    private void ClearSlots(LmdbWriteTransaction transaction, ulong blockNumber, in Hash256 account, bool keepHistory, ArrayBufferWriter<byte> slotKeys)
    {
        Span<byte> historyKey = stackalloc byte[StateKeys.SlotLength + BlockKeyLength];
        StateKeys.WriteBlock(historyKey[StateKeys.SlotLength..], blockNumber);
        List<byte[]> keys = [];
        using (LmdbCursor cursor = transaction.OpenCursor(_slots))
        {
            for (bool more = cursor.MoveToAtLeast(Hash256.AsSpan(in account));
                more && cursor.Key[..Hash256.Length].SequenceEqual(Hash256.AsSpan(in account));
                more = cursor.MoveNext())
            {
                keys.Add(cursor.Key.ToArray());
            }
        }

        foreach (byte[] key in keys)
        {
            transaction.TryGet(_slots, key, out ReadOnlySpan<byte> old);
            key.CopyTo(historyKey);
            if (keepHistory && transaction.TryAdd(_slotHistory, historyKey, old.ToArray()))
            {
                slotKeys.Write(key);
            }

            transaction.Delete(_slots, key);
        }
    }

    private void DeleteStale(LmdbWriteTransaction transaction, StaleNodes stale)
    {
        Span<byte> key = stackalloc byte[NodeKeyCapacity];
        foreach ((Hash256? owner, NibblePath path) in stale.Branches)
        {
            int length = WriteNodeKey(key, owner, in path);
            transaction.Delete(owner is null ? _accountNodes : _storageNodes, key[..length]);
        }

        List<byte[]> keys = [];
        foreach (Hash256 owner in stale.Storages)
        {
            Hash256 account = owner;
            using LmdbCursor cursor = transaction.OpenCursor(_storageNodes);
            for (bool more = cursor.MoveToAtLeast(Hash256.AsSpan(in account));
                more && cursor.Key[..Hash256.Length].SequenceEqual(Hash256.AsSpan(in account));
                more = cursor.MoveNext())
            {
                keys.Add(cursor.Key.ToArray());
            }
        }

        foreach (byte[] node in keys)
        {
            transaction.Delete(_storageNodes, node);
        }
    }

    /// <summary>Writes the branches that the disk does not have. A branch that it has, has no other below.</summary>
    private void WriteNodes(LmdbWriteTransaction transaction, Hash256? owner, in NibblePath path, TrieNode? node, List<TrieBranch> written)
    {
        if (node is TrieLeaf leaf)
        {
            if (leaf is AccountLeaf { Contract.Storage: { } storage })
            {
                WriteNodes(transaction, leaf.Key, default, storage, written);
            }

            return;
        }

        if (node is not TrieBranch { Persisted: false } branch)
        {
            return;
        }

        PutBranch(transaction, owner, in path, branch);
        written.Add(branch);
        NibblePath at = path.Append(branch.Prefix);
        for (int nibble = 0; nibble < 16; nibble++)
        {
            if (branch.Has(nibble) && branch.Nodes[branch.IndexOf(nibble)] is { } child)
            {
                WriteNodes(transaction, owner, at.Append(nibble), child, written);
            }
        }
    }

    private void WriteHead(LmdbWriteTransaction transaction, StateHead head, int historyBlocks)
    {
        StateHead? before = ReadHead(transaction);
        ulong first = before?.OldestBlock ?? head.BlockNumber;
        ulong oldest = Math.Max(first, head.BlockNumber > (ulong)historyBlocks ? head.BlockNumber - (ulong)historyBlocks : 0);

        // After the history was shortened, its backlog goes in parts: one transaction for all would stall the node.
        const ulong BacklogBlocks = 256;
        oldest = Math.Min(oldest, first + (head.BlockNumber - (before?.BlockNumber ?? 0)) + BacklogBlocks);

        // Layers in memory read the head before, until they are told of this commit.
        oldest = Math.Min(oldest, before?.BlockNumber ?? oldest);
        for (ulong number = first + 1; before is not null && number <= oldest; number++)
        {
            DeleteHistory(transaction, number);
        }

        Span<byte> stored = stackalloc byte[StateHead.Length];
        (head with { OldestBlock = oldest }).Write(stored);
        transaction.Put(_head, HeadKey, stored);
    }

    private void DeleteHistory(LmdbWriteTransaction transaction, ulong number)
    {
        Span<byte> blockKey = stackalloc byte[BlockKeyLength];
        StateKeys.WriteBlock(blockKey, number);
        if (!transaction.TryGet(_blocks, blockKey, out ReadOnlySpan<byte> view))
        {
            return;
        }

        byte[] record = view.ToArray();
        if (record.Length < BlockRecordLength)
        {
            return;
        }

        int accounts = BinaryPrimitives.ReadInt32LittleEndian(record.AsSpan(2 * Hash256.Length));
        int slotsAt = BlockRecordLength + (accounts * Hash256.Length);
        Span<byte> historyKey = stackalloc byte[StateKeys.SlotLength + BlockKeyLength];
        for (int at = BlockRecordLength; at < record.Length;)
        {
            int length = at < slotsAt ? Hash256.Length : StateKeys.SlotLength;
            record.AsSpan(at, length).CopyTo(historyKey);
            blockKey.CopyTo(historyKey[length..]);
            transaction.Delete(at < slotsAt ? _accountHistory : _slotHistory, historyKey[..(length + BlockKeyLength)]);
            at += length;
        }

        // The root and hash of the oldest block that can be read stay.
        BinaryPrimitives.WriteInt32LittleEndian(record.AsSpan(2 * Hash256.Length), 0);
        transaction.Put(_blocks, blockKey, record.AsSpan(0, BlockRecordLength));
        StateKeys.WriteBlock(blockKey, number - 1);
        transaction.Delete(_blocks, blockKey);
    }
}
