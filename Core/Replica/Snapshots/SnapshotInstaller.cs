using System.Collections.Immutable;
using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Protocol.Messages;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Journaling;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1;
using Cloud.Settlement.Watching;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Cloud.Storage.Journals;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Replica.Snapshots;

/// <summary>Creates a node's folders from the newest snapshot that L1 vouches for.</summary>
/// <remarks>
/// L1's proof names a checkpoint, the checkpoint a block, and the block a state root, which the rebuilt trie must
/// have. The folders are built under another name and renamed last, so a bad snapshot leaves nothing behind.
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
        InstallAsync(
            Path.Combine(dataFolder, ReplicaFolder.FollowerName),
            Path.Combine(dataFolder, ReplicaFolder.Name),
            cancellationToken);

    /// <summary>Creates a follower's state folder.</summary>
    /// <param name="folder">The folder, which does not exist.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <returns>The snapshot that was used.</returns>
    /// <exception cref="SnapshotException">The store has no usable snapshot, or a disk or L1 fails.</exception>
    public Task<SnapshotManifest> InstallStateAsync(string folder, CancellationToken cancellationToken = default) =>
        InstallAsync(folder, null, cancellationToken);

    /// <summary>Writes the journal of a replica whose stored blocks end with a proven checkpoint.</summary>
    internal static async Task WriteJournalAsync(string replica, PostedCheckpoint posted, CheckpointHeader header)
    {
        ChainStart start = new(
            new BlockId(header.FirstBlock + header.Chunks - 1, header.BlockHash),
            header.Slot,
            posted.Number,
            posted.Block,
            CheckpointHash: header.Hash,
            InHash: header.InHash);
        NodeRecord first =
            new NodeRecord.Rebase(DateTimeOffset.FromUnixTimeSeconds((long)posted.Timestamp), start, 0, []);
        Journal journal =
            Journal.Open(ReplicaFolder.JournalOf(replica), NodeRecord.Options, out _);
        await using (journal.ConfigureAwait(false))
        {
            _ = await journal.AppendAsync(NodeRecordCodec.Encode(first, static _ => 0)).ConfigureAwait(false);
        }
    }

    private static async Task WriteReplicaAsync(
        string replica, string state, ProvenCheckpoints.Proven proven, SnapshotBlocks blocks)
    {
        Directory.CreateDirectory(ReplicaFolder.StateOf(replica));
        foreach (string file in Directory.GetFiles(state))
        {
            string copy = Path.Combine(ReplicaFolder.StateOf(replica), Path.GetFileName(file));
            File.Copy(file, copy);
            using SafeFileHandle written = File.OpenHandle(copy, FileMode.Open, FileAccess.Write);
            RandomAccess.FlushToDisk(written);
        }

        using (BlockStore stored = BlockStore.Open(ReplicaFolder.BlocksOf(replica)))
        {
            stored.AddAncestors(blocks.Ancestors);
            stored.Append(blocks.Block, blocks.Receipts);
        }

        await WriteJournalAsync(replica, proven.Posted, proven.Header).ConfigureAwait(false);
    }

    private static void MoveIfMissing(string draft, string folder)
    {
        if (!Directory.Exists(folder))
        {
            Directory.Move(draft, folder);
            DurableFolder.Flush(Path.GetDirectoryName(Path.GetFullPath(folder))!);
        }
    }

    private static void Delete(string folder)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task<SnapshotManifest> InstallAsync(string state, string? replica, CancellationToken token)
    {
        ImmutableArray<SnapshotManifest> snapshots = await store.ListAsync(token).ConfigureAwait(false);
        string draft = state + ".snapshot";
        for (int i = 0; i < snapshots.Length; i++)
        {
            try
            {
                Delete(draft);
                await InstallAsync(snapshots[i], draft, state, replica, token).ConfigureAwait(false);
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
            finally
            {
                Delete(draft);
            }
        }

        throw new SnapshotException(
            $"The store has no snapshot of the rollup {deployment.Genesis.Rollup}.",
            "Name the store that cloud snapshot create or Silo:Snapshots writes to, or go on without a snapshot.");
    }

    private async Task InstallAsync(
        SnapshotManifest manifest, string draft, string state, string? replica, CancellationToken token)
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
        (string newState, string newReplica) = (Path.Combine(draft, "state"), Path.Combine(draft, "replica"));
        using (StateImport import = new(newState))
        {
            for (int part = 1; part < manifest.Parts.Length; part++)
            {
                import.Add(await store.ReadPartAsync(manifest, part, token).ConfigureAwait(false));
            }

            FollowedCheckpoint checkpoint =
                new(proven.Posted, proven.Header, blocks.Block.Header, blocks.Block.Hash, null);
            new FollowerOrigin(checkpoint, blocks.Hashes).AddTo(import);
            import.Finish(blocks.Block.Header);
        }

        if (replica is not null && !Directory.Exists(replica))
        {
            await WriteReplicaAsync(newReplica, newState, proven, blocks).ConfigureAwait(false);
            MoveIfMissing(newReplica, replica);
        }

        MoveIfMissing(newState, state);
    }
}
