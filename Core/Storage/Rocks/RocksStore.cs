using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;

namespace Cloud.Storage.Rocks;

/// <summary>A folder with a RocksDB: sorted columns, snapshots and atomic commits. Thread-safe.</summary>
internal sealed unsafe class RocksStore : IDisposable
{
    // Keys are hashes, which do not compress, so files are mapped and Linux's page cache is the only cache.
    // Only the end of the newest log may be lost: a hole or a wrong checksum is damage.
    private const string Common = "create_if_missing=true;create_missing_column_families=true;"
        + "compression=kNoCompression;allow_mmap_reads=true;block_based_table_factory={no_block_cache=true};"
        + "wal_recovery_mode=kTolerateCorruptedTailRecords;track_and_verify_wals=true;atomic_flush=true;"
        + "write_buffer_size=32M;arena_block_size=64K;allow_concurrent_memtable_write=false;"
        + "bytes_per_sync=512K;wal_bytes_per_sync=512K;writable_file_max_buffer_size=256K;allow_fallocate=false;"
        + "max_manifest_file_size=8M;max_file_opening_threads=1;stats_dump_period_sec=0;stats_persist_period_sec=0;";

    private const int AboveAllLogLevels = 6;
    private const int NoSpaceError = 28;
    private const int AccessError = 13;

    // The owner may delete a file between a reader's look at the list and at the file.
    private const int ReadOnlyAttempts = 5;

    private static readonly TimeSpan LongestUse = TimeSpan.FromSeconds(30);
    private static readonly Lazy<ProcessParts> Process = new(static () => new ProcessParts());

    private readonly RocksOptions _options;
    private readonly DirectoryLock? _lock;
    private int _users;
    private int _isClosed;

    /// <summary>Opens a folder, and makes it where there is none.</summary>
    /// <exception cref="StorageException">The library is missing, or the folder is in use or damaged.</exception>
    public RocksStore(string directory, RocksOptions options)
    {
        (Directory, _options, Columns) = (Path.GetFullPath(directory), options, new nint[options.Columns.Length]);
        try
        {
            _ = RocksNative.LibraryFile.Load();
        }
        catch (NativeLibraryMissingException missing)
        {
            throw new StorageException(StorageFault.MissingLibrary, missing.File, missing.Message, "", missing);
        }

        if (options.IsReadOnly && !Exists(directory))
        {
            throw new StorageException(
                StorageFault.InputOutput, Directory, "There is no such store.", "Name the data folder of a node.");
        }

        _lock = options.IsReadOnly ? null : DirectoryLock.Take(directory);
        try
        {
            Handle = Open();
        }
        catch
        {
            _lock?.Dispose();
            throw;
        }
    }

    public string Directory { get; }

    /// <summary>Valid between <see cref="Enter"/> and <see cref="Leave"/>, as are the columns.</summary>
    internal nint Handle { get; }

    internal nint[] Columns { get; }

    internal nint WriteOptions => _options.Syncs ? Process.Value.SyncedWrite : Process.Value.Write;

    /// <summary>Whether a folder holds a store, or has held one.</summary>
    public static bool Exists(string directory) =>
        File.Exists(Path.Combine(directory, "CURRENT")) || File.Exists(Path.Combine(directory, "IDENTITY"));

    /// <summary>Reads from the last commit; null for no value.</summary>
    public byte[]? Get(int column, ReadOnlySpan<byte> key)
    {
        Enter();
        try
        {
            return Get(Process.Value.Read, column, key);
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>Reads every record, and so verifies all checksums.</summary>
    /// <returns>The number of records.</returns>
    public long CheckRecords()
    {
        long records = 0;
        using RocksSnapshot snapshot = new(this);
        for (int column = 0; column < Columns.Length; column++)
        {
            RocksCursor cursor = snapshot.OpenCursor(column);
            for (bool more = cursor.Seek([0]); more; more = cursor.MoveNext())
            {
                records++;
            }
        }

        return records;
    }

    /// <summary>Moves all commits from the log into durable files.</summary>
    public void Flush()
    {
        Enter();
        nint error = FlushColumns();
        Leave();
        Check(error);
    }

    /// <summary>Deletes the files that have only keys below one, also for snapshots. Other such keys stay.</summary>
    public void DeleteFilesBelow(int column, ReadOnlySpan<byte> key)
    {
        nint error = 0;
        Enter();
        RocksNative.DeleteFiles(Handle, Columns[column], [0], 1, key, key.Length, ref error);
        Leave();
        Check(error);
    }

    /// <summary>Waits for all readers, and closes. If one does not end, the store stays open and locked.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isClosed, 1) == 1
            || !SpinWait.SpinUntil(() => Volatile.Read(ref _users) == 0, LongestUse))
        {
            return;
        }

        if (!_options.IsReadOnly)
        {
            // This spares the next start the log, which still has everything if it fails.
            RocksNative.Free(FlushColumns());
        }

        Array.ForEach(Columns, RocksNative.DestroyColumn);
        RocksNative.Close(Handle);
        _lock?.Dispose();
    }

    internal void Enter()
    {
        Interlocked.Increment(ref _users);
        if (Volatile.Read(ref _isClosed) == 1)
        {
            Leave();
            throw new ObjectDisposedException(nameof(RocksStore));
        }
    }

    internal void Leave() => Interlocked.Decrement(ref _users);

    internal byte[]? Get(nint options, int column, ReadOnlySpan<byte> key)
    {
        nint error = 0;
        byte* found = RocksNative.Get(Handle, options, Columns[column], key, key.Length, out nint length, ref error);
        Check(error);
        byte[]? value = found is null ? null : new ReadOnlySpan<byte>(found, (int)length).ToArray();
        RocksNative.Free((nint)found);
        return value;
    }

    internal void Check(nint error)
    {
        if (error == 0)
        {
            return;
        }

        string text = Marshal.PtrToStringUTF8(error)!;
        RocksNative.Free(error);
        throw Has("No space left on device") || Has("Disk quota exceeded") || Has("File too large")
            ? StorageException.FromErrno(Directory, NoSpaceError, text)
            : Has("Permission denied") || Has("Read-only file system")
            ? StorageException.FromErrno(Directory, AccessError, text)
            : Has("Corruption") || Has("NotFound") || Has("No such file or directory") || Has("Column family not found")
            ? StorageDamage.Report(Directory, $"The store is damaged ({text.Trim()}).", _options.Remedy)
            : StorageException.FromErrno(Directory, 0, text);

        bool Has(string cause) => text.Contains(cause, StringComparison.Ordinal);
    }

    private nint FlushColumns()
    {
        nint error = 0;
        RocksNative.Flush(Handle, Process.Value.Flush, Columns, Columns.Length, ref error);
        return error;
    }

    private nint Open()
    {
        string[] names = [.. _options.Columns.Select(static column => column.Name)];
        nint[] each = [.. _options.Columns.Select(static column => Parse(Process.Value.Options, column.Options))];
        (nint handle, nint error) = (0, 0);
        for (int left = _options.IsReadOnly ? ReadOnlyAttempts : 1; left > 0 && handle == 0; left--)
        {
            RocksNative.Free(error);
            error = 0;
            handle = _options.IsReadOnly
                ? RocksNative.OpenReadOnly(each[0], Directory, names.Length, names, each, Columns, 0, ref error)
                : RocksNative.Open(each[0], Directory, names.Length, names, each, Columns, ref error);
        }

        Array.ForEach(each, RocksNative.DestroyOptions);
        Check(error);
        return handle;
    }

    private static nint Parse(nint defaults, string text)
    {
        (nint options, nint error) = (RocksNative.CreateOptions(), 0);
        RocksNative.ParseOptions(defaults, text, options, ref error);
        return error == 0 ? options : throw new ArgumentException(Marshal.PtrToStringUTF8(error), nameof(text));
    }

    /// <summary>What all stores of a process share, and never free.</summary>
    private sealed class ProcessParts
    {
        public ProcessParts()
        {
            // A store writes its buffers out early when those of all stores take so much.
            long buffers = Math.Min(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16, 256 << 20);
            RocksNative.SetBufferManager(Options, RocksNative.CreateBufferManager((nint)buffers, stalls: 0));
            RocksNative.SetLogger(Options, RocksNative.CreateLogger(AboveAllLogLevels, 0));
            RocksNative.SetSync(SyncedWrite, 1);
        }

        public nint Options { get; } = Parse(RocksNative.CreateOptions(), Common);

        public nint Read { get; } = RocksNative.CreateReadOptions();

        public nint Write { get; } = RocksNative.CreateWriteOptions();

        public nint SyncedWrite { get; } = RocksNative.CreateWriteOptions();

        public nint Flush { get; } = RocksNative.CreateFlushOptions();
    }
}
