using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Cloud.Migrations.Steps;
using Cloud.Migrations.Version1;
using Cloud.Storage;

namespace Cloud.Migrations;

/// <summary>Brings a data folder to this release's format, before anything else opens its stores.</summary>
/// <remarks>
/// Each file names its own format, so a run after a crash finds what is left. The folder's number keeps older releases
/// out from the first change on, and spares later starts the search.
/// </remarks>
/// <param name="folder">The data folder.</param>
/// <param name="say">Told of the progress; null for nobody.</param>
internal sealed class FolderMigration(string folder, Action<string>? say = null)
{
    /// <summary>The file with the folder's number. Formats 1 to 5 have none.</summary>
    internal const string FileName = "format";

    private const string Unfinished = " unfinished";

    // For the files' trees and lists of free pages.
    private const long SpareBytes = 16 << 20;

    /// <summary>In order: each may rely on those before it.</summary>
    internal static ImmutableArray<IMigrationStep> Steps { get; } =
    [
        new StateStep(),
        new AddressIndexStep(),
        new GrainKeysStep(),
        new ChecksumsStep(),
        new VotesStep(),
        new TransactionIndexStep(),
        new InboxStep(),
        new PostingsStep(),
        new JournalStep(),
        new FollowerStep(),
    ];

    /// <summary>Gives the bytes that are free on the disk of a path.</summary>
    internal Func<string, long> FreeBytes { get; init; } = static path => new DriveInfo(path).AvailableFreeSpace;

    private string NumberFile => Path.Combine(folder, FileName);

    /// <summary>Whether the folder has this release's format. It changes nothing.</summary>
    /// <exception cref="StorageException">It has a newer one, or its number cannot be read.</exception>
    internal bool Check()
    {
        if (!File.Exists(NumberFile))
        {
            return false;
        }

        string text = DurableFile.Read(NumberFile).Trim();
        bool isUnfinished = text.EndsWith(Unfinished, StringComparison.Ordinal);
        string digits = isUnfinished ? text[..^Unfinished.Length] : text;
        if (!int.TryParse(digits, CultureInfo.InvariantCulture, out int number))
        {
            throw new StorageException(
                StorageFault.VersionMismatch,
                NumberFile,
                "The file does not hold the number of a format.",
                "Delete it if no newer release has used the folder. The next start writes it again.");
        }

        // An old state or index that was copied in would open as an empty one, where other old stores are refused.
        return number <= StoredFormat.Number
            ? number == StoredFormat.Number && !isUnfinished
                && !Steps.OfType<LeaveLmdbStep>().Any(step => step.FindDue(folder).Any())
            : throw new StorageException(
                StorageFault.VersionMismatch,
                NumberFile,
                $"The folder {(isUnfinished ? "is partly migrated to" : "has")} format {number}, "
                    + $"and this release knows formats up to {StoredFormat.Number}.",
                "Start the newer release that has used it. A folder never returns to an older format.");
    }

    /// <summary>Migrates the folder if that is due, and holds its lock meanwhile.</summary>
    /// <exception cref="StorageException">It is in use, newer or damaged, or its disk is too full.</exception>
    internal void Run()
    {
        if (!Check())
        {
            using DirectoryLock held = DirectoryLock.Take(folder);
            RunLocked();
        }
    }

    /// <summary>The same for a caller that holds the folder's lock.</summary>
    internal void RunLocked()
    {
        if (Check())
        {
            return;
        }

        (string Path, long Bytes)[] due = [.. Steps.SelectMany(step => step.FindDue(folder))];
        if (due.Length > 0)
        {
            RequireRoom(folder, due.Sum(static one => one.Bytes));
            WriteNumber(Unfinished);
            foreach (IMigrationStep step in Steps)
            {
                foreach ((string path, long bytes) in step.FindDue(folder))
                {
                    RequireRoom(path, bytes);
                    string change = $"{step.Name} ({Path.GetRelativePath(folder, path)})";
                    step.Run(folder, path, MigrationProgress.Of(change, say));
                }
            }

            say?.Invoke($"migration: the folder has format {StoredFormat.Number}");
        }

        WriteNumber("");
    }

    private void WriteNumber(string suffix) =>
        DurableFile.Write(NumberFile, Encoding.UTF8.GetBytes($"{StoredFormat.Number}{suffix}\n"));

    private void RequireRoom(string path, long bytes)
    {
        long free = FreeBytes(path);
        if (free < bytes + SpareBytes)
        {
            throw new StorageException(
                StorageFault.DiskFull,
                path,
                $"The migration to format {StoredFormat.Number} needs {(bytes + SpareBytes) >> 20} MiB of disk, "
                    + $"and {free >> 20} MiB are free.",
                "Make room, and start again.");
        }
    }
}
