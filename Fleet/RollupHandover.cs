using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Cloud.Deployment.Folders;
using Cloud.Gateway.Status;
using Cloud.Silo.Tenants;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>
/// What a rollup takes along when it leaves a fleet: its backup, and in the same archive its audit file, its mempool,
/// and the files of an earlier release that it may not have imported yet. <c>cloud restore</c> reads the backup alone.
/// </summary>
internal static class RollupHandover
{
    public const string KeysFile = "api-keys.json";
    public const string UsageFile = "usage.json";
    public const string WebhooksFile = "webhooks.json";
    public const string AuditFile = "audit.jsonl";

    /// <summary>Most bytes of the archive.</summary>
    public const int MaxLength = 32 << 20;

    // A restore unpacks at most 64 MiB, the headers of the entries included.
    private const int MaxContentLength = 63 << 20;

    // The audit log only grows. Its older lines stay in the removed folder.
    private const int MaxAuditLength = 4 << 20;

    private static readonly string[] Files = [KeysFile, UsageFile, WebhooksFile, AuditFile, HandedOverPool.FileName];

    /// <summary>Packs a rollup that has stopped.</summary>
    /// <exception cref="StorageException">The folder holds no rollup, or too much.</exception>
    /// <remarks>L1 has all that a drained one has promised, so its next host may have another archive.</remarks>
    public static byte[] Pack(string folder, HandedOverPool pool, bool isDrained, Action<string> warn)
    {
        using MemoryStream packed = new();
        using (GZipStream zip = new(packed, CompressionLevel.Optimal, leaveOpen: true))
        using (TarWriter tar = new(zip))
        {
            using GZipStream backup = new(
                new MemoryStream(IncidentBackup.Read(folder, warn)), CompressionMode.Decompress);
            using TarReader entries = new(backup);
            long length = 0;
            while (entries.GetNextEntry(copyData: true) is { } entry)
            {
                if (!isDrained || entry.Name != RollupBackup.ArchiveFile)
                {
                    length += entry.Length;
                    tar.WriteEntry(entry);
                }
            }

            foreach (string name in Files)
            {
                if (ContentOf(name, folder, pool) is { } content)
                {
                    tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name)
                    {
                        DataStream = (length += content.Length) <= MaxContentLength
                            ? new MemoryStream(content)
                            : throw TooLong(name, MaxContentLength),
                        Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
                    });
                }
            }
        }

        return packed.Length <= MaxLength ? packed.ToArray() : throw TooLong(HandedOverPool.FileName, MaxLength);
    }

    /// <summary>Makes a data folder of an archive, and checks what the rollup will read at its start.</summary>
    /// <exception cref="StorageException">The file is no backup, or an entry is damaged.</exception>
    public static RollupDeployment Unpack(string file, string folder, DateTimeOffset now, string? password = null)
    {
        (RollupDeployment deployment, _) = IncidentBackup.Restore(file, folder, now, Files, password);
        _ = HandedOverPool.Load(folder);
        _ = HostedTerms.Load(folder);
        _ = TenantBackup.Load(Path.Combine(folder, RollupBackup.TenantsFile));
        return deployment;
    }

    /// <summary>Makes the API keys of an unpacked archive wait for a rotation, since some may be deleted.</summary>
    public static void ForgetSecrets(string folder)
    {
        _ = TenantBackup.ForgetSecrets(Path.Combine(folder, RollupBackup.TenantsFile));
        File.Delete(Path.Combine(folder, KeysFile));
    }

    private static byte[]? ContentOf(string name, string folder, HandedOverPool pool)
    {
        string file = Path.Combine(folder, name);
        if (name == HandedOverPool.FileName)
        {
            return pool.Transactions.Count + pool.Dropped.Count > 0 ? pool.Encode() : null;
        }

        // The tenants' file has the imported webhooks, and only there does the password protect their secrets.
        if (!File.Exists(file) || (name == WebhooksFile && File.Exists(Path.Combine(folder, RollupBackup.TenantsFile))))
        {
            return null;
        }

        string text = DurableFile.Read(file);
        return Encoding.UTF8.GetBytes(name == AuditFile && text.Length > MaxAuditLength
            ? text[(text.IndexOf('\n', text.Length - MaxAuditLength) + 1)..]
            : text);
    }

    private static StorageException TooLong(string name, int limit) => new(
        StorageFault.InputOutput,
        name,
        $"It does not fit the {limit >> 20} MiB that a move allows.",
        "If it is the mempool, wait until its transactions have run or expired, or leave them behind with --force.");
}
