using Cloud.Execution.State;
using Cloud.L1.Blobs;

namespace Cloud.Settlement.Following;

/// <summary>Lets a node's follower use the replica's state, so that a process executes and stores once.</summary>
/// <remarks>A checkpoint that the replica has not verified is executed as a fork, which is then dropped.</remarks>
/// <param name="replica">The replica's chain.</param>
/// <param name="bookmarks">Has the follower's one bookmark.</param>
internal sealed class SharedState(IVerifiedChain replica, FollowerBookmarks bookmarks) : FollowerState(bookmarks)
{
    // The last block of the bookmark; null without one.
    private ulong? _settled;

    /// <summary>The name of the bookmark. There is no state of its own whose block could name it.</summary>
    public static Hash256 BookmarkName => default;

    public override FollowerOrigin? Origin => replica.Origin;

    public override ulong? LagsAt =>
        replica.Has(Tip.LastBlock.Number, Tip.BlockHash) ? null : Math.Min(replica.Height, Tip.LastBlock.Number);

    /// <summary>A dishonest quorum can bring this about, by blocks that the replica cannot take.</summary>
    public override FollowerEvent LacksParentOf(ulong checkpoint) =>
        new FollowerEvent.Waiting($"The node lacks the state that checkpoint {checkpoint} builds on; retrying.")
        {
            Cause = HaltCause.Obstructed,
        };

    /// <summary>A prune can go back to the bookmark's first block, so the replica must have that.</summary>
    public override FollowerBookmarks.Bookmark? FindBookmark()
    {
        FollowerOrigin? origin = Origin;
        if (Bookmarks!.Find(BookmarkName) is { Chain: [var proven, ..] } stored
            && !(proven.Posted.Number < origin?.Checkpoint.Posted.Number))
        {
            _settled = stored.Chain[^1].LastBlock.Number;
            return stored;
        }

        return Bookmarks.FindOrigin(origin);
    }

    public override bool TryForgetBookmark()
    {
        if (_settled is null)
        {
            return false;
        }

        Bookmarks!.Remove(BookmarkName);
        _settled = null;
        return true;
    }

    /// <summary>All or none, because the limits of a slot count the gas of all its chunks.</summary>
    public override int CountVerified(CheckpointData data) =>
        data.Chunks.Index().All(one => replica.HasVerified(one.Item.Header.Block.Number, data.BlockHashAt(one.Index)))
            ? data.Chunks.Length
            : 0;

    public override StateLayer? FindState(ulong number, Hash256 hash) => replica.FindState(number, hash);

    public override void Add(FollowedCheckpoint checkpoint) => Chain.Add(checkpoint with { State = null });

    public override void Settle(int index)
    {
        ulong block = Chain[index].LastBlock.Number;
        if (block > (_settled ?? Origin?.Checkpoint.LastBlock.Number ?? 0))
        {
            Bookmarks!.Set(BookmarkName, Chain[..(index + 1)], Hashes.EndingWith(block));
            _settled = block;
        }
    }
}
