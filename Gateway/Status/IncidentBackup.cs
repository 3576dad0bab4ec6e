using System.Formats.Tar;
using System.IO.Compression;
using Cloud.Deployment.Folders;
using Cloud.Storage;

namespace Cloud.Gateway.Status;

/// <summary>A <see cref="RollupBackup"/> with the rollup's incidents, which L1 does not have.</summary>
public static class IncidentBackup
{
    private const string FileName = "incidents.bin";

    /// <summary>Reads a rollup into a backup. A process that runs it may go on, unless it is this one.</summary>
    /// <param name="dataFolder">Its data folder.</param>
    /// <param name="warn">Told of incidents that are left out. They never keep the keys from being saved.</param>
    /// <returns>What a backup's file holds.</returns>
    /// <exception cref="StorageException">The folder holds no rollup.</exception>
    public static byte[] Read(string dataFolder, Action<string> warn)
    {
        ArgumentNullException.ThrowIfNull(warn);
        byte[] backup = RollupBackup.Read(dataFolder);
        StatusFolder status = new(Path.Combine(dataFolder, StatusFolder.Name));
        if (!Directory.Exists(status.Path))
        {
            return backup;
        }

        try
        {
            (byte[] incidents, bool isComplete) = status.Export(StatusFolder.MaxExport);
            if (!isComplete)
            {
                warn($"the oldest incidents are left out: a backup has room for {StatusFolder.MaxExport >> 20} MiB");
            }

            return Add(backup, incidents);
        }
        catch (StorageException damage)
        {
            warn($"the incidents are left out: {damage.File}: {damage.Rule}");
            return backup;
        }
    }

    /// <summary>Makes a data folder of a backup, with or without incidents.</summary>
    /// <param name="file">The backup.</param>
    /// <param name="dataFolder">A folder that holds no rollup.</param>
    /// <param name="now">The time. Whoever runs the rollup elsewhere has stopped before it.</param>
    /// <param name="further">Names of further files that the archive may have.</param>
    /// <param name="password">Encrypts plain keys of a rollup on a public L1.</param>
    /// <returns>The rollup, and the first slot in which it signs.</returns>
    /// <exception cref="StorageException">The file is no backup, or the folder holds a rollup.</exception>
    public static (RollupDeployment Deployment, ulong SignFrom) Restore(
        string file, string dataFolder, DateTimeOffset now, IEnumerable<string> further, string? password)
    {
        (RollupDeployment, ulong) restored =
            RollupBackup.Restore(file, dataFolder, now, [FileName, .. further], password);
        string incidents = Path.Combine(dataFolder, FileName);
        try
        {
            new StatusFolder(Path.Combine(dataFolder, StatusFolder.Name))
                .Import(File.Exists(incidents) ? File.ReadAllBytes(incidents) : [], now);
            File.Delete(incidents);
            return restored;
        }
        catch (InvalidDataException damage)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                incidents,
                damage.Message,
                $"Use an intact backup, or remove {FileName} from the archive. Restore it into an empty folder.",
                damage);
        }
    }

    private static byte[] Add(byte[] backup, byte[] incidents)
    {
        using MemoryStream packed = new();
        using (GZipStream zip = new(packed, CompressionLevel.Optimal, leaveOpen: true))
        using (TarWriter tar = new(zip))
        {
            using GZipStream unzip = new(new MemoryStream(backup), CompressionMode.Decompress);
            using TarReader entries = new(unzip);
            while (entries.GetNextEntry(copyData: true) is { } entry)
            {
                tar.WriteEntry(entry);
            }

            tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, FileName)
            {
                DataStream = new MemoryStream(incidents),
                Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            });
        }

        return packed.ToArray();
    }
}
