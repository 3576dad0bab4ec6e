using Cloud.Ethereum.Blocks;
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

/// <summary>The folder of a replica, or of a state alone, that begins at a proven checkpoint.</summary>
/// <param name="Folder">The folder, which does not exist yet.</param>
/// <param name="IsReplica">Whether it has blocks and a journal besides the state.</param>
internal sealed record StartFolder(string Folder, bool IsReplica)
{
    /// <summary>A later state of the same chain, whose history the replica keeps; null for none.</summary>
    internal string? Archive { get; init; }

    /// <summary>The finalized tip until L1 is asked, if a veto can still take the checkpoint back.</summary>
    internal BlockId? Finalized { get; init; }

    internal static StartFolder OfNode(string dataFolder) => new(Path.Combine(dataFolder, ReplicaFolder.Name), true);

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

    /// <summary>Creates the folder. It gets its name last, so a failure leaves nothing.</summary>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="header">Its header.</param>
    /// <param name="blocks">Its last block, which the caller has checked against the header.</param>
    /// <param name="parts">That block's state, which is not trusted. With an archive it is not read.</param>
    /// <exception cref="InvalidDataException">The parts do not give the block's state root.</exception>
    internal async Task CreateAsync(
        PostedCheckpoint posted, CheckpointHeader header, SnapshotBlocks blocks, IAsyncEnumerable<byte[]> parts)
    {
        string draft = Folder + ".snapshot";
        string state = IsReplica ? ReplicaFolder.StateOf(draft) : draft;
        FollowedCheckpoint checkpoint = new(posted, header, blocks.Block.Header, blocks.Block.Hash, null);
        byte[] origin = new FollowerOrigin(checkpoint, blocks.Hashes).Encode();
        Delete(draft);
        try
        {
            if (Archive is not null)
            {
                CopyArchive(Archive, state, blocks.Block, origin);
            }
            else
            {
                using StateImport import = new(state);
                await foreach (byte[] part in parts.ConfigureAwait(false))
                {
                    import.Add(part);
                }

                import.SetOrigin(origin);
                import.Finish(blocks.Block.Header);
            }

            if (IsReplica)
            {
                using (BlockStore stored = BlockStore.Open(ReplicaFolder.BlocksOf(draft)))
                {
                    stored.AddAncestors(blocks.Ancestors);
                    stored.Append(blocks.Block, blocks.Receipts);
                }

                await WriteJournalAsync(draft, posted, header, Finalized).ConfigureAwait(false);
            }

            Directory.Move(draft, Folder);
            DurableFolder.Flush(Path.GetDirectoryName(Path.GetFullPath(Folder))!);
        }
        finally
        {
            Delete(draft);
        }
    }

    private static void CopyArchive(string archive, string state, Block block, byte[] origin)
    {
        Directory.CreateDirectory(state);
        foreach (string file in Directory.GetFiles(archive))
        {
            string copy = Path.Combine(state, Path.GetFileName(file));
            File.Copy(file, copy);
            using SafeFileHandle written = File.OpenHandle(copy, FileMode.Open, FileAccess.Write);
            RandomAccess.FlushToDisk(written);
        }

        using WorldState world = WorldState.Open(state, new WorldStateOptions());
        world.Rewind(block.Header.Number, block.Hash, CancellationToken.None);
        if (world.Flattened.StateRoot != block.Header.StateRoot)
        {
            throw new InvalidDataException($"its history does not have the state root of block {block.Header.Number}");
        }

        // A wrong leaf or branch may be why the node repairs.
        world.Verify();
        world.SetOrigin(origin);
    }

    private static void Delete(string folder)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
