using System.Collections.Immutable;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Sites;
using Cloud.Deployment.Folders;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Gateway.Status;
using Cloud.L1.Client;
using Cloud.Replica.Blocks;
using Cloud.Replica.Snapshots;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Storage;

namespace Cloud.Cli.Diagnosis;

/// <summary>Rebuilds the chain from what a lost machine leaves: the backup, its password, the archive and L1.</summary>
/// <remarks>It signs nothing and takes no lease, so the node keeps running.</remarks>
/// <param name="terminal">Has the clock.</param>
/// <param name="site">Has the backup and the archive's address.</param>
/// <param name="password">Opens the backup's keys.</param>
/// <param name="l1">L1.</param>
internal sealed class RestoreRehearsal(Terminal terminal, Site site, string? password, IL1Client l1)
{
    private static readonly TimeSpan LongestStandstill = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Restores into a scratch folder, which it deletes, and executes the chain up to a block.</summary>
    /// <returns>The newest block that it has rebuilt.</returns>
    /// <exception cref="SettingException">A restore would fail.</exception>
    /// <exception cref="StorageException">The backup or the archive cannot be read.</exception>
    public async Task<(ulong Number, Hash256 Hash)> RunAsync(ulong block, CancellationToken token)
    {
        // The running node must keep its room: as much again as the copy takes.
        long needed = 2 * new DirectoryInfo(site.Data).EnumerateFiles("*", SearchOption.AllDirectories)
            .Sum(static file => file.Exists ? file.Length : 0);
        if (new DriveInfo(site.Data).AvailableFreeSpace < needed)
        {
            throw new SettingException(
                FormattableString.Invariant($"the rehearsal of a restore needs {needed >> 20} MiB of free disk"),
                "make room, or restore the backup on another machine");
        }

        // Beside the data folder, since the state can be too large for the folder of temporary files.
        string scratch = site.In($"restore-{Guid.NewGuid():N}");
        Site.MakeFolder(scratch);
        try
        {
            (RollupDeployment deployment, _) =
                IncidentBackup.Restore(site.Backup, scratch, terminal.Time.GetUtcNow(), [], password);
            _ = RollupKeys.Peek(Path.Combine(scratch, RollupKeys.FileName), password);
            if (!RollupKeys.Includes(KeysIn(scratch), KeysIn(site.Data), password))
            {
                throw new SettingException(
                    $"{site.Backup} lacks a key that the node has", "replace it with cloud backup, and copy it again");
            }

            ArchiveStore archive = ArchiveStore.Open(site.Archive!);
            string state = await InstallAsync(archive, deployment, scratch, token);
            using WorldState world = RebuiltRollup.OpenWorld(state, deployment.Genesis);

            // Without a beacon node, as after L1 has pruned the blobs.
            Follower follower = RebuiltRollup.Follow(
                deployment, l1, new BlobArchive(archive, null), world, new SenderCache(), terminal.Time);
            await FollowAsync(follower, block, token);
            return (follower.Tip.LastBlock.Number, follower.Tip.BlockHash);
        }
        finally
        {
            Directory.Delete(scratch, recursive: true);
        }
    }

    private static string KeysIn(string folder) => DurableFile.Read(Path.Combine(folder, RollupKeys.FileName));

    /// <summary>The folder of the state. As a node does, it begins with block 0 if no snapshot is of use.</summary>
    private async Task<string> InstallAsync(
        ArchiveStore archive, RollupDeployment deployment, string scratch, CancellationToken token)
    {
        try
        {
            string state = Path.Combine(scratch, "snapshot");
            SnapshotStore store = new(archive, deployment.Genesis.Rollup);
            _ = await new SnapshotInstaller(store, deployment, l1) { Skipped = terminal.Warn }
                .InstallStateAsync(state, token);
            return state;
        }
        catch (SnapshotException)
        {
            return Path.Combine(scratch, "genesis");
        }
    }

    private async Task FollowAsync(Follower follower, ulong block, CancellationToken token)
    {
        Standstill standstill = new(terminal.Time, LongestStandstill);
        while (follower.View is null || follower.Tip.LastBlock.Number < block)
        {
            ImmutableArray<FollowerEvent> events = await follower.StepAsync(token);
            string? obstacle =
                events.OfType<FollowerEvent.Waiting>().FirstOrDefault()?.Message ?? follower.Halt?.Reason;

            // L1's new blocks are no progress once its old ones are read.
            FollowerProgress at = follower.Progress;
            if (standstill.IsOver((at.Number, follower.View is null ? at.L1Block : 0)))
            {
                throw new SettingException(
                    $"a restore stops after block {at.Block}: {obstacle ?? "L1 shows no later checkpoint"}",
                    "check that the archive is the node's, and fetch missing blobs from another node's archive");
            }

            if (obstacle is not null || events.IsEmpty)
            {
                await Task.Delay(Pause, terminal.Time, token);
            }
        }
    }
}
