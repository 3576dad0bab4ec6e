using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;

namespace Cloud.Storage.Rocks;

/// <summary>The functions of RocksDB's c.h. A failure leaves a text in <c>error</c>, which the caller frees.</summary>
internal static unsafe partial class RocksNative
{
    private const string Library = "rocksdb";

    static RocksNative() => StorageLibraries.Register(Library, LibraryFile);

    public static NativeLibraryFile LibraryFile { get; } = new(
        "librocksdb.so",
        ["librocksdb.so"],
        FromSystem: false,
        ["rocksdb_open_column_families", "rocksdb_logger_create_stderr_logger"],
        "Build the solution again, which puts it beside the program.");

    [LibraryImport(Library, EntryPoint = "rocksdb_free")]
    public static partial void Free(nint memory);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_create")]
    public static partial nint CreateOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_options_destroy")]
    public static partial void DestroyOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_options_from_string", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void ParseOptions(nint defaults, string text, nint parsed, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_write_buffer_manager_create")]
    public static partial nint CreateBufferManager(nint bytes, byte stalls);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_write_buffer_manager")]
    public static partial void SetBufferManager(nint options, nint manager);

    [LibraryImport(Library, EntryPoint = "rocksdb_logger_create_stderr_logger")]
    public static partial nint CreateLogger(int level, nint prefix);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_info_log")]
    public static partial void SetLogger(nint options, nint logger);

    [LibraryImport(Library, EntryPoint = "rocksdb_open_column_families", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint Open(
        nint options, string folder, int count, string[] names, nint[] each, [Out] nint[] columns, ref nint error);

    [LibraryImport(
        Library, EntryPoint = "rocksdb_open_for_read_only_column_families", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint OpenReadOnly(
        nint options,
        string folder,
        int count,
        string[] names,
        nint[] each,
        [Out] nint[] columns,
        byte refusesLog,
        ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_handle_destroy")]
    public static partial void DestroyColumn(nint column);

    [LibraryImport(Library, EntryPoint = "rocksdb_close")]
    public static partial void Close(nint store);

    [LibraryImport(Library, EntryPoint = "rocksdb_flushoptions_create")]
    public static partial nint CreateFlushOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_flush_cfs")]
    public static partial void Flush(nint store, nint options, nint[] columns, int count, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_delete_file_in_range_cf")]
    public static partial void DeleteFiles(
        nint store,
        nint column,
        ReadOnlySpan<byte> from,
        nint fromLength,
        ReadOnlySpan<byte> to,
        nint toLength,
        ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_create")]
    public static partial nint CreateReadOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_destroy")]
    public static partial void DestroyReadOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_snapshot")]
    public static partial nint CreateSnapshot(nint store);

    [LibraryImport(Library, EntryPoint = "rocksdb_release_snapshot")]
    public static partial void ReleaseSnapshot(nint store, nint snapshot);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_snapshot")]
    public static partial void SetSnapshot(nint options, nint snapshot);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_iterate_upper_bound")]
    public static partial void SetEnd(nint options, nint key, nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_cf")]
    public static partial byte* Get(
        nint store, nint options, nint column, ReadOnlySpan<byte> key, nint keyLength, out nint length, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_iterator_cf")]
    public static partial nint CreateCursor(nint store, nint options, nint column);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_destroy")]
    public static partial void DestroyCursor(nint cursor);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek")]
    public static partial void Seek(nint cursor, ReadOnlySpan<byte> key, nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek_for_prev")]
    public static partial void SeekAtMost(nint cursor, ReadOnlySpan<byte> key, nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_next")]
    public static partial void Next(nint cursor);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_valid")]
    public static partial byte IsValid(nint cursor);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_key")]
    public static partial byte* KeyOf(nint cursor, out nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_value")]
    public static partial byte* ValueOf(nint cursor, out nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_get_error")]
    public static partial void ErrorOf(nint cursor, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_writeoptions_create")]
    public static partial nint CreateWriteOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_writeoptions_set_sync")]
    public static partial void SetSync(nint options, byte syncs);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_create")]
    public static partial nint CreateBatch();

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_destroy")]
    public static partial void DestroyBatch(nint batch);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_put_cf")]
    public static partial void Put(
        nint batch, nint column, ReadOnlySpan<byte> key, nint keyLength, ReadOnlySpan<byte> value, nint valueLength);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_delete_cf")]
    public static partial void Delete(nint batch, nint column, ReadOnlySpan<byte> key, nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_write")]
    public static partial void Write(nint store, nint options, nint batch, ref nint error);
}
