using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Cloud.Settlement.Deployment;
using Cloud.Storage;

namespace Cloud.Silo.Fleet;

/// <summary>
/// What a rollup takes along when it leaves a fleet: its backup, and in the same archive its API keys, usage,
/// web-hooks, audit log and mempool. <c>cloud restore</c> reads the backup's part alone.
/// </summary>
internal static class RollupHandover
{
    public const string KeysFile = "api-keys.json";
    public const string UsageFile = "usage.json";
    public const string WebhooksFile = "webhooks.json";
    public const string AuditFile = "audit.jsonl";

    /// <summary>Most bytes of the archive.</summary>
    public const int MaxLength = 32 << 20;

    private const int MaxEntryLength = 64 << 20;

    // The audit log only grows. Its older lines stay in the removed folder.
    private const int MaxAuditLength = 4 << 20;

    private static readonly string[] Files = [KeysFile, UsageFile, WebhooksFile, AuditFile, HandedOverPool.FileName];

    /// <summary>Packs a rollup that has stopped.</summary>
    /// <exception cref="StorageException">The folder holds no rollup, or too much.</exception>
    public static byte[] Pack(string folder, HandedOverPool pool)
    {
        using MemoryStream packed = new();
        using (GZipStream zip = new(packed, CompressionLevel.Optimal, leaveOpen: true))
        using (TarWriter tar = new(zip))
        {
            using GZipStream backup = new(new MemoryStream(RollupBackup.Read(folder)), CompressionMode.Decompress);
            using TarReader entries = new(backup);
            while (entries.GetNextEntry(copyData: true) is { } entry)
            {
                tar.WriteEntry(entry);
            }

            foreach (string name in Files)
            {
                if (ContentOf(name, folder, pool) is { } content)
                {
                    tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name)
                    {
                        DataStream = content.Length <= MaxEntryLength
                            ? new MemoryStream(content)
                            : throw TooLong(name, MaxEntryLength),
                        Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
                    });
                }
            }
        }

        return packed.Length <= MaxLength ? packed.ToArray() : throw TooLong(HandedOverPool.FileName, MaxLength);
    }

    /// <summary>Writes into a folder what an archive has beside the backup.</summary>
    /// <param name="file">An archive that <see cref="RollupBackup.Restore"/> has read.</param>
    /// <param name="folder">The data folder.</param>
    /// <exception cref="StorageException">An entry is too long or damaged.</exception>
    public static void Unpack(string file, string folder)
    {
        using GZipStream zip = new(File.OpenRead(file), CompressionMode.Decompress);
        using TarReader tar = new(zip);
        while (tar.GetNextEntry(copyData: false) is { } entry)
        {
            if (Files.Contains(entry.Name) && entry.DataStream is { } data)
            {
                byte[] content = entry.Length <= MaxEntryLength
                    ? new byte[entry.Length]
                    : throw TooLong(entry.Name, MaxEntryLength);
                data.ReadExactly(content);
                DurableFile.Write(Path.Combine(folder, entry.Name), content, isPrivate: true);
            }
        }

        _ = HandedOverPool.Load(folder);
    }

    private static byte[]? ContentOf(string name, string folder, HandedOverPool pool)
    {
        string file = Path.Combine(folder, name);
        if (name == HandedOverPool.FileName)
        {
            return pool.Transactions.Count > 0 ? pool.Encode() : null;
        }

        if (!File.Exists(file))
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
