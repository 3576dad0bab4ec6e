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

    /// <summary>Gives a new file the format of the options, and refuses a file of any other.</summary>
    internal static void Check(LmdbEnvironment environment, LmdbTransaction transaction, LmdbOptions options)
    {
        string? stored = Read(environment, transaction);
        if (options.Format is not { } format)
        {
            return;
        }

        if (transaction is LmdbWriteTransaction writing && transaction.ListDatabases().Count == 0)
        {
            Write(environment, writing, format, options.HasChecksums);
        }
        else if (stored != format)
        {
            throw Mismatch(environment, stored ?? "no format", format);
        }
        else if (options.HasChecksums && !environment.HasChecksums)
        {
            throw Mismatch(environment, stored, format + Suffix);
        }
    }

    /// <summary>Names the file's format. With checksums, all of its records must have them already.</summary>
    internal static void Write(
        LmdbEnvironment environment, LmdbWriteTransaction transaction, string format, bool hasChecksums)
    {
        environment.HasChecksums = hasChecksums;
        if (hasChecksums)
        {
            _ = transaction.OpenDatabase(ChecksumsDatabase);
        }

        byte[] text = Encoding.UTF8.GetBytes(hasChecksums ? format + Suffix : format);
        transaction.Put(transaction.OpenDatabase(FormatDatabase), FormatKey, text);
    }

    /// <summary>Writes the list of databases, after one was added.</summary>
    internal static void WriteDatabases(LmdbWriteTransaction transaction) => transaction.Put(
        transaction.FindDatabase(ChecksumsDatabase)!.Value,
        DatabasesKey,
        Encoding.UTF8.GetBytes(string.Join('\n', transaction.ListDatabases())));

    private static StorageException Mismatch(LmdbEnvironment environment, string stored, string format) => new(
        StorageFault.VersionMismatch,
        environment.DataFile,
        $"The file holds {stored}, and this program reads {format}.",
        "Use the program's other version, or another folder.");

    private static string? TextOf(LmdbTransaction transaction, string database, ReadOnlySpan<byte> key) =>
        transaction.TryGet(transaction.FindDatabase(database)!.Value, key, out ReadOnlySpan<byte> value)
            ? Encoding.UTF8.GetString(value)
            : null;
}
