using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using static Cloud.Execution.Blocks.BlockRecords;

namespace Cloud.Execution.Blocks;

/// <summary>
/// One chain of blocks with their receipts on disk, to be found by number, by hash, by transaction and by log. A block is written with all of its index entries in one
/// transaction, and taken back the same way. Safe for use by several threads.
/// </summary>
public sealed class BlockStore : IBlockReader, IDisposable
{
    private const string Format = "preconf-blocks/3";
    private const int NumberLength = sizeof(ulong);

    private readonly LmdbEnvironment _environment;
    private readonly LmdbDatabase _blocks;
    private readonly LmdbDatabase _receipts;
    private readonly LmdbDatabase _blooms;
    private readonly LmdbDatabase _numbers;
    private readonly TransactionRuns _transactions;
    private readonly TransactionSegments _segments;
    private readonly LmdbDatabase _headers;
    private readonly LmdbDatabase _ancestors;

    private BlockStore(LmdbEnvironment environment)
    {
        _environment = environment;
        _blocks = environment.OpenDatabase(BlockRecords.Blocks);
        _receipts = environment.OpenDatabase(Receipts);
        _blooms = environment.OpenDatabase("blooms");
        _numbers = environment.OpenDatabase(Numbers);
        _transactions = new TransactionRuns(environment.OpenDatabase("transaction runs"));
        _segments = new TransactionSegments(
            _transactions,
            environment.OpenDatabase("transaction segments"),
            environment.OpenDatabase("transaction shards"));
        _headers = environment.OpenDatabase(Headers);
        _ancestors = environment.OpenDatabase(Ancestors);
    }

    /// <summary>Number of the newest block; null without any.</summary>
    public ulong? Head
    {
        get
        {
            using LmdbReadTransaction transaction = _environment.BeginRead();
            return HeadOf(transaction);
        }
    }

    /// <summary>The block from which on none is pruned; null without any block.</summary>
    public ulong? Oldest
    {
        get
        {
            using LmdbReadTransaction transaction = _environment.BeginRead();
            return OldestOf(transaction);
        }
    }

    /// <summary>The first block that has at least its header here; null without any block.</summary>
    public ulong? First
    {
        get
        {
            using LmdbReadTransaction transaction = _environment.BeginRead();
            return Edge(transaction, _headers, newest: false) ?? Edge(transaction, _blocks, newest: false);
        }
    }

    /// <summary>Opens a folder, and makes it where there is none.</summary>
    /// <param name="directory">The folder.</param>
    /// <param name="syncMode">What a write waits for.</param>
    /// <returns>The store, to be disposed.</returns>
    /// <exception cref="StorageException">The folder is in use, or damaged, or of another format.</exception>
    public static BlockStore Open(string directory, LmdbSyncMode syncMode = LmdbSyncMode.Full) =>
        Open(directory, syncMode, isReadOnly: false);

    /// <summary>Opens a folder for reading, also beside the process that owns it.</summary>
    /// <param name="directory">The folder.</param>
    /// <returns>The store, to be disposed.</returns>
    /// <exception cref="StorageException">There is no store, or it is damaged or of another format.</exception>
    public static BlockStore OpenReadOnly(string directory) => Open(directory, default, isReadOnly: true);

    private static BlockStore Open(string directory, LmdbSyncMode syncMode, bool isReadOnly)
    {
        LmdbEnvironment environment = LmdbEnvironment.Open(directory, new LmdbOptions
        {
            Format = Format,
            HasChecksums = true,
            IsReadOnly = isReadOnly,
            SyncMode = syncMode,
            Remedy = StorageRemedy.Rebuild,
        });
        try
        {
            return new BlockStore(environment);
        }
        catch
        {
            environment.Dispose();
            throw;
        }
    }

    /// <summary>Puts a block on top of the newest one.</summary>
    /// <param name="block">The block; the first one may have any number.</param>
    /// <param name="receipts">Its receipts, one for each transaction.</param>
    /// <exception cref="ArgumentException">The block is not a child of the newest one, or the receipts are not as many as the transactions.</exception>
    /// <exception cref="StorageException">Nothing was written.</exception>
    public void Append(Block block, IReadOnlyList<Receipt> receipts) => _environment.Write(Appending(block, receipts));

    /// <summary>Appends several blocks in one commit.</summary>
    internal void Append(IEnumerable<(Block Block, IReadOnlyList<Receipt> Receipts)> blocks)
    {
        List<Action<LmdbWriteTransaction>> writes = [.. blocks.Select(next => Appending(next.Block, next.Receipts))];
        _environment.Write(transaction => writes.ForEach(write => write(transaction)));
    }

    /// <summary>Keeps headers of blocks below the first one, for <see cref="TryGetHeader"/>.</summary>
    /// <param name="headers">The headers.</param>
    /// <exception cref="StorageException">Nothing was written.</exception>
    public void AddAncestors(IReadOnlyList<BlockHeader> headers) => _environment.Write(transaction =>
    {
        foreach (BlockHeader header in headers)
        {
            transaction.Put(_ancestors, KeyOf(header.Number), header.Encode());
        }
    });

    /// <summary>Checks each block against its parent, its roots and the indexes. Reads everything: slow.</summary>
    /// <param name="cancellationToken">Stops the check.</param>
    /// <exception cref="StorageException">A block is damaged.</exception>
    public void Verify(CancellationToken cancellationToken = default)
    {
        Hash256? parent = null;
        ulong? head = Head;
        for (ulong number = First ?? 1, oldest = Oldest ?? 0; number <= head; number++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            BlockHeader header = TryGetHeader(number) ?? throw Damaged(number, "it is missing");
            Hash256 hash = header.ComputeHash();
            string? fault = header.ParentHash != (parent ?? header.ParentHash) ? "it is no child of the block before"
                : !TryFindBlock(in hash, out ulong found) || found != number ? "its hash is not in the index"
                : TryGetBlock(number) is { } block ? FindFault(block)
                : number >= oldest ? "its transactions are missing"
                : null;
            parent = fault is null ? hash : throw Damaged(number, fault);
        }
    }

    /// <summary>Takes back the newest blocks, as a reorg does.</summary>
    /// <param name="number">This block and all above it go.</param>
    /// <returns>The blocks taken back that were not pruned, newest first.</returns>
    /// <exception cref="StorageException">Nothing was written.</exception>
    public ImmutableArray<Block> RemoveFrom(ulong number) => _environment.Write(transaction =>
    {
        ImmutableArray<Block>.Builder removed = ImmutableArray.CreateBuilder<Block>();
        while (HeadOf(transaction) is { } head && head >= number)
        {
            if (Load(transaction, head) is { } whole)
            {
                removed.Add(whole);
            }

            Remove(transaction, head);
        }

        _transactions.RemoveFrom(transaction, number);
        return removed.DrainToImmutable();
    });

    /// <summary>Prunes old blocks, and keeps none of them whole.</summary>
    /// <param name="number">Blocks below it are pruned. The newest one stays.</param>
    /// <returns>By how many blocks <see cref="Oldest"/> rose.</returns>
    /// <exception cref="StorageException">Nothing was written.</exception>
    public int RemoveBefore(ulong number) => RemoveBefore(number, null);

    /// <summary>Prunes old blocks: their transactions and receipts go, their headers and index entries stay.</summary>
    /// <param name="number">Blocks below it are pruned. The newest one stays.</param>
    /// <param name="keep">Blocks with such a log stay whole; null for none.</param>
    /// <returns>By how many blocks <see cref="Oldest"/> rose.</returns>
    /// <exception cref="StorageException">Nothing was written.</exception>
    public int RemoveBefore(ulong number, LogFilter? keep) => _environment.Write(transaction =>
    {
        int removed = 0;
        ulong? head = HeadOf(transaction);
        for (ulong oldest = OldestOf(transaction) ?? 0; oldest < number && oldest < head; oldest++, removed++)
        {
            byte[] key = KeyOf(oldest);
            transaction.Append(_headers, key, HeaderOf(transaction, oldest).ToArray());
            if (keep is null || !LoadReceipts(transaction, oldest).Any(keep.Matches))
            {
                transaction.Delete(_blocks, key);
                transaction.Delete(_receipts, key);
                transaction.Delete(_blooms, key);
            }
        }

        return removed;
    });

    /// <summary>Merges the transaction index, so that lookups stay fast. No block may be taken back afterwards.</summary>
    /// <param name="steps">Most steps to take; each writes up to 10 MiB. One for each new block keeps up.</param>
    /// <exception cref="StorageException">The step was not written; the next call repeats it.</exception>
    public void MergeIndex(int steps)
    {
        while (steps > 0 && _environment.Write(_segments.MergeStep))
        {
            steps--;
        }
    }

    /// <summary>Reads a block's header, also where the block is pruned.</summary>
    /// <param name="number">Its number.</param>
    /// <returns>The header; null where there is none.</returns>
    /// <exception cref="StorageException">What is stored is damaged.</exception>
    public BlockHeader? TryGetHeader(ulong number)
    {
        using LmdbReadTransaction transaction = _environment.BeginRead();
        ReadOnlySpan<byte> stored = HeaderOf(transaction, number);
        return stored.IsEmpty ? null
            : BlockHeader.TryDecode(stored, out BlockHeader? header) is { } refusal
                ? throw Damaged(number, refusal.Message)
                : header;
    }

    /// <summary>Reads a block.</summary>
    /// <param name="number">Its number.</param>
    /// <returns>The block; null where there is none.</returns>
    /// <exception cref="StorageException">What is stored is damaged.</exception>
    public Block? TryGetBlock(ulong number)
    {
        using LmdbReadTransaction transaction = _environment.BeginRead();
        return Load(transaction, number);
    }

    /// <summary>Finds a block by its hash.</summary>
    /// <param name="hash">Its hash.</param>
    /// <param name="number">Its number; 0 where the result is false.</param>
    /// <returns>False where there is no such block on this chain.</returns>
    public bool TryFindBlock(in Hash256 hash, out ulong number)
    {
        using LmdbReadTransaction transaction = _environment.BeginRead();
        bool found = transaction.TryGet(_numbers, Hash256.AsSpan(in hash), out ReadOnlySpan<byte> stored);
        number = found ? BinaryPrimitives.ReadUInt64BigEndian(stored) : 0;
        return found;
    }

    /// <summary>Finds a transaction by its hash, also where its block is pruned.</summary>
    /// <param name="hash">Its hash.</param>
    /// <param name="place">Where it is; the default where the result is false.</param>
    /// <returns>False where there is no such transaction on this chain.</returns>
    public bool TryFindTransaction(in Hash256 hash, out TransactionPlace place)
    {
        using LmdbReadTransaction transaction = _environment.BeginRead();
        return _transactions.TryFind(transaction, in hash, out place)
            || _segments.TryFind(transaction, in hash, out place);
    }

    /// <summary>Reads a block's receipts.</summary>
    /// <param name="number">The block.</param>
    /// <returns>One for each transaction, in order; the default where there is no such block.</returns>
    /// <exception cref="StorageException">What is stored is damaged.</exception>
    public ImmutableArray<Receipt> TryGetReceipts(ulong number)
    {
        using LmdbReadTransaction transaction = _environment.BeginRead();
        return LoadReceipts(transaction, number);
    }

    /// <summary>Searches blocks for logs, by their filters first.</summary>
    /// <param name="filter">Which logs.</param>
    /// <param name="from">First block.</param>
    /// <param name="to">Last block; later than the newest one is fine.</param>
    /// <param name="limit">Most logs to return.</param>
    /// <param name="cancellationToken">Stops the search.</param>
    /// <returns>The logs, or that there are too many.</returns>
    /// <exception cref="OperationCanceledException">The search was stopped.</exception>
    public LogSearch FindLogs(LogFilter filter, ulong from, ulong to, int limit, CancellationToken cancellationToken = default)
    {
        ImmutableArray<StoredLog>.Builder found = ImmutableArray.CreateBuilder<StoredLog>();
        Span<byte> key = stackalloc byte[NumberLength];
        BinaryPrimitives.WriteUInt64BigEndian(key, from);
        using LmdbReadTransaction transaction = _environment.BeginRead();
        using LmdbCursor blooms = transaction.OpenCursor(_blooms);
        for (bool more = blooms.MoveToAtLeast(key); more; more = blooms.MoveNext())
        {
            cancellationToken.ThrowIfCancellationRequested();
            ulong number = BinaryPrimitives.ReadUInt64BigEndian(blooms.Key);
            if (number > to)
            {
                break;
            }

            if (filter.MayMatch(Bloom.FromBytes(blooms.Value)) && !AddLogs(transaction, number, filter, limit, found))
            {
                return new LogSearch.TooMany(limit, number);
            }
        }

        return new LogSearch.Found(found.DrainToImmutable());
    }

    /// <summary>Closes the files.</summary>
    public void Dispose() => _environment.Dispose();

    /// <summary>Encodes a block, and returns the write that appends it.</summary>
    private Action<LmdbWriteTransaction> Appending(Block block, IReadOnlyList<Receipt> receipts)
    {
        if (receipts.Count != block.Transactions.Length)
        {
            throw new ArgumentException(
                $"Block {block.Header.Number} has {block.Transactions.Length} transactions and {receipts.Count} "
                    + "receipts.",
                nameof(receipts));
        }

        byte[] body = block.Encode();
        byte[] encodedReceipts = Encode(receipts);
        Bloom bloom = Bloom.Of(receipts);
        return transaction =>
        {
            Span<byte> number = stackalloc byte[NumberLength];
            if (HeadOf(transaction) is { } head)
            {
                Hash256 parent = HashOf(transaction, head);
                if (block.Header.Number != head + 1 || block.Header.ParentHash != parent)
                {
                    throw new ArgumentException(
                        $"Block {block.Header.Number} is no child of block {head}, {parent}.", nameof(block));
                }
            }

            BinaryPrimitives.WriteUInt64BigEndian(number, block.Header.Number);
            transaction.Append(_blocks, number, body);
            transaction.Append(_receipts, number, encodedReceipts);
            transaction.Append(_blooms, number, bloom.Span);
            Hash256 hash = block.Hash;
            transaction.Put(_numbers, Hash256.AsSpan(in hash), number);
            _transactions.Add(transaction, block.Header.Number, block.Transactions);
        };
    }

    private string? FindFault(Block block)
    {
        ImmutableArray<Receipt> receipts = TryGetReceipts(block.Header.Number);
        return Block.TransactionsRootOf(block.Transactions) != block.Header.TransactionsRoot
                ? "its transactions do not match its header"
            : receipts.IsDefault || Block.ReceiptsRootOf(receipts) != block.Header.ReceiptsRoot
                ? "its receipts do not match its header"
            : block.Transactions.All(included => TryFindTransaction(included.Hash, out _)) ? null
            : "a transaction is not in the index";
    }

    /// <summary>The newest block is a pruned one only after blocks were taken back so far.</summary>
    private ulong? HeadOf(LmdbTransaction transaction) =>
        (Edge(transaction, _blocks, newest: true), Edge(transaction, _headers, newest: true)) is var (whole, pruned)
        && (whole is null || pruned > whole) ? pruned : whole;

    private ulong? OldestOf(LmdbTransaction transaction) =>
        (Edge(transaction, _headers, newest: true) + 1) ?? Edge(transaction, _blocks, newest: false);

    private static ulong? Edge(LmdbTransaction transaction, LmdbDatabase database, bool newest)
    {
        using LmdbCursor cursor = transaction.OpenCursor(database);
        return (newest ? cursor.MoveToLast() : cursor.MoveToFirst()) ? BinaryPrimitives.ReadUInt64BigEndian(cursor.Key) : null;
    }

    private Block? Load(LmdbTransaction transaction, ulong number)
    {
        Span<byte> key = stackalloc byte[NumberLength];
        BinaryPrimitives.WriteUInt64BigEndian(key, number);
        if (!transaction.TryGet(_blocks, key, out ReadOnlySpan<byte> stored))
        {
            return null;
        }

        return Block.TryDecode(stored, Rules, out Block? block) is { } refusal ? throw Damaged(number, refusal.Message) : block;
    }

    private ImmutableArray<Receipt> LoadReceipts(LmdbTransaction transaction, ulong number)
    {
        Span<byte> key = stackalloc byte[NumberLength];
        BinaryPrimitives.WriteUInt64BigEndian(key, number);
        if (!transaction.TryGet(_receipts, key, out ReadOnlySpan<byte> stored))
        {
            return default;
        }

        return TryDecode(stored, out ImmutableArray<Receipt> read) is { } fault ? throw Damaged(number, fault) : read;
    }

    /// <summary>The hash of a block that is there, without decoding its transactions.</summary>
    private Hash256 HashOf(LmdbTransaction transaction, ulong number) => Keccak256.Hash(HeaderOf(transaction, number));

    /// <summary>The RLP of a block's header; empty where there is no such block.</summary>
    private ReadOnlySpan<byte> HeaderOf(LmdbTransaction transaction, ulong number)
    {
        byte[] key = KeyOf(number);
        if (!transaction.TryGet(_blocks, key, out ReadOnlySpan<byte> stored))
        {
            return transaction.TryGet(_headers, key, out stored) || transaction.TryGet(_ancestors, key, out stored)
                ? stored
                : default;
        }

        return new RlpReader(stored).TryReadList(out RlpReader fields) && fields.TryReadItem(out ReadOnlySpan<byte> header)
            ? header
            : throw Damaged(number, "it has no header");
    }

    private void Remove(LmdbWriteTransaction transaction, ulong number)
    {
        Hash256 hash = HashOf(transaction, number);
        Span<byte> key = stackalloc byte[NumberLength];
        BinaryPrimitives.WriteUInt64BigEndian(key, number);
        transaction.Delete(_blocks, key);
        transaction.Delete(_receipts, key);
        transaction.Delete(_blooms, key);
        transaction.Delete(_headers, key);
        transaction.Delete(_numbers, Hash256.AsSpan(in hash));
    }

    private bool AddLogs(LmdbTransaction transaction, ulong number, LogFilter filter, int limit, ImmutableArray<StoredLog>.Builder found)
    {
        Block? block = null;
        foreach ((Log log, int index, int logIndex) in filter.Search(LoadReceipts(transaction, number)))
        {
            if (found.Count == limit)
            {
                return false;
            }

            block ??= Load(transaction, number)!;
            found.Add(new StoredLog(log, number, block.Hash, block.Transactions[index].Hash, index, logIndex));
        }

        return true;
    }

    private StorageException Damaged(ulong number, string detail) => StorageDamage.Report(
        _environment.Directory,
        $"Block {number} is damaged ({detail}).",
        StorageRemedy.Rebuild);
}
