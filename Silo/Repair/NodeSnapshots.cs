using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Blocks;
using Cloud.Replica.Snapshots;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Joining;
using Cloud.Settlement.Watching;
using static System.FormattableString;

namespace Cloud.Silo.Repair;

/// <summary>A node's use of snapshots: it starts from one of its archive or of a peer, and writes new ones.</summary>
/// <param name="silo">The settings.</param>
/// <param name="archive">The node's archive; null for none.</param>
/// <param name="peers">Asked where the archive has no usable snapshot.</param>
/// <param name="deployment">The rollup.</param>
/// <param name="client">L1.</param>
/// <param name="time">The clock.</param>
internal sealed class NodeSnapshots(
    SiloOptions silo,
    INamedStore? archive,
    IReadOnlyList<PeerClient> peers,
    RollupDeployment deployment,
    IL1Client client,
    TimeProvider time)
{
    /// <summary>A restore executes the blocks of up to this time again, and those whose proof is still open.</summary>
    private static readonly TimeSpan LongestInterval = TimeSpan.FromHours(6);

    private static readonly AlarmKind Failed = new(
        "snapshot-failed", AlarmSeverity.Degraded, "Check the archive (--blobs), and its free space.");

    /// <inheritdoc cref="SnapshotInstaller.Proves"/>
    internal bool Proves { get; init; }

    /// <summary>The time between two snapshots. A young chain grows quickly for its size, so it gets more.</summary>
    private TimeSpan Interval => TimeSpan.FromTicks(Math.Clamp(
        (time.GetUtcNow() - deployment.Genesis.Timing.Genesis).Ticks / 8,
        Math.Min(deployment.Genesis.Timing.Slot.Ticks * 2, LongestInterval.Ticks),
        LongestInterval.Ticks));

    /// <summary>The copies of L1's old events that go with the snapshots: the archive's, and each peer's.</summary>
    internal static LogArchive[] LogsOf(INamedStore? archive, IReadOnlyList<PeerClient> peers) =>
        [.. SourcesOf(archive, peers).Select(static source => new LogArchive(source))];

    /// <summary>Creates a missing replica from the node's own old state, or else from a snapshot.</summary>
    /// <remarks>A snapshot can be of any age. Without either, the node executes L1's history.</remarks>
    /// <exception cref="RollupStartException">
    /// The store, L1 or the disk fails, or there is neither a snapshot nor that history: the next start may succeed.
    /// </exception>
    internal async Task InstallAsync(
        string dataFolder, IEnumerable<string> setAside, Action<string> say, CancellationToken cancellationToken)
    {
        if (Directory.Exists(Path.Combine(dataFolder, ReplicaFolder.Name)))
        {
            return;
        }

        List<string> faults = [];
        if (await TakeOwnStateAsync(dataFolder, setAside, faults, say, cancellationToken).ConfigureAwait(false)
            is { } own)
        {
            say(Invariant($"The node begins with its own state of the proven checkpoint {own}."));
            return;
        }

        // A snapshot has only its own state, so an archive takes one only if it cannot begin at block 0.
        if (silo.Archive && await HasHistoryAsync(dataFolder, cancellationToken).ConfigureAwait(false))
        {
            say("Silo:Archive is set, so the node executes the chain from block 0.");
            return;
        }

        if (silo.Archive && faults is [var unanswered])
        {
            throw new RollupStartException(
                $"{unanswered} A start from a snapshot would lose the archive's old states.",
                "Check --l1 and start again, or start once without Silo:Archive to give them up.");
        }

        foreach (INamedStore source in SourcesOf(archive, peers))
        {
            PeerUrl? peer = (source as PeerClient)?.Url;
            SnapshotStore store = new(source, deployment.Genesis.Rollup);
            try
            {
                SnapshotInstaller installer = new(store, deployment, client) { Skipped = say, Proves = Proves };
                SnapshotManifest used =
                    await installer.InstallNodeAsync(dataFolder, cancellationToken).ConfigureAwait(false);
                say(Invariant($"starting from the snapshot of checkpoint {used.Checkpoint}, which L1 has proven"));
                return;
            }
            catch (SnapshotException unusable) when (peer is not null || !unusable.IsTransient)
            {
                // A peer that is down must not keep the node from starting.
                faults.Add(peer is null ? unusable.What : $"No snapshot from {peer}. {unusable.What}");
            }
            catch (SnapshotException transient)
            {
                throw new RollupStartException(transient.What, transient.Remedy, transient);
            }
        }

        if (faults.Count == 0)
        {
            return;
        }

        // Folders that begin at block 0 would keep every later start from trying a snapshot.
        string why = string.Join(' ', faults);
        if (!await HasHistoryAsync(dataFolder, cancellationToken).ConfigureAwait(false))
        {
            throw new RollupStartException(
                $"{why} L1 lacks the block of the deployment, so the node cannot begin at block 0.",
                "Name an archive with a good snapshot in --blobs, or add an L1 with full history to --l1.");
        }

        say($"{why} The node executes the chain from block 0.");
    }

    /// <summary>The loop that writes a snapshot whenever the archive's newest is old.</summary>
    /// <param name="storage">The node's storage.</param>
    /// <param name="watcher">The node's watcher.</param>
    /// <param name="isDuty">Whether this process is the one of its cluster that does it.</param>
    /// <param name="alarms">The node's alarms.</param>
    internal DutyLoop Schedule(DiskChainStorage storage, StoredWatcher watcher, Func<bool> isDuty, AlarmRegistry alarms)
    {
        SnapshotStore store = new(archive!, deployment.Genesis.Rollup);
        SnapshotWriter writer = new(store, deployment, client, time);
        return new(new DutyKind("write-snapshot"), WriteAsync, token => Task.Delay(Interval / 4, time, token))
        {
            WaitsFirst = true,
            Alarm = Failed,
            Timeout = null,
        };

        async Task WriteAsync(CancellationToken token)
        {
            try
            {
                if (isDuty() && IsDue(await store.ListAsync(token).ConfigureAwait(false)))
                {
                    _ = await writer.CreateAsync(storage, watcher, token).ConfigureAwait(false);
                }

                alarms.Clear(Failed);
            }
            catch (SnapshotException failure)
            {
                alarms.Raise(Failed, $"No snapshot was written: {PublicCause.Of(failure)}.", exception: failure);
            }
        }
    }

    private static INamedStore[] SourcesOf(INamedStore? archive, IReadOnlyList<PeerClient> peers) =>
        archive is null ? [.. peers] : [archive, .. peers];

    private async Task<bool> HasHistoryAsync(string dataFolder, CancellationToken token)
    {
        if (await client.GetBlockAsync(BlockTag.Of(deployment.DeploymentBlock), token).OrDefaultAsync()
            .ConfigureAwait(false) is not null)
        {
            return true;
        }

        using StoredWatcher? watcher = OpenWatcher(dataFolder);
        return watcher is { HasDeployment: true };
    }

    private async Task<ulong?> TakeOwnStateAsync(
        string folder, IEnumerable<string> setAside, List<string> faults, Action<string> say, CancellationToken token)
    {
        using StoredWatcher? watcher = OpenWatcher(folder);
        OwnState own = new(folder, watcher, new ProvenCheckpoints(client, deployment), say)
        {
            ArchiveUpTo = silo.Archive ? proven => FindSafeAsync(proven, say, token) : null,
        };
        ulong? taken = await own.TryInstallAsync(setAside, token).ConfigureAwait(false);
        if (own.Unanswered is { } failure)
        {
            faults.Add(failure.What);
        }

        return taken;
    }

    private async Task<ulong> FindSafeAsync(ulong proven, Action<string> say, CancellationToken token)
    {
        try
        {
            ulong now = (ulong)time.GetUtcNow().ToUnixTimeSeconds();
            return await StartPoint.FindLastSafeAsync(deployment, client, proven, 0, now, token).ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            say($"L1 does not say which proofs a veto can take back, so the newest is taken: {failure.Message}");
            return proven;
        }
    }

    private StoredWatcher? OpenWatcher(string dataFolder) =>
        Path.Combine(dataFolder, StoredWatcher.FolderName) is var folder && Directory.Exists(folder)
            ? StoredWatcher.Open(folder, client, RebuiltRollup.WatcherOptionsOf(deployment))
            : null;

    private bool IsDue(ImmutableArray<SnapshotManifest> snapshots) =>
        snapshots.IsEmpty || (time.GetUtcNow() - snapshots[0].CreatedAt).Duration() >= Interval;
}
