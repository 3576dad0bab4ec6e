using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Replica.Blocks;
using Cloud.Replica.Journaling;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;
using Cloud.Storage.Journals;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Rocks;
using static System.FormattableString;

namespace Cloud.Replica.Recovery;

/// <summary>What reading all of one store in a data folder gave.</summary>
/// <param name="Store">The store's path in the data folder.</param>
/// <param name="Found">What was checked, or the first damage.</param>
/// <param name="Remedy">What to do; null where the store is intact.</param>
public sealed record FolderCheck(string Store, string Found, string? Remedy)
{
    /// <summary>Checks every store of a node that is not running, and changes none.</summary>
    /// <param name="dataFolder">The data folder.</param>
    /// <param name="cancellationToken">Stops the check.</param>
    /// <returns>A result for each store.</returns>
    /// <exception cref="StorageException">A process uses the folder.</exception>
    public static IReadOnlyList<FolderCheck> Run(string dataFolder, CancellationToken cancellationToken = default)
    {
        using DirectoryLock held = DirectoryLock.Take(dataFolder);
        string replica = Path.Combine(dataFolder, ReplicaFolder.Name);
        List<FolderCheck> checks = [];
        foreach (string folder in FindStores(dataFolder).Order(StringComparer.Ordinal))
        {
            checks.Add(Check(dataFolder, folder, () => CheckStore(dataFolder, folder, cancellationToken)));
        }

        if (Directory.Exists(replica))
        {
            checks.Add(Check(dataFolder, ReplicaFolder.JournalOf(replica), () => CheckJournal(replica)));
        }

        if (Directory.Exists(replica) && checks.TrueForAll(static check => check.Remedy is null))
        {
            checks.Add(Check(dataFolder, ReplicaFolder.ChainOf(replica), () => CheckHead(replica)));
        }

        string blobs = Path.Combine(dataFolder, "blobs");
        if (Directory.Exists(blobs))
        {
            checks.Add(Check(dataFolder, blobs, () => CheckBlobs(blobs, cancellationToken)));
        }

        return checks;
    }

    /// <summary>The folders with a database in a data folder, without those that a repair has set aside.</summary>
    /// <param name="dataFolder">The data folder.</param>
    /// <returns>Their paths.</returns>
    public static IEnumerable<string> FindStores(string dataFolder)
    {
        string replica = Path.Combine(dataFolder, ReplicaFolder.Name);
        string[] below =
            Directory.Exists(replica) ? Directory.GetDirectories(replica, "*", SearchOption.AllDirectories) : [];
        return Directory.GetDirectories(dataFolder).Concat(below)
            .Where(static folder => LmdbEnvironment.Exists(folder) || RocksStore.Exists(folder));
    }

    /// <summary>What an operator does about damage in a store.</summary>
    /// <param name="dataFolder">The data folder.</param>
    /// <param name="store">One of <see cref="FindStores"/>.</param>
    /// <returns>The remedy.</returns>
    public static string RemedyOf(string dataFolder, string store) =>
        Path.GetRelativePath(dataFolder, store).Split(Path.DirectorySeparatorChar)[0] switch
        {
            "grains" => StorageRemedy.Restore,
            "status" => StorageRemedy.Salvage,
            ReplicaFolder.Name or "publications" or "watcher" or "claim" => StorageRemedy.Rebuild,
            var other => $"Restore the folder {other} from a copy, or move it out of the data folder.",
        };

    private static FolderCheck Check(string dataFolder, string folder, Func<string> check)
    {
        string name = Path.GetRelativePath(dataFolder, folder);
        try
        {
            return new FolderCheck(name, check(), null);
        }
        catch (StorageException damage)
        {
            return new FolderCheck(name, damage.Rule, damage.Remedy);
        }
        catch (StateCorruptException damage)
        {
            return new FolderCheck(name, damage.Rule, StorageRemedy.Rebuild);
        }
    }

    private static string CheckStore(string dataFolder, string folder, CancellationToken cancellationToken)
    {
        if (RocksStore.Exists(folder) && Path.GetFileName(folder) == ReplicaFolder.AddressesName)
        {
            using RocksStore index =
                new(folder, RocksOptions.OfOneColumn(RemedyOf(dataFolder, folder)) with { IsReadOnly = true });
            return Invariant($"{index.CheckRecords()} records");
        }

        if (RocksStore.Exists(folder))
        {
            using WorldState world = WorldState.Open(folder, new WorldStateOptions { IsReadOnly = true });
            long records = world.CheckRecords();
            world.Verify();
            return Invariant($"{records} records, with the state root of block {world.Flattened.BlockNumber}");
        }

        LmdbOptions options = new() { IsReadOnly = true, Remedy = RemedyOf(dataFolder, folder) };
        LmdbEnvironment.CheckPages(folder, options.Remedy, long.MaxValue);
        string found;
        using (LmdbEnvironment environment = LmdbEnvironment.Open(folder, options))
        {
            found = Invariant($"{environment.CheckRecords()} records");
        }

        if (Path.GetFileName(folder) is "blocks" or ReplicaFolder.EarlierBlocksName)
        {
            using BlockStore blocks = BlockStore.OpenReadOnly(folder);
            blocks.Verify(cancellationToken);
            return Invariant($"{found}, blocks {blocks.First} to {blocks.Head}");
        }

        return found;
    }

    private static string CheckJournal(string replica)
    {
        string folder = ReplicaFolder.JournalOf(replica);
        JournalReport report = Directory.Exists(folder)
            ? Journal.Check(folder, NodeRecord.Options)
            : new JournalReport(0, null, 0);
        return report.Records == 0 ? throw Damaged(folder, "The journal has no records.", StorageRemedy.Rebuild)
            : report.TornFile is null ? Invariant($"{report.Records} records")
            : Invariant($"{report.Records} records, and {report.TornBytes} bytes of an unfinished write");
    }

    private static string CheckHead(string replica)
    {
        using WorldState world =
            WorldState.Open(ReplicaFolder.StateOf(replica), new WorldStateOptions { IsReadOnly = true });
        using BlockStore blocks = BlockStore.OpenReadOnly(ReplicaFolder.BlocksOf(replica));
        ulong number = world.Flattened.BlockNumber;
        return blocks.TryGetHeader(number) is { } header
            && (header.ComputeHash(), header.StateRoot) == (world.FlattenedHash, world.Flattened.StateRoot)
                ? Invariant($"state and blocks agree on block {number}")
                : throw Damaged(replica, $"State and blocks disagree on block {number}.", StorageRemedy.Rebuild);
    }

    private static string CheckBlobs(string folder, CancellationToken cancellationToken)
    {
        int count = 0;
        foreach (string file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (Hash256.TryParse("0x" + Path.GetFileName(file), null, out Hash256 name))
            {
                count += BlobCheck.Is(File.ReadAllBytes(file), in name) ? 1 : throw Damaged(
                    file,
                    $"The blob {name} does not match its hash.",
                    $"Delete {file}. The node reads the blob from --blobs or the beacon node when it needs it.");
            }
        }

        return Invariant($"{count} blobs");
    }

    private static StorageException Damaged(string file, string rule, string remedy) =>
        new(StorageFault.CorruptFile, file, rule, remedy);
}
