using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cloud.Replica.Blocks;
using Cloud.Storage;

namespace Cloud.Silo.Repair;

/// <summary>The repairs of a data folder, and the folders that they have set aside. Not thread-safe.</summary>
/// <remarks>Each step is on disk before the next, so a repair resumes after a crash.</remarks>
public sealed class RepairLog
{
    /// <summary>Its folder in a data folder.</summary>
    public const string FolderName = "set-aside";

    /// <summary>More repairs than this in an hour mean a failing disk or a defect, which no rebuild mends.</summary>
    internal const int MaxPerHour = 5;

    private const int KeptEntries = 20;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters = { new JsonStringEnumConverter() },
    };

    private readonly string _dataFolder;
    private readonly string _file;
    private ImmutableArray<Entry> _entries = [];

    internal RepairLog(string dataFolder)
    {
        _dataFolder = dataFolder;
        _file = Path.Combine(dataFolder, FolderName, "repairs.json");
        try
        {
            string text = File.Exists(_file) ? DurableFile.Read(_file) : "[]";
            _entries = [.. JsonSerializer.Deserialize<Entry[]>(text, Json) ?? []];
        }
        catch (JsonException)
        {
            // Whatever was due is found again, and the next request writes a new file.
            _entries = [];
        }
    }

    private enum Stage
    {
        Due,
        Rebuilding,
        Done,
    }

    /// <summary>The former folders of the replica whose successor has not caught up with L1 yet.</summary>
    internal ImmutableArray<(string Folder, string Cause)> Replaced => [..
        from entry in _entries
        where entry.Stage == Stage.Rebuilding && entry.Folders.Contains(ReplicaFolder.Name)
        select (Path.Combine(FolderOf(entry), ReplicaFolder.Name), entry.Cause)];

    /// <summary>The former folders whose blocks below a number are not compared with the chain yet.</summary>
    internal ImmutableArray<(string Folder, ulong JudgedFrom)> Unjudged => [..
        from entry in _entries
        where entry.JudgedFrom > 0 && entry.Folders.Contains(ReplicaFolder.Name)
        select (Path.Combine(FolderOf(entry), ReplicaFolder.Name), entry.JudgedFrom)];

    /// <summary>When the node last stopped for a repair of its replica; null for never.</summary>
    internal DateTimeOffset? ReplicaRepairedAt =>
        _entries.LastOrDefault(static entry => entry.Folders.Contains(ReplicaFolder.Name))?.At;

    /// <summary>Finds the repair that the next start carries out.</summary>
    /// <param name="dataFolder">The data folder.</param>
    /// <returns>When it was requested; null where none is due.</returns>
    public static DateTimeOffset? FindDue(string dataFolder) =>
        new RepairLog(dataFolder)._entries.LastOrDefault(static entry => entry.Stage == Stage.Due)?.At;

    /// <summary>Whether a data folder has a repair that is due, or whose lost promises are not all reported.</summary>
    internal static bool IsOpen(string dataFolder) => new RepairLog(dataFolder)._entries.Any(static entry =>
        entry.Folders.Contains(ReplicaFolder.Name) && (entry.Stage != Stage.Done || entry.JudgedFrom > 0));

    internal bool Has(string cause) => _entries.Any(entry => entry.Cause == cause);

    /// <summary>Records that a folder is to be rebuilt.</summary>
    /// <returns>False where there were too many repairs.</returns>
    internal bool TryRequest(string cause, string folder, DateTimeOffset now)
    {
        if (_entries.Count(entry => (now - entry.At).Duration() < TimeSpan.FromHours(1)) >= MaxPerHour)
        {
            return false;
        }

        int number = _entries.IsEmpty ? 1 : _entries[^1].Number + 1;
        Save([.. _entries.TakeLast(KeptEntries - 1), new Entry(number, now, cause, [folder], Stage.Due)]);
        return true;
    }

    /// <summary>Moves the folders of due repairs out of the way. No store may be open.</summary>
    /// <param name="now">The present.</param>
    /// <param name="say">Told of each repair.</param>
    internal void SetAside(DateTimeOffset now, Action<string> say)
    {
        foreach (Entry entry in _entries.Where(static entry => entry.Stage == Stage.Due))
        {
            string target = FolderOf(entry);
            Guard(() =>
            {
                Directory.CreateDirectory(target);

                // The list is checked again: a damaged log must not move keys or blobs.
                foreach (string name in entry.Folders.Intersect(NodeRepair.Rebuildable))
                {
                    if (Directory.Exists(Path.Combine(_dataFolder, name)))
                    {
                        Directory.Move(Path.Combine(_dataFolder, name), Path.Combine(target, name));
                    }
                }

                foreach (string name in entry.Folders.Intersect(SalvagedFolders.Names))
                {
                    // The clock may have been set back since the validators stopped.
                    SalvagedFolders.Replace(_dataFolder, name, target, now > entry.At ? now : entry.At, say);
                }

                DurableFolder.Flush(target);
                DurableFolder.Flush(_dataFolder);
            });
            Save(_entries.Replace(entry, entry with { Stage = Stage.Rebuilding }));
            say($"repair: {entry.Cause} Rebuilding {string.Join(" and ", entry.Folders)}; the old data is in {target}");
        }
    }

    /// <summary>Ends the running repairs, and deletes what earlier ones have set aside if it is obsolete.</summary>
    /// <param name="obsoleteBefore">The node has all blocks, and L1 one of this time: no older lock is open.</param>
    /// <param name="judgedFrom">The first block that the sync could compare with the former folders.</param>
    internal void Finish(DateTimeOffset obsoleteBefore, ulong judgedFrom) => Advance(
        one => one.Stage == Stage.Rebuilding ? one with { Stage = Stage.Done, JudgedFrom = judgedFrom } : one,
        obsoleteBefore);

    /// <summary>The same once the lost promises of all <see cref="Unjudged"/> folders are reported.</summary>
    internal void FinishJudging(DateTimeOffset obsoleteBefore) =>
        Advance(static one => one with { JudgedFrom = 0 }, obsoleteBefore);

    /// <summary>What an entry that changes has set aside stays, so that somebody can look at it.</summary>
    private void Advance(Func<Entry, Entry> change, DateTimeOffset obsoleteBefore)
    {
        string[] kept = [..
            from entry in _entries
            where entry.Stage != Stage.Done || entry.JudgedFrom > 0 || entry.At >= obsoleteBefore
            select FolderOf(entry)];
        if (_entries.Any(entry => change(entry) != entry))
        {
            Save([.. _entries.Select(change)]);
            Guard(() => Array.ForEach(
                [.. Directory.GetDirectories(Path.GetDirectoryName(_file)!).Except(kept)],
                static old => Directory.Delete(old, recursive: true)));
        }
    }

    private string FolderOf(Entry entry) => Path.Combine(
        Path.GetDirectoryName(_file)!,
        string.Create(CultureInfo.InvariantCulture, $"{entry.At.UtcDateTime:yyyyMMdd-HHmmss}-{entry.Number}"));

    private void Save(ImmutableArray<Entry> entries)
    {
        Guard(() => Directory.CreateDirectory(Path.GetDirectoryName(_file)!));
        DurableFile.Write(_file, JsonSerializer.SerializeToUtf8Bytes(entries, Json));
        _entries = entries;
    }

    private void Guard(Action change)
    {
        try
        {
            change();
        }
        catch (Exception exception)
            when (exception is UnauthorizedAccessException or IOException and not StorageException)
        {
            throw StorageException.From(_file, exception);
        }
    }

    private sealed record Entry(
        int Number, DateTimeOffset At, string Cause, ImmutableArray<string> Folders, Stage Stage, ulong JudgedFrom = 0);
}
