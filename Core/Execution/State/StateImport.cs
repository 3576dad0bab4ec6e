using System.Buffers.Binary;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State.Tries;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.State;

/// <summary>Fills a new state folder from the parts of <see cref="WorldState.Export"/>, and trusts none.</summary>
/// <remarks>The folder gets its head last, and only if the rebuilt trie has the block's state root.</remarks>
public sealed class StateImport : IDisposable
{
    // A commit holds about so much in memory, in bytes.
    private const int CommitLength = 4 << 20;

    private readonly DiskState _disk;
    private readonly HashSet<Hash256> _codes = [Keccak256.OfEmpty];
    private readonly SortedLeaves _accounts = new(default);
    private SortedLeaves? _slots;
    private Hash256 _storageRoot;
    private long _length;

    /// <summary>Creates the folder.</summary>
    /// <param name="directory">A folder that holds no state.</param>
    /// <exception cref="Cloud.Storage.StorageException">It cannot be written.</exception>
    public StateImport(string directory)
    {
        _disk = new DiskState(directory, new() { SyncMode = LmdbSyncMode.None, Branches = new BranchCache(1 << 20) });
        Batch = NewBatch();
    }

    /// <summary>The next commit.</summary>
    internal StateBatch Batch { get; private set; }

    /// <summary>Adds the next part.</summary>
    /// <param name="part">The part.</param>
    /// <exception cref="InvalidDataException">It is malformed, or contradicts the parts before.</exception>
    /// <exception cref="Cloud.Storage.StorageException">It cannot be written.</exception>
    public void Add(ReadOnlySpan<byte> part)
    {
        while (!part.IsEmpty)
        {
            Require(part.Length >= StateExport.HeaderLength, "a record is cut off");
            int length = BinaryPrimitives.ReadInt32LittleEndian(part[(1 + Hash256.Length)..]);
            Require(length > 0 && length <= part.Length - StateExport.HeaderLength, "a record is cut off");
            byte[] value = part.Slice(StateExport.HeaderLength, length).ToArray();
            Add((StateRecordKind)part[0], new Hash256(part.Slice(1, Hash256.Length)), value);
            part = part[(StateExport.HeaderLength + length)..];
        }
    }

    /// <summary>Keeps a record of where the state comes from, for <see cref="WorldState.ReadOrigin"/>.</summary>
    /// <param name="origin">The record.</param>
    public void SetOrigin(byte[] origin) => Batch.Put(StateLayout.Origin, origin);

    /// <summary>Compares the root, and makes the state durable.</summary>
    /// <param name="block">The block whose state it is.</param>
    /// <exception cref="InvalidDataException">The parts have another root.</exception>
    /// <exception cref="Cloud.Storage.StorageException">It cannot be written.</exception>
    public void Finish(BlockHeader block)
    {
        ArgumentNullException.ThrowIfNull(block);
        Batch.PutBlock(block.Number, block.Number, block.StateRoot, []);
        Finish(new StateHead(block.Number, block.StateRoot, block.ComputeHash(), block.Number));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Batch.Dispose();
        _disk.Dispose();
    }

    /// <summary>The same where the caller has added the history, as one segment.</summary>
    internal void Finish(StateHead head)
    {
        FinishAccount();
        Write(_accounts);
        Hash256 root = _accounts.Root;
        Require(root == head.StateRoot, $"its accounts have the root {root}, and the block has {head.StateRoot}");
        _disk.Commit(Batch, new StateExtent(head));
        _disk.Store.Flush();
    }

    internal void Add(StateRecordKind kind, Hash256 key, byte[] value)
    {
        switch (kind)
        {
            case StateRecordKind.Account:
                FinishAccount();
                (Account account, _storageRoot) = AccountOf(value);
                Require(!key.IsZero && _accounts.TryAdd(in key, value), "its accounts are out of order");
                Require(_codes.Contains(account.CodeHash), "the code of an account is missing");
                _slots = new SortedLeaves(key);
                break;
            case StateRecordKind.Slot:
                bool isNumber = value is [not 0, ..] and { Length: <= UInt256.Length };
                Require(_slots is not null && isNumber, "a slot is malformed");
                Require(_slots!.TryAdd(in key, value), "its slots are out of order");
                break;
            case StateRecordKind.Code:
                Require(Keccak256.Hash(value) == key, "a contract's code does not match its hash");
                _codes.Add(key);
                Batch.PutCode(in key, value);
                break;
            default:
                throw new InvalidDataException("a record is of an unknown kind");
        }

        Count(LeafKey.Length + value.Length);
    }

    /// <summary>Counts bytes that were added, and commits when they are many.</summary>
    internal void Count(long length)
    {
        if ((_length += length) >= CommitLength)
        {
            Write(_slots);
            Write(_accounts);
            _disk.Commit(Batch, null);
            Batch.Dispose();
            (Batch, _length) = (NewBatch(), 0);
        }
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new InvalidDataException(otherwise);
        }
    }

    private static AccountRecord AccountOf(byte[] stored)
    {
        try
        {
            // The root does not cover the stored form, so only one form is accepted.
            AccountRecord account = AccountRecord.FromStored(stored);
            Require(account.ToStored().AsSpan().SequenceEqual(stored), "an account is malformed");
            return account;
        }
        catch (StateCorruptException malformed)
        {
            throw new InvalidDataException("an account is malformed", malformed);
        }
    }

    private void FinishAccount()
    {
        Write(_slots);
        if (_slots is not null && _slots.Root != _storageRoot)
        {
            throw new InvalidDataException($"the slots of account {_slots.Owner} do not match its storage root");
        }
    }

    private StateBatch NewBatch() => new(_disk) { HasLowerBranches = true };

    /// <summary>At most once for each trie and commit, because it reads the trie from the disk.</summary>
    private void Write(SortedLeaves? leaves)
    {
        if (leaves is { Unwritten.Count: > 0 })
        {
            using DiskSnapshot snapshot = new(_disk);
            Trie trie = new(snapshot, leaves.Owner);
            TrieNode? root = trie.With(trie.RootOf(leaves.Root), leaves.Unwritten);
            Batch.PutTrie(leaves.Owner, root);
            leaves.Unwritten.ForEach(leaf => Batch.PutLeaf(new LeafKey(leaves.Owner, leaf.Key), leaf.Value.Span));
            leaves.Unwritten.Clear();
            leaves.Root = Trie.HashOf(root);
        }
    }

    /// <summary>A trie whose leaves come in key order. Its root is that of the written ones.</summary>
    private sealed class SortedLeaves(Hash256 owner)
    {
        private Hash256? _last;

        public Hash256 Owner => owner;

        public Hash256 Root { get; set; } = Keccak256.OfEmptyRlpString;

        public List<Leaf> Unwritten { get; } = [];

        public bool TryAdd(in Hash256 key, byte[] value)
        {
            bool follows = !(key <= _last);
            _last = key;
            Unwritten.Add(new Leaf(key, value));
            return follows;
        }
    }
}
