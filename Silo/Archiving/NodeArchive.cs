using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>Decides when a node's blobs and locks go to its archive. Thread-safe.</summary>
/// <remarks>Only lock votes and locks wait for the archive, and nothing does once it is known to be away.</remarks>
internal sealed class NodeArchive : ILockArchive
{
    private static readonly TimeSpan PruneInterval = TimeSpan.FromHours(1);

    private readonly ArchiveAccess _access;
    private readonly ArchivedBlobStore _blobs;
    private readonly TimeSpan _period;

    /// <param name="store">The archive.</param>
    /// <param name="folder">The installation's folder there.</param>
    /// <param name="slot">The rollup's slot.</param>
    /// <param name="local">The data folder's blobs.</param>
    /// <param name="lease">Null for a node that signs nothing. It keeps no locks.</param>
    /// <param name="alarms">The node's alarms.</param>
    internal NodeArchive(
        ArchiveStore store, string folder, TimeSpan slot, FolderStore local, ArchiveLease? lease, AlarmRegistry alarms)
    {
        BlobOutbox outbox = new(local, $"{local.Address}-to-archive");
        outbox.Open();
        (_access, _period) = (new ArchiveAccess(store, lease, alarms), lease?.Period ?? slot);
        _blobs = new ArchivedBlobStore(_access, local, outbox, _period, alarms);
        (Blobs, Locks) = (new BlobStorePair(outbox, _blobs), new ArchivedLocks(_access, $"{folder}/locks"));
    }

    internal ArchiveStore Store => _access.Store;

    internal ArchiveLease? Lease => _access.Lease;

    internal bool IsAway => _access.IsAway;

    /// <summary>The node's blobs: those of the data folder, and behind them those of the archive.</summary>
    internal IBlobStore Blobs { get; }

    internal ArchivedLocks Locks { get; }

    public async Task<bool> KeepAsync(LockedBlobs blobs, CancellationToken token) => Lease is null || (!IsAway
        && await _access.TryAsync(() => _blobs.SendAsync([.. blobs.VersionedHashes], token)).ConfigureAwait(false));

    public async Task<bool> KeepAsync(LockCertificate held, CancellationToken token) => Lease is null || Locks.Has(held)
        || (!IsAway && await _access.TryAsync(() => Locks.WriteAsync(held, token)).ConfigureAwait(false));

    /// <summary>Takes the lease, and then learns which locks the archive has.</summary>
    /// <exception cref="StorageException">Another copy runs, or the archive fails or is not this one's.</exception>
    internal async Task OpenAsync(ILeaseMarks marks, string dataFolder, CancellationToken token)
    {
        await Lease!.TakeAsync(marks, FolderMarks.HasUsedArchive(dataFolder), token).ConfigureAwait(false);
        FolderMarks.NoteArchive(dataFolder);
        await Locks.ListAsync(token).ConfigureAwait(false);
        _access.MarkOpen();
    }

    /// <summary>Renews the lease, sends what the archive lacks, and prunes both sides.</summary>
    internal IEnumerable<DutyLoop> Loops(ReplicaNode replica)
    {
        TimeProvider time = ArchiveAccess.Time;
        if (Lease is { } lease)
        {
            yield return DutyLoop.Every("renew-lease", _period, time, _access.RenewAsync);
            yield return DutyLoop.Once(
                "watch-lease", async token => replica.Fail(await lease.Lost.WaitAsync(token).ConfigureAwait(false)));
        }

        yield return DutyLoop.Every("fill-archive", _period, time, token => FillAsync(replica, token))
            with { WaitsFirst = true, Timeout = null };
        yield return DutyLoop.Every("prune-blobs", PruneInterval, time, token => PruneAsync(replica, token))
            with { Alarm = ArchiveAccess.NotArchived, Timeout = null };
    }

    private Task FillAsync(ReplicaNode replica, CancellationToken token) => _access.CatchUpAsync(async () =>
    {
        foreach (LockCertificate held in Lease is null ? [] : replica.View.Locks)
        {
            _ = Locks.Has(held) || await Locks.WriteAsync(held, token).ConfigureAwait(false);
        }

        await _blobs.SendAllAsync(token).ConfigureAwait(false);
        return true;
    });

    private async Task PruneAsync(ReplicaNode replica, CancellationToken token)
    {
        await _access.Opened.WaitAsync(token).ConfigureAwait(false);
        if (!IsAway)
        {
            await Locks.PruneAsync(replica.View.SettledSlot, token).ConfigureAwait(false);
            await _blobs.PruneAsync(token).ConfigureAwait(false);
        }
    }
}
