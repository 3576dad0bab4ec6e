using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Cloud.Protocol.Time;
using Cloud.Storage;

namespace Cloud.Deployment.Folders;

/// <summary>What of a data folder cannot be had from anywhere else, in one file: the rollup's keys, what was fixed at its deployment, and what hosted validators have cost. One copy is good until a validator is added; the chain comes back from L1 and its blobs.</summary>
public static class RollupBackup
{
    /// <summary>Name of the file of a data folder with what hosted validators have cost, where there are such.</summary>
    public const string PaymentsFile = "validators.json";

    /// <summary>Name of the node's copy of its API keys, usage, webhooks and audit, where there is one.</summary>
    public const string TenantsFile = "tenants.json";

    /// <summary>Name of the file by which a folder and its archive know each other.</summary>
    internal const string ArchiveFile = "archive.json";

    // A host cannot start a customer's node without them.
    internal const string HostingFile = "hosting.json";
    internal const string BuilderSecretFile = "builder-secret.hex";

    private const string SignFromFile = "sign-from.json";
    private static readonly string[] Files = [RollupKeys.FileName, .. RollupDeployment.FileNames];
    private static readonly string[] Optional =
        [PaymentsFile, TenantsFile, HostingFile, BuilderSecretFile, ArchiveFile];

    /// <summary>Writes a backup. A file may be the only copy of a key, so none may be lost by this.</summary>
    /// <param name="file">The backup's file.</param>
    /// <param name="backup">Its new content.</param>
    /// <param name="password">Opens encrypted keys to compare them, if they have changed; null for none.</param>
    /// <exception cref="StorageException">The file holds something else, or cannot be written.</exception>
    internal static void Write(string file, byte[] backup, string? password)
    {
        if (new FileInfo(file) is { Exists: true, Length: > 0 } && FindLoss(file, backup, password) is { } loss)
        {
            throw new StorageException(
                StorageFault.AccessDenied, file, $"The file is not replaced. {loss}", "Name a new file.");
        }

        DurableFile.Write(file, backup, isPrivate: true);
    }

    /// <summary>Reads a rollup into a backup. The process that runs it may go on.</summary>
    /// <param name="dataFolder">Its data folder.</param>
    /// <returns>What a backup's file holds.</returns>
    /// <exception cref="StorageException">The folder holds no rollup.</exception>
    public static byte[] Read(string dataFolder)
    {
        if (RollupDeployment.Load(dataFolder) is null)
        {
            throw new StorageException(StorageFault.InputOutput, dataFolder, "The folder holds no rollup.", "Name the data folder of a rollup with --data.");
        }

        using MemoryStream packed = new();
        using (GZipStream zip = new(packed, CompressionLevel.SmallestSize, leaveOpen: true))
        using (TarWriter tar = new(zip))
        {
            foreach (string name in Files.Concat(Optional.Where(name => File.Exists(Path.Combine(dataFolder, name)))))
            {
                byte[] content = Encoding.UTF8.GetBytes(DurableFile.Read(Path.Combine(dataFolder, name)));
                tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content), Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite });
            }
        }

        return packed.ToArray();
    }

    /// <summary>Makes a data folder of a backup. Its validators sit out every slot that they may have signed elsewhere.</summary>
    /// <param name="file">The backup.</param>
    /// <param name="dataFolder">A folder that holds no rollup.</param>
    /// <param name="now">The time. Whoever runs the rollup elsewhere has stopped before it.</param>
    /// <param name="further">Names of further files that the archive may have beside the backup's.</param>
    /// <param name="password">Opens an encrypted backup, and encrypts plain keys of a rollup on a public L1.</param>
    /// <returns>The rollup, and the first slot in which it signs.</returns>
    /// <exception cref="StorageException">The file is no backup, or the folder holds a rollup.</exception>
    public static (RollupDeployment Deployment, ulong SignFrom) Restore(
        string file, string dataFolder, DateTimeOffset now, IEnumerable<string> further, string? password = null)
    {
        ArgumentNullException.ThrowIfNull(file);
        using DirectoryLock folder = DirectoryLock.Take(dataFolder);
        if (Array.Find(Files, name => File.Exists(Path.Combine(dataFolder, name))) is { } found)
        {
            throw new StorageException(StorageFault.AccessDenied, Path.Combine(dataFolder, found), "The folder holds a rollup.", "Name another folder with --data.");
        }

        Dictionary<string, byte[]> entries = BackupArchive.Read(file, password, Files, [.. Optional, .. further]);
        entries[RollupKeys.FileName] = RollupKeys.ToStore(L1ChainIdIn(entries), entries[RollupKeys.FileName], password);

        // A file without a slot is refused at the start: a restore that is interrupted leaves no keys that sign.
        DurableFile.Write(Path.Combine(dataFolder, SignFromFile), "{}"u8.ToArray());
        foreach ((string name, byte[] content) in entries)
        {
            DurableFile.Write(Path.Combine(dataFolder, name), content, !RollupDeployment.FileNames.Contains(name));
        }

        RollupDeployment deployment = RollupDeployment.Load(dataFolder)!;
        deployment.CheckGenesis(dataFolder);
        return (deployment, WriteSignFrom(dataFolder, deployment.Genesis.Timing, now, atLeast: 0));
    }

    /// <summary>When a file that a backup holds was last written.</summary>
    internal static DateTime ChangedAt(string dataFolder) =>
        Files.Concat(Optional).Max(name => File.GetLastWriteTimeUtc(Path.Combine(dataFolder, name)));

    /// <summary>Makes a folder's validators sit out every slot that they may have signed, as after a restore.</summary>
    /// <param name="dataFolder">The data folder of a rollup that no process runs.</param>
    /// <param name="now">The present.</param>
    /// <returns>The first slot in which they sign. It is never lower than before.</returns>
    /// <exception cref="StorageException">A file is damaged, or cannot be written.</exception>
    public static ulong SitOut(string dataFolder, DateTimeOffset now) =>
        WriteSignFrom(dataFolder, RollupDeployment.Load(dataFolder)!.Genesis.Timing, now, SignFrom(dataFolder));

    /// <summary>The first slot in which a folder's validators sign.</summary>
    /// <param name="dataFolder">The data folder.</param>
    /// <returns>0 where it was never restored.</returns>
    /// <exception cref="StorageException">The file is damaged.</exception>
    public static ulong SignFrom(string dataFolder)
    {
        string file = Path.Combine(dataFolder, SignFromFile);
        try
        {
            return File.Exists(file) ? JsonElement.Parse(DurableFile.Read(file)).GetProperty("slot").GetUInt64() : 0;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new StorageException(StorageFault.CorruptFile, file, "The file does not say from which slot on the validators sign.", "Restore the backup into another folder.", exception);
        }
    }

    private static ulong L1ChainIdIn(Dictionary<string, byte[]> entries)
    {
        try
        {
            return JsonElement.Parse(entries[RollupDeployment.FileNames[0]]).GetProperty("l1ChainId").GetUInt64();
        }
        catch (Exception exception)
            when (exception is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                RollupDeployment.FileNames[0],
                "The file of the backup names no L1.",
                "Use another backup.",
                exception);
        }
    }

    private static string? FindLoss(string file, byte[] backup, string? password)
    {
        try
        {
            (string newer, string older) = (KeysIn(() => new MemoryStream(backup)), KeysIn(() => File.OpenRead(file)));
            return RollupKeys.Includes(newer, older, password) ? null : "It has keys that the new backup lacks.";
        }
        catch (StorageException unread)
        {
            return $"It may have keys that the new backup lacks. {unread.Rule}";
        }

        string KeysIn(Func<Stream> open) => Encoding.UTF8.GetString(
            BackupArchive.Read(file, open, new PasswordSeal(password ?? ""), Files, [])[RollupKeys.FileName]);
    }

    private static ulong WriteSignFrom(string dataFolder, ConsensusTiming timing, DateTimeOffset now, ulong atLeast)
    {
        // No committee is drawn before genesis, so nothing is signed by then.
        ulong slot = now < timing.Genesis
            ? atLeast
            : Math.Max(atLeast, ConsensusTimetable.Create(timing).OrThrow().FirstUnsignedSlotAt(now));
        DurableFile.Write(Path.Combine(dataFolder, SignFromFile), JsonSerializer.SerializeToUtf8Bytes(new { slot }));
        return slot;
    }
}
