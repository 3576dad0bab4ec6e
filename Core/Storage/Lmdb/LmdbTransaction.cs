using System.Text;

namespace Cloud.Storage.Lmdb;

/// <summary>One consistent view of an <see cref="LmdbEnvironment"/>. Spans that it gives point into the map and are good until it ends or writes. One thread at a time.</summary>
public abstract unsafe class LmdbTransaction : IDisposable
{
    private protected LmdbTransaction(LmdbEnvironment environment) => Environment = environment;

    private protected LmdbEnvironment Environment { get; }

    private protected nint Native { get; set; }

    /// <summary>The reserved record whose checksums are not written yet; null for none.</summary>
    private protected byte* Unsealed { get; set; }

    /// <summary>Reads a value without a copy.</summary>
    /// <param name="database">Where.</param>
    /// <param name="key">1 to 511 bytes.</param>
    /// <param name="value">A view of the map; empty where the result is false.</param>
    /// <returns>False where there is no such key.</returns>
    /// <exception cref="StorageException">The file is corrupt.</exception>
    public bool TryGet(LmdbDatabase database, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        fixed (byte* start = key)
        {
            LmdbNative.Value nativeKey = new() { Size = (nuint)key.Length, Data = start };
            LmdbNative.Value nativeValue = default;
            int code = LmdbNative.Get(RequireOpen(), database.Handle, &nativeKey, &nativeValue);
            if (code == LmdbNative.Success)
            {
                if (Environment.HasChecksums)
                {
                    Check(key, in nativeValue, 0, int.MaxValue);
                }

                NoteRead(in nativeValue);
                value = new ReadOnlySpan<byte>(nativeValue.Data, checked((int)nativeValue.Size));
                value = Environment.HasChecksums ? RecordChecksums.ValueOf(value) : value;
                return true;
            }

            value = code == LmdbNative.NotFound ? default : throw Environment.Failure(code);
        }

        if (Environment.HasChecksums)
        {
            // The cursor checks the records on both sides of the missing key.
            using LmdbCursor cursor = OpenCursor(database);
            if (cursor.MoveToAtLeast(key) && cursor.Key.SequenceEqual(key))
            {
                throw Environment.Corrupt("its keys are out of order");
            }
        }

        return false;
    }

    /// <summary>Number of keys.</summary>
    /// <param name="database">Where.</param>
    /// <returns>The number.</returns>
    public long Count(LmdbDatabase database)
    {
        Environment.Check(LmdbNative.DatabaseStatistics(RequireOpen(), database.Handle, out LmdbNative.Statistics statistics));
        return (long)statistics.Entries;
    }

    /// <summary>A cursor that stands nowhere yet.</summary>
    /// <param name="database">Where.</param>
    /// <returns>The cursor, to be disposed before the transaction ends.</returns>
    public LmdbCursor OpenCursor(LmdbDatabase database) => OpenCursor(database, Environment.HasChecksums);

    /// <summary>Ends the transaction. A write transaction that was not committed is undone.</summary>
    public abstract void Dispose();

    internal void Check(ReadOnlySpan<byte> key, in LmdbNative.Value stored, int from, int to)
    {
        if (stored.Data != Unsealed
            && (stored.Size > int.MaxValue
                || !RecordChecksums.IsIntact(key, new ReadOnlySpan<byte>(stored.Data, (int)stored.Size), from, to)))
        {
            throw Environment.Corrupt("a record does not match its checksum");
        }
    }

    /// <summary>Opens a named database, or with null the one that holds the names.</summary>
    /// <returns>Null where there is none.</returns>
    internal LmdbDatabase? FindDatabase(string? name)
    {
        int code = LmdbNative.DatabaseOpen(RequireOpen(), name, 0, out uint handle);
        return code == LmdbNative.Success ? new LmdbDatabase(handle)
            : code == LmdbNative.NotFound ? null
            : throw Environment.Failure(code);
    }

    internal List<string> ListDatabases()
    {
        List<string> names = [];
        using LmdbCursor cursor = OpenCursor(FindDatabase(null)!.Value, hasChecksums: false);
        while (cursor.MoveNext())
        {
            names.Add(Encoding.UTF8.GetString(cursor.Key));
        }

        return names;
    }

    private LmdbCursor OpenCursor(LmdbDatabase database, bool hasChecksums)
    {
        Environment.Check(LmdbNative.CursorOpen(RequireOpen(), database.Handle, out nint cursor));
        return new LmdbCursor(Environment, this, cursor, hasChecksums);
    }

    /// <summary>A value is handed out.</summary>
    private protected virtual void NoteRead(in LmdbNative.Value stored)
    {
    }

    private protected nint RequireOpen() => Native != 0 ? Native : throw new ObjectDisposedException(GetType().Name);
}
