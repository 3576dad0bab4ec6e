using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Watching;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Following;

/// <summary>Stores what a follower needs besides its state to resume.</summary>
internal sealed class FollowerBookmarks(StoredWatcher watcher)
{
    /// <summary>Stores the bookmark of a checkpoint that is about to be settled.</summary>
    /// <param name="name">What it is found by.</param>
    /// <param name="chain">The followed checkpoints up to that one, from the proven one on.</param>
    /// <param name="hashes">Hashes of its last block and of the blocks before, oldest first.</param>
    public void Set(Hash256 name, List<FollowedCheckpoint> chain, IReadOnlyCollection<Hash256> hashes) =>
        watcher.SetBookmark(name, RecordFields.Encode(writer =>
        {
            writer.WriteList(chain, static (fields, followed) =>
            {
                fields.WritePosted(followed.Posted);
                fields.WriteData(followed.Header?.Encode());
                fields.WriteData(followed.LastBlock.Encode());
            });
            writer.WriteList(hashes, RecordFields.WriteHash);
        }));

    public void Remove(Hash256 name) => watcher.SetBookmark(name, null);

    /// <summary>Finds a bookmark; null if there is none, or L1 has another history.</summary>
    public Bookmark? Find(Hash256 name) => watcher.Find(log =>
    {
        if (log.FindBookmark(name) is not { } value)
        {
            return null;
        }

        (ImmutableArray<FollowedCheckpoint> chain, ImmutableArray<Hash256> hashes) = RecordFields.Decode(
            value, static reader => (reader.ReadList(ReadFollowed), reader.ReadList(RecordFields.ReadHash)));
        return FindParent(log, chain[^1].Posted) is { } after ? new Bookmark(chain, hashes, after) : null;
    });

    /// <summary>Finds the bookmark that a state from a snapshot implies; null unless the log has its block.</summary>
    public Bookmark? FindOrigin(FollowerOrigin? origin) => origin is null ? null
        : watcher.Find(log => FindParent(log, origin.Checkpoint.Posted) is { } after
            ? new Bookmark([origin.Checkpoint], origin.Hashes, after)
            : null);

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
