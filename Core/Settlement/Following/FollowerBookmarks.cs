using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.State;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Watching;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Following;

/// <summary>Stores what a follower needs besides its state to resume, under the hash of that state's block.</summary>
internal sealed class FollowerBookmarks(StoredWatcher watcher)
{
    /// <summary>Stores the bookmark of a checkpoint that is about to be settled.</summary>
    /// <param name="chain">The followed checkpoints up to that one, from the proven one on.</param>
    /// <param name="hashes">Hashes of its last block and of the blocks before, oldest first.</param>
    public void Add(List<FollowedCheckpoint> chain, IReadOnlyCollection<Hash256> hashes) =>
        watcher.SetBookmark(chain[^1].BlockHash, RecordFields.Encode(writer =>
        {
            writer.WriteList(chain, static (fields, followed) =>
            {
                fields.WritePosted(followed.Posted);
                fields.WriteData(followed.Header?.Encode());
                fields.WriteData(followed.LastBlock.Encode());
            });
            writer.WriteList(hashes, RecordFields.WriteHash);
        }));

    public void Remove(Hash256 block) => watcher.SetBookmark(block, null);

    /// <summary>Finds the settled block's bookmark; null if there is none, or L1 has another history.</summary>
    public Bookmark? Find(WorldState world) => watcher.Find(log =>
    {
        if (log.FindBookmark(world.Settled.BlockHash) is not { } value)
        {
            return null;
        }

        (ImmutableArray<FollowedCheckpoint> chain, ImmutableArray<Hash256> hashes) = RecordFields.Decode(
            value, static reader => (reader.ReadList(ReadFollowed), reader.ReadList(RecordFields.ReadHash)));
        return FindParent(log, chain[^1].Posted) is { } after
            ? new Bookmark(chain.SetItem(chain.Length - 1, chain[^1].On(world)), hashes, after)
            : null;
    });

    /// <summary>Finds the bookmark that a state from a snapshot implies; null unless the log has its block.</summary>
    public Bookmark? FindOrigin(WorldState world) =>
        FollowerOrigin.Of(world) is { Checkpoint: var origin, Hashes: var hashes }
        && origin.BlockHash == world.Settled.BlockHash
            ? watcher.Find(log => FindParent(log, origin.Posted) is { } after
                ? new Bookmark([origin.On(world)], hashes, after)
                : null)
            : null;

    public PostedCheckpoint? FindCheckpoint(ulong number) => watcher.Find(log => log.FindCheckpoint(number));

    /// <summary>The contract after the block in which a checkpoint was posted.</summary>
    public RollupState? FindStateOf(PostedCheckpoint posted) =>
        watcher.Find(log => log.Restore(posted.Block.Number).State);

    private static L1BlockRef? FindParent(WatchLog log, PostedCheckpoint posted) =>
        log.FindBlock(posted.Block.Hash) is { Header: var block } ? new(block.Number - 1, block.ParentHash) : null;

    private static FollowedCheckpoint ReadFollowed(BinaryReader reader)
    {
        PostedCheckpoint posted = reader.ReadPosted();
        CheckpointHeader? header = (CheckpointHeader.Decode(reader.ReadData()) as Decoded<CheckpointHeader>.Ok)?.Value;
        _ = BlockHeader.TryDecode(reader.ReadData(), out BlockHeader? block);
        return new FollowedCheckpoint(posted, header, block!, block!.ComputeHash(), null);
    }

    /// <summary>Where a follower resumes.</summary>
    /// <param name="Chain">The followed checkpoints up to the settled one.</param>
    /// <param name="Hashes">Hashes of the newest settled blocks, oldest first.</param>
    /// <param name="After">The L1 block before the one in which the last checkpoint was posted.</param>
    internal sealed record Bookmark(
        ImmutableArray<FollowedCheckpoint> Chain, ImmutableArray<Hash256> Hashes, L1BlockRef After);
}
