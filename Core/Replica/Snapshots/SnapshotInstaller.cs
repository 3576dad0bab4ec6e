using System.Collections.Immutable;
using Cloud.Settlement.L1;
using Cloud.Silo.Rollups;

namespace Cloud.Replica.Snapshots;

/// <summary>Creates a node's folders from the newest snapshot that L1 vouches for.</summary>
/// <remarks>
/// L1's proof names a checkpoint, the checkpoint a block, and the block a state root, which the rebuilt trie must have.
/// </remarks>
/// <param name="store">The store, which is not trusted.</param>
/// <param name="deployment">The rollup.</param>
/// <param name="client">L1.</param>
public sealed class SnapshotInstaller(SnapshotStore store, RollupDeployment deployment, IL1Client client)
{
    /// <summary>Told why a snapshot is skipped for an older one; null for nobody.</summary>
    public Action<string>? Skipped { get; init; }

    /// <summary>The newest checkpoint whose snapshot may be used. A chain can end below its proven tip.</summary>
    public ulong LastCheckpoint { get; init; } = ulong.MaxValue;

    /// <summary>Creates those of a node's folders for the replica and the prover that do not exist.</summary>
    /// <param name="dataFolder">The data folder.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <returns>The snapshot that was used.</returns>
    /// <exception cref="SnapshotException">The store has no usable snapshot, or a disk or L1 fails.</exception>
    public Task<SnapshotManifest> InstallNodeAsync(string dataFolder, CancellationToken cancellationToken = default) =>
        InstallAsync(StartFolders.OfNode(dataFolder), cancellationToken);

    /// <summary>Creates a follower's state folder.</summary>
    /// <param name="folder">The folder, which does not exist.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <returns>The snapshot that was used.</returns>
    /// <exception cref="SnapshotException">The store has no usable snapshot, or a disk or L1 fails.</exception>
    public Task<SnapshotManifest> InstallStateAsync(string folder, CancellationToken cancellationToken = default) =>
        InstallAsync(new StartFolders(folder, null), cancellationToken);

    private async Task<SnapshotManifest> InstallAsync(StartFolders folders, CancellationToken token)
    {
        ImmutableArray<SnapshotManifest> snapshots = await store.ListAsync(token).ConfigureAwait(false);
        for (int i = 0; i < snapshots.Length; i++)
        {
            try
            {
                await InstallAsync(snapshots[i], folders, token).ConfigureAwait(false);
                return snapshots[i];
            }
            catch (InvalidDataException bad)
            {
                string what = $"The snapshot of checkpoint {snapshots[i].Checkpoint} cannot be used: {bad.Message}.";
                if (i == snapshots.Length - 1)
                {
                    throw new SnapshotException(what, SnapshotStore.Replace, bad);
                }

                Skipped?.Invoke(what);
            }
            catch (SnapshotException unreadable) when (i < snapshots.Length - 1)
            {
                // The manifest may name a block that L1 does not serve.
                Skipped?.Invoke(unreadable.What);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw SnapshotException.From(failure);
            }
        }

        throw new SnapshotException(
            $"The store has no snapshot of the rollup {deployment.Genesis.Rollup}.",
            "Name the store that cloud snapshot create or Silo:Snapshots writes to, or go on without a snapshot.");
    }

    private async Task InstallAsync(SnapshotManifest manifest, StartFolders folders, CancellationToken token)
    {
        if (!manifest.Rollup.Equals(deployment.Genesis.Rollup.ToString(), StringComparison.OrdinalIgnoreCase))
        {
            throw new InvalidDataException("it belongs to another rollup");
        }

        if (manifest.Checkpoint > LastCheckpoint)
        {
            throw new InvalidDataException($"the chain has ended before it, with checkpoint {LastCheckpoint}");
        }

        ProvenCheckpoints.Proven proven =
            await new ProvenCheckpoints(client, deployment).FindAsync(manifest, token).ConfigureAwait(false)
            ?? throw new InvalidDataException("L1 has no final proof of that checkpoint");
        SnapshotBlocks blocks = SnapshotBlocks.Decode(
            await store.ReadPartAsync(manifest, 0, token).ConfigureAwait(false), proven.Header.BlockHash);
        IAsyncEnumerable<byte[]> parts = AsyncEnumerable.Range(1, manifest.Parts.Length - 1)
            .Select(async (int part, CancellationToken _) =>
                await store.ReadPartAsync(manifest, part, token).ConfigureAwait(false));
        await folders.CreateAsync(proven.Posted, proven.Header, blocks, parts).ConfigureAwait(false);
    }
}
