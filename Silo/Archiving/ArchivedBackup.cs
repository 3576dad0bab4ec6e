using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Settlement.BlobStores;
using static System.FormattableString;

namespace Cloud.Silo.Archiving;

/// <summary>Keeps an encrypted backup in the archive, so that no disk has the only copy of a key.</summary>
/// <param name="store">The archive.</param>
/// <param name="folder">The data folder.</param>
/// <param name="deployment">Its rollup.</param>
/// <param name="seal">Encrypts the whole backup, because provers and claimants get copies of the archive.</param>
internal sealed class ArchivedBackup(ArchiveStore store, string folder, RollupDeployment deployment, PasswordSeal seal)
    : IDutyService
{
    internal const string Folder = "backups";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private DateTime _copied;

    public IEnumerable<DutyLoop> Loops() =>
    [
        DutyLoop.Every("archive-backup", Interval, TimeProvider.System, CopyAsync)
            with { Alarm = NodeArchive.NotArchived },
    ];

    internal async Task CopyAsync(CancellationToken token)
    {
        DateTime changed = RollupBackup.ChangedAt(folder);
        if (changed == _copied)
        {
            return;
        }

        // A restored folder, and one with other keys, get a new name, because they may lack keys of the former file.
        byte[] backup = RollupBackup.Read(folder);
        string rollup = Uri.EscapeDataString(new DirectoryInfo(folder).Name);
        ulong since = RollupBackup.SignFrom(folder);
        string name = Invariant($"{Folder}/{rollup}-{deployment.Genesis.Rollup}-{since}-{KeysOf(backup)}.backup");
        byte[] content = BackupArchive.Seal(backup, seal);
        await store.WithinAsync(Patience, TimeProvider.System, ended => store.WriteAsync(name, content, ended), token)
            .ConfigureAwait(false);
        _copied = changed;
    }

    /// <summary>A short hash of the rollup's keys and the sponsor's, as they are stored.</summary>
    private string KeysOf(byte[] backup)
    {
        Dictionary<string, byte[]> files = BackupArchive.Read(
            folder, () => new MemoryStream(backup), null, [RollupKeys.FileName], [RollupBackup.TenantsFile]);
        JsonNode? sponsor = files.TryGetValue(RollupBackup.TenantsFile, out byte[]? tenants)
            ? JsonNode.Parse(tenants)?["sponsor"]?["state"]?["secret"]
            : null;
        byte[] hash = SHA256.HashData([.. files[RollupKeys.FileName], .. Encoding.UTF8.GetBytes($"{sponsor}")]);
        return Convert.ToHexStringLower(hash, 0, 4);
    }
}
