using Cloud.Deployment.Folders;
using Cloud.Duties.Alarms;
using Cloud.Settlement.BlobStores;
using Cloud.Silo.Archiving;
using Cloud.Silo.Providers;
using Cloud.Silo.Rollups;
using Cloud.Silo.Tenants;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Silo.Hosting;

/// <summary>Opens a host's archive before anything signs, and gives its lease back after all has stopped.</summary>
/// <param name="options">How the process is set up.</param>
/// <param name="silo">Its settings.</param>
/// <param name="deployment">Its rollup.</param>
/// <param name="clock">The clock by which slots are counted.</param>
internal sealed class HostArchive(
    RollupHostOptions options, SiloOptions silo, RollupDeployment deployment, TimeProvider clock) : IAsyncDisposable
{
    private ArchiveLease? _lease;

    /// <summary>Null for a cluster, whose silos all have the keys, and for a password that is too short.</summary>
    internal ArchivedBackup? Backup { get; private set; }

    private string Folder => options.DataFolder;

    private bool HasSignatures => Directory.Exists(Path.Combine(Folder, LocalProviders.Folder));

    public async ValueTask DisposeAsync()
    {
        await (_lease?.ReleaseAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        _lease?.Dispose();
    }

    /// <summary>Null for a node that has no archive, and needs none.</summary>
    /// <exception cref="RollupStartException">It needs one.</exception>
    /// <exception cref="StorageException">The archive cannot be used, or another copy of the node runs.</exception>
    internal async Task<NodeArchive?> OpenAsync(bool signs, AlarmRegistry alarms, CancellationToken token)
    {
        if (options.Blobs is not { } address)
        {
            return !signs || RollupPlan.IsDevelopmentChain(deployment.L1ChainId) ? null
                : throw new RollupStartException(
                    "A node with validators needs an archive on a public L1, or a lost disk would end the rollup.",
                    $"Name one outside the data folder's file system with --blobs: {ArchiveStore.Forms}.");
        }

        // A cluster inside one process has no store that outlives it.
        ArchiveStore store = ArchiveStore.Open(address);
        if (signs && silo.AddProviders is null)
        {
            await ArchiveCheck.PatientlyAsync(
                () => ArchiveCheck.RunAsync(store, Folder, deployment.L1ChainId, token),
                away => Say($"waiting for the archive {store.Address}: {away.Rule}"),
                token).ConfigureAwait(false);
            _lease = new(store, Lease.NameOf(deployment), deployment.Genesis.Timing.L1Slot, TimeProvider.System, Say);
        }

        FolderStore local = new(Path.Combine(Folder, NodeParts.BlobsFolder));
        NodeArchive archive =
            new(store, Lease.FolderOf(deployment), deployment.Genesis.Timing.Slot, local, _lease, alarms);

        // A silo takes the lease once it can read its cluster's store.
        if (_lease is not null && !silo.IsClustered)
        {
            Backup = PasswordSeal.IsLong(options.KeyPassword)
                ? new ArchivedBackup(store, Folder, deployment, options.KeyPassword)
                : null;
            await archive.OpenAsync(new FolderMarks(Folder, HasSignatures, () => CatchUpAsync(token)), Folder, token)
                .ConfigureAwait(false);
        }

        return archive;
    }

    /// <summary>Does for an old copy what <c>cloud restore</c> does. The sync brings its chain up to date.</summary>
    private async Task CatchUpAsync(CancellationToken token)
    {
        ulong from = RollupBackup.SitOut(Folder, clock.GetUtcNow());
        string[] waiting = Backup is null ? [] : await Backup.RecallAsync(token).ConfigureAwait(false);
        if (HasSignatures)
        {
            Say(Invariant($"the data folder is an old copy, and restores itself: its keys sign from slot {from} on"));
            waiting = TenantBackup.ForgetSecrets(Path.Combine(Folder, RollupBackup.TenantsFile));
        }

        if (waiting.Length > 0)
        {
            Say("these API keys may have been deleted since the copy, and work again after "
                + $"POST /operator/v1/keys/ID/rotate: {string.Join(", ", waiting)}");
        }
    }

    private void Say(string what) => options.Progress?.Invoke(what);
}
