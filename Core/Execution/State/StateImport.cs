using System.Buffers.Binary;
using Cloud.Execution.State.Tries;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Storage.Lmdb;

namespace Cloud.Execution.State;

/// <summary>Fills a new state folder from the parts of <see cref="WorldState.Export"/>, and trusts none.</summary>
/// <remarks>The folder gets its head last, and only if the rebuilt trie has the block's state root.</remarks>
public sealed class StateImport : IDisposable
{
    private readonly DiskState _disk;
    private readonly SortedTrieBuilder _accounts;
    private readonly SortedTrieBuilder _storage;
    private readonly HashSet<Hash256> _codes = [Keccak256.OfEmpty];
    private readonly List<Action<LmdbWriteTransaction>> _writes = [];
    private AccountLeaf? _account;

    /// <summary>Creates the folder.</summary>
    /// <param name="directory">A folder that holds no state.</param>
    /// <exception cref="Cloud.Storage.StorageException">It cannot be written.</exception>
    public StateImport(string directory)
    {
        _disk = WorldState.OpenDisk(directory, new WorldStateOptions { SyncMode = LmdbSyncMode.None });
        _accounts = new((path, branch) => AddBranch(null, path, branch));
        _storage = new((path, branch) => AddBranch(_account!.Key, path, branch));
    }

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

        Commit();
    }

    /// <summary>Keeps a record of where the state comes from, for <see cref="WorldState.ReadOrigin"/>.</summary>
    /// <param name="origin">The record.</param>
    public void SetOrigin(byte[] origin) => _writes.Add(transaction => _disk.PutOrigin(transaction, origin));

    /// <summary>Compares the root, and makes the state durable.</summary>
    /// <param name="block">The block whose state it is.</param>
    /// <exception cref="InvalidDataException">The parts have another root.</exception>
    /// <exception cref="Cloud.Storage.StorageException">It cannot be written.</exception>
    public void Finish(BlockHeader block)
    {
        ArgumentNullException.ThrowIfNull(block);
        FinishAccount();
        Hash256 root = _accounts.Finish();
        Require(root == block.StateRoot, $"its accounts have the root {root}, and the block has {block.StateRoot}");
        StateHead head = new(block.Number, root, block.ComputeHash(), block.Number);
        _writes.Add(transaction => _disk.PutFirstHead(transaction, head));
        Commit();
        _disk.Environment.Sync();
    }

    /// <inheritdoc/>
    public void Dispose() => _disk.Dispose();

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
            Span<byte> again = stackalloc byte[AccountRecord.MaxStoredLength];
            Require(again[..account.WriteStored(again)].SequenceEqual(stored), "an account is malformed");
            return account;
        }
        catch (StateCorruptException malformed)
        {
            throw new InvalidDataException("an account is malformed", malformed);
        }
    }

    private void Add(StateRecordKind kind, Hash256 key, byte[] value)
    {
        switch (kind)
        {
            case StateRecordKind.Account:
                FinishAccount();
                _account = new AccountLeaf(in key, AccountOf(value));
                Require(_accounts.TryAdd(_account), "its accounts are out of order");
                Require(_codes.Contains(_account.CodeHash), "the code of an account is missing");
                break;
            case StateRecordKind.Slot:
                Require(_account is not null && value.Length <= UInt256.Length && value[0] != 0, "a slot is malformed");
                Require(_storage.TryAdd(new SlotLeaf(in key, SlotValue.Read(value))), "its slots are out of order");
                break;
            case StateRecordKind.Code:
                Require(Keccak256.Hash(value) == key, "a contract's code does not match its hash");
                _codes.Add(key);
                break;
            default:
                throw new InvalidDataException("a record is of an unknown kind");
        }

        Hash256 owner = _account?.Key ?? default;
        _writes.Add(transaction => _disk.PutRecord(transaction, kind, in owner, in key, value));
    }

    private void FinishAccount()
    {
        if (_account is not null && _storage.Finish() != _account.StorageRoot)
        {
            throw new InvalidDataException($"the slots of account {_account.Key} do not match its storage root");
        }
    }

    private void AddBranch(Hash256? owner, NibblePath path, TrieBranch branch) =>
        _writes.Add(transaction => _disk.PutBranch(transaction, owner, in path, branch));

    private void Commit()
    {
        // LMDB repeats a transaction that has filled its map, so the trie is built outside of it.
        _disk.Environment.Write(transaction => _writes.ForEach(write => write(transaction)));
        _writes.Clear();
    }
}
