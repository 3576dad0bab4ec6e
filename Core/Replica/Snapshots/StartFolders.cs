using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Journaling;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using Cloud.Storage.Journals;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Replica.Snapshots;

/// <summary>The folders of a node that begins at a proven checkpoint.</summary>
/// <param name="Follower">The follower's state.</param>
/// <param name="Replica">The replica's folder; null for a program without one.</param>
internal sealed record StartFolders(string Follower, string? Replica)
{
    /// <summary>A later state of the same chain, whose history the replica keeps; null for none.</summary>
    internal string? Archive { get; init; }

    /// <summary>The finalized tip until L1 is asked, if a veto can still take the checkpoint back.</summary>
    internal BlockId? Finalized { get; init; }

    internal static StartFolders OfNode(string dataFolder) =>
        new(Path.Combine(dataFolder, ReplicaFolder.FollowerName), Path.Combine(dataFolder, ReplicaFolder.Name));

    /// <summary>Writes the journal of a replica whose stored blocks end with a proven checkpoint.</summary>
    internal static async Task WriteJournalAsync(
        string replica, PostedCheckpoint posted, CheckpointHeader header, BlockId? finalized = null)
    {
        ChainStart start = new(
            new BlockId(header.FirstBlock + header.Chunks - 1, header.BlockHash),
            header.Slot,
            posted.Number,
            posted.Block,
            Finalized: finalized,
            CheckpointHash: header.Hash,
            InHash: header.InHash);
        NodeRecord first =
            new NodeRecord.Rebase(DateTimeOffset.FromUnixTimeSeconds((long)posted.Timestamp), start, 0, []);
        Journal journal = Journal.Open(ReplicaFolder.JournalOf(replica), NodeRecord.Options, out _);
        await using (journal.ConfigureAwait(false))
        {
            _ = await journal.AppendAsync(NodeRecordCodec.Encode(first, static _ => 0)).ConfigureAwait(false);
        }
    }

    /// <summary>Creates those that do not exist. They get their names last, so a failure leaves nothing.</summary>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="header">Its header.</param>
    /// <param name="blocks">Its last block, which the caller has checked against the header.</param>
    /// <param name="parts">That block's state, which is not trusted.</param>
    /// <exception cref="InvalidDataException">The parts do not give the block's state root.</exception>
    internal async Task CreateAsync(
        PostedCheckpoint posted, CheckpointHeader header, SnapshotBlocks blocks, IAsyncEnumerable<byte[]> parts)
    {
        string draft = Follower + ".snapshot";
        (string newState, string newReplica) = (Path.Combine(draft, "state"), Path.Combine(draft, "replica"));
        Delete(draft);
        try
        {
            using (StateImport import = new(newState))
            {
                await foreach (byte[] part in parts.ConfigureAwait(false))
                {
                    import.Add(part);
                }

                FollowedCheckpoint checkpoint = new(posted, header, blocks.Block.Header, blocks.Block.Hash, null);
                new FollowerOrigin(checkpoint, blocks.Hashes).AddTo(import);
                import.Finish(blocks.Block.Header);
            }

            if (Replica is not null && !Directory.Exists(Replica))
            {
                WriteChain(newReplica, Archive ?? newState, blocks);
                if (Archive is not null)
                {
                    using WorldState copy = WorldState.Open(ReplicaFolder.StateOf(newReplica), new WorldStateOptions());
                    copy.Rewind(blocks.Block.Header.Number, blocks.Block.Hash, CancellationToken.None);

                    // The parts say nothing about the copy's branches, and a wrong one may be why the node repairs.
                    copy.Verify();
                }

                await WriteJournalAsync(newReplica, posted, header, Finalized).ConfigureAwait(false);
                MoveIfMissing(newReplica, Replica);
            }

            MoveIfMissing(newState, Follower);
        }
        finally
        {
            Delete(draft);
        }
    }

    private static void WriteChain(string replica, string state, SnapshotBlocks blocks)
    {
        Directory.CreateDirectory(ReplicaFolder.StateOf(replica));
        foreach (string file in Directory.GetFiles(state))
        {
            string copy = Path.Combine(ReplicaFolder.StateOf(replica), Path.GetFileName(file));
            File.Copy(file, copy);
            using SafeFileHandle written = File.OpenHandle(copy, FileMode.Open, FileAccess.Write);
            RandomAccess.FlushToDisk(written);
        }

        using BlockStore stored = BlockStore.Open(ReplicaFolder.BlocksOf(replica));
        stored.AddAncestors(blocks.Ancestors);
        stored.Append(blocks.Block, blocks.Receipts);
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
}
