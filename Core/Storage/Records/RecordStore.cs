using Cloud.Storage.Lmdb;

namespace Cloud.Storage.Records;

/// <summary>Tables of records in LMDB. Each record has a checksum, which every read verifies. Thread-safe.</summary>
/// <remarks>The checksum covers the key too, so a record is never returned under another key.</remarks>
public sealed class RecordStore : IDisposable
{
    /// <summary>The name of its LMDB database.</summary>
    public const string DatabaseName = "records";

    private readonly LmdbEnvironment _environment;
    private readonly LmdbDatabase _records;
    private readonly string _remedy;

    private RecordStore(LmdbEnvironment environment, string remedy)
    {
        _environment = environment;
        _records = environment.OpenDatabase(DatabaseName);
        _remedy = remedy;
    }

    /// <summary>Opens a folder, and creates it if it is missing.</summary>
    /// <param name="folder">A folder for this store alone.</param>
    /// <param name="options">Format, sync mode, and the remedy for damage.</param>
    /// <returns>The store, to be disposed.</returns>
    /// <exception cref="StorageException">The folder is in use, damaged, or of another format.</exception>
    public static RecordStore Open(string folder, LmdbOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        LmdbEnvironment environment = LmdbEnvironment.Open(folder, options with { HasChecksums = true });
        try
        {
            return new RecordStore(environment, options.Remedy);
        }
        catch
        {
            environment.Dispose();
            throw;
        }
    }

    /// <summary>Reads one record.</summary>
    /// <param name="key">From <see cref="RecordKey"/>.</param>
    /// <returns>Its value; null if there is none.</returns>
    /// <exception cref="StorageException">The record is damaged.</exception>
    public byte[]? Find(byte[] key)
    {
        using LmdbReadTransaction transaction = _environment.BeginRead();
        return transaction.TryGet(_records, key, out ReadOnlySpan<byte> stored) ? stored.ToArray() : null;
    }

    /// <summary>Reads numbered records in ascending order.</summary>
    /// <param name="table">A table whose keys are numbers.</param>
    /// <param name="first">The lowest number.</param>
    /// <param name="last">The highest number.</param>
    /// <param name="limit">The most records to return.</param>
    /// <param name="bytes">It ends with the record that brings the values to so many bytes.</param>
    /// <returns>The records.</returns>
    /// <exception cref="StorageException">A record is damaged.</exception>
    public IReadOnlyList<(ulong Number, byte[] Value)> Read(
        byte table, ulong first, ulong last, int limit, long bytes = long.MaxValue)
    {
        List<(ulong, byte[])> found = [];
        using LmdbReadTransaction transaction = _environment.BeginRead();
        using LmdbCursor cursor = transaction.OpenCursor(_records);
        for (bool has = cursor.MoveToAtLeast(RecordKey.Of(table, first));
            has && found.Count < limit && bytes > 0
                && RecordKey.NumberOf(table, cursor.Key) is { } number && number <= last;
            has = cursor.MoveNext())
        {
            byte[] value = cursor.Value.ToArray();
            found.Add((number, value));
            bytes -= value.Length;
        }

        return found;
    }

    /// <summary>Reads the numbered records below a number, the highest first.</summary>
    /// <param name="table">A table whose keys are numbers.</param>
    /// <param name="bound">The number above the highest one that is returned.</param>
    /// <param name="limit">The most records to return.</param>
    /// <returns>The records.</returns>
    /// <exception cref="StorageException">A record is damaged.</exception>
    public IReadOnlyList<(ulong Number, byte[] Value)> ReadBelow(byte table, ulong bound, int limit)
    {
        List<(ulong, byte[])> found = [];
        using LmdbReadTransaction transaction = _environment.BeginRead();
        using LmdbCursor cursor = transaction.OpenCursor(_records);
        for (bool has = cursor.MoveToAtLeast(RecordKey.Of(table, bound)) ? cursor.MovePrevious() : cursor.MoveToLast();
            has && found.Count < limit && RecordKey.NumberOf(table, cursor.Key) is { } number;
            has = cursor.MovePrevious())
        {
            found.Add((number, cursor.Value.ToArray()));
        }

        return found;
    }

    /// <summary>Applies changes in order, all or none.</summary>
    /// <param name="changes">Keys with their new values; a null value deletes the record.</param>
    /// <param name="clearsFirst">Whether all records are deleted before.</param>
    /// <exception cref="StorageException">Nothing was written.</exception>
    public void Write(IReadOnlyList<(byte[] Key, byte[]? Value)> changes, bool clearsFirst = false) =>
        _environment.Write(transaction =>
        {
            if (clearsFirst)
            {
                transaction.Clear(_records);
            }

            foreach ((byte[] key, byte[]? value) in changes)
            {
                if (value is null)
                {
                    transaction.Delete(_records, key);
                    continue;
                }

                transaction.Put(_records, key, value);
            }
        });

    /// <summary>Waits until all commits are on disk, for the sync modes in which a commit does not.</summary>
    /// <exception cref="StorageException">The disk reports a failure.</exception>
    public void Sync() => _environment.Sync();

    /// <summary>Describes damage that a reader has found, such as a missing record.</summary>
    /// <param name="rule">What was expected and what was found.</param>
    /// <returns>The exception to throw.</returns>
    public StorageException Damaged(string rule) =>
        new(StorageFault.CorruptFile, _environment.Directory, rule, _remedy);

    /// <inheritdoc/>
    public void Dispose() => _environment.Dispose();
}
