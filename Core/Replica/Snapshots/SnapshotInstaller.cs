using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.Proving;

namespace Cloud.Replica.Snapshots;

/// <summary>Creates a node's replica, or a state alone, from a snapshot that L1 vouches for.</summary>
/// <remarks>
/// L1's proof names a checkpoint, the checkpoint a block, and the block a state root, which the rebuilt trie must have.
/// </remarks>
/// <param name="store">The store, which is not trusted.</param>
/// <param name="deployment">The rollup.</param>
/// <param name="client">L1.</param>
public sealed class SnapshotInstaller(SnapshotStore store, RollupDeployment deployment, IL1Client client)
{
    // A follower needs the blobs from its snapshot on, which beacon nodes keep for 18 days.
    private static readonly TimeSpan OldestForProver = TimeSpan.FromDays(7);

    /// <summary>Told why a snapshot is skipped for an older one; null for nobody.</summary>
    public Action<string>? Skipped { get; init; }

    /// <summary>The newest checkpoint whose snapshot may be used. A chain can end below its proven tip.</summary>
    public ulong LastCheckpoint { get; init; } = ulong.MaxValue;

    /// <summary>Whether the node has a prover, which may need an older snapshot than the newest.</summary>
    public bool Proves { get; init; } = true;

    /// <summary>Creates the folder of a node's replica, which does not exist.</summary>
    /// <param name="dataFolder">The data folder.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <returns>The snapshot that was used. A prover gets the newest recent one whose proof needs no check.</returns>
    /// <exception cref="SnapshotException">The store has no usable snapshot, or a disk or L1 fails.</exception>
    public async Task<SnapshotManifest> InstallNodeAsync(
        string dataFolder, CancellationToken cancellationToken = default)
    {
        StartFolder folder = StartFolder.OfNode(dataFolder);
        SnapshotManifest? older = Proves && deployment.Contract.HasVetoes
            ? await TryInstallOlderAsync(folder, cancellationToken).ConfigureAwait(false)
            : null;
        return older ?? await InstallAsync(folder, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Creates a follower's state folder.</summary>
    /// <param name="folder">The folder, which does not exist.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <returns>The snapshot that was used.</returns>
    /// <exception cref="SnapshotException">The store has no usable snapshot, or a disk or L1 fails.</exception>
    public Task<SnapshotManifest> InstallStateAsync(string folder, CancellationToken cancellationToken = default) =>
        InstallAsync(new StartFolder(folder, false), cancellationToken);

    /// <summary>A prover cannot check the proof of its snapshot, and would wait out that proof's period.</summary>
    /// <returns>Null if the newest snapshot is as good as any.</returns>
    private async Task<SnapshotManifest?> TryInstallOlderAsync(StartFolder folder, CancellationToken token)
    {
        ImmutableArray<SnapshotManifest> snapshots = await store.ListAsync(token).ConfigureAwait(false);
        try
        {
            if (snapshots.Length > 1 && await FindNewestToTrustAsync(snapshots, token).ConfigureAwait(false) is { } one
                && one != snapshots[0])
            {
                await InstallAsync(one, folder, token).ConfigureAwait(false);
                return one;
            }
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            Skipped?.Invoke($"The node cannot begin with an older snapshot: {failure.Message}");
        }

        return null;
    }

    private async Task<SnapshotManifest?> FindNewestToTrustAsync(
        ImmutableArray<SnapshotManifest> snapshots, CancellationToken token)
    {
        ProofReader reader = new(client, deployment.Genesis.Rollup);
        ulong now = await ReadTimeAsync(BlockTag.Latest).ConfigureAwait(false);
        foreach (SnapshotManifest one in snapshots)
        {
            if ((await reader.FindProofAsync(one.Checkpoint, token).ConfigureAwait(false))?.NeedsNoCheckAt(now) == true)
            {
                ulong posted = await ReadTimeAsync(BlockTag.Of(one.PostedIn)).ConfigureAwait(false);
                return posted + OldestForProver.TotalSeconds >= now ? one : null;
            }
        }

        return null;

        async Task<ulong> ReadTimeAsync(BlockTag block) =>
            (await client.GetBlockAsync(block, token).ConfigureAwait(false))?.Timestamp
            ?? throw new IOException("L1 lacks a block.");
    }

    private async Task<SnapshotManifest> InstallAsync(StartFolder folder, CancellationToken token)
    {
        ImmutableArray<SnapshotManifest> snapshots = await store.ListAsync(token).ConfigureAwait(false);
        for (int i = 0; i < snapshots.Length; i++)
        {
            try
            {
                await InstallAsync(snapshots[i], folder, token).ConfigureAwait(false);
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
            "Name the rollup's archive, or the store of cloud snapshot create, or go on without a snapshot.");
    }

    private async Task InstallAsync(SnapshotManifest manifest, StartFolder folder, CancellationToken token)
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
        if (deployment.Contract.HasVetoes && folder.IsReplica)
        {
            folder = folder with { Finalized = new BlockId(0, GenesisWorld.HashOf(deployment.Genesis)) };
        }

        await folder.CreateAsync(proven.Posted, proven.Header, blocks, parts).ConfigureAwait(false);
    }
}
