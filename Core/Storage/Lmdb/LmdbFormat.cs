using System.Text;

namespace Cloud.Storage.Lmdb;

/// <summary>What a file says about itself: its format, whether records have checksums, and its databases.</summary>
/// <remarks>
/// A file with checksums lists its databases. Without the list, a damaged name would open as a new, empty database.
/// </remarks>
internal static class LmdbFormat
{
    private const string FormatDatabase = "format";
    private const string ChecksumsDatabase = "checksums";

    // It also makes releases that know no checksums refuse the file.
    private const string Suffix = " with checksums";

    private static ReadOnlySpan<byte> FormatKey => "format"u8;

    private static ReadOnlySpan<byte> DatabasesKey => "databases"u8;

    /// <summary>Finds out whether the file has checksums, and reads its format.</summary>
    /// <returns>The format; null where the file names none.</returns>
    internal static string? Read(LmdbEnvironment environment, LmdbTransaction transaction)
    {
        List<string> names = transaction.ListDatabases();
        environment.HasChecksums = names.Contains(ChecksumsDatabase);
        if (environment.HasChecksums
            && TextOf(transaction, ChecksumsDatabase, DatabasesKey) != string.Join('\n', names))
        {
            throw environment.Corrupt("its list of databases is wrong");
        }

        string? stored = names.Contains(FormatDatabase) ? TextOf(transaction, FormatDatabase, FormatKey) : null;
        return environment.HasChecksums
            ? stored?.Replace(Suffix, "", StringComparison.Ordinal) ?? throw environment.Corrupt("it names no format")
            : stored?.Contains(Suffix, StringComparison.Ordinal) == true
                ? throw environment.Corrupt("its list of databases is missing")
                : stored;
    }

    /// <summary>Brings a new or older file to the format of the options, and refuses any other.</summary>
    internal static void Upgrade(LmdbEnvironment environment, LmdbWriteTransaction transaction, LmdbOptions options)
    {
        string? stored = Read(environment, transaction);
        if (options.Format is not { } format)
        {
            return;
        }

        if (stored is not null && stored != format && stored != options.Extends)
        {
            (options.Migration is { } migration && migration.From == stored
                ? migration
                : throw Mismatch(environment, stored, format)).Change(transaction);
        }

        bool addsChecksums = options.HasChecksums && !environment.HasChecksums;
        if (addsChecksums)
        {
            transaction.ListDatabases().ForEach(name => AddChecksums(transaction, transaction.OpenDatabase(name)));
            environment.HasChecksums = true;
            _ = transaction.OpenDatabase(ChecksumsDatabase);
        }

        if (addsChecksums || stored != format)
        {
            byte[] text = Encoding.UTF8.GetBytes(environment.HasChecksums ? format + Suffix : format);
            transaction.Put(transaction.OpenDatabase(FormatDatabase), FormatKey, text);
        }
    }

    /// <summary>Writes the list of databases, after one was added.</summary>
    internal static void WriteDatabases(LmdbWriteTransaction transaction) => transaction.Put(
        transaction.FindDatabase(ChecksumsDatabase)!.Value,
        DatabasesKey,
        Encoding.UTF8.GetBytes(string.Join('\n', transaction.ListDatabases())));

    internal static StorageException Mismatch(LmdbEnvironment environment, string stored, string format) => new(
        StorageFault.VersionMismatch,
        environment.DataFile,
        $"The file holds {stored}, and this program reads {format}.",
        "Use the program's other version, or another folder.");

    private static string? TextOf(LmdbTransaction transaction, string database, ReadOnlySpan<byte> key) =>
        transaction.TryGet(transaction.FindDatabase(database)!.Value, key, out ReadOnlySpan<byte> value)
            ? Encoding.UTF8.GetString(value)
            : null;

    private static void AddChecksums(LmdbWriteTransaction transaction, LmdbDatabase database)
    {
        using LmdbCursor cursor = transaction.OpenCursor(database);
        for (bool more = cursor.MoveToFirst(); more; more = cursor.MoveNext())
        {
            byte[] key = cursor.Key.ToArray();
            byte[] stored = new byte[RecordChecksums.StoredLength(cursor.Value.Length)];
            cursor.Value.CopyTo(RecordChecksums.RoomOf(stored));
            RecordChecksums.Seal(stored, RecordChecksums.SeedOf(key, stored.Length));
            transaction.Put(database, key, stored);

            // The write may have split the cursor's page.
            _ = cursor.MoveToAtLeast(key);
        }
    }
}
