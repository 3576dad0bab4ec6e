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

        // A restored folder and an old copy get a new name, because they may lack keys that the former file has.
        string rollup = Uri.EscapeDataString(new DirectoryInfo(folder).Name);
        ulong since = RollupBackup.SignFrom(folder);
        string name = Invariant($"{Folder}/{rollup}-{deployment.Genesis.Rollup}-{deployment.Prover}-{since}.backup");
        byte[] content = BackupArchive.Seal(RollupBackup.Read(folder), seal);
        await store.WithinAsync(Patience, TimeProvider.System, ended => store.WriteAsync(name, content, ended), token)
            .ConfigureAwait(false);
        _copied = changed;
    }
}
