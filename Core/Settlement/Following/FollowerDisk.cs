using System.Collections.Immutable;
using Cloud.Execution.State;
using Cloud.L1.Blobs;

namespace Cloud.Settlement.Following;

/// <summary>Moves a follower's state to disk, and back. Not thread-safe.</summary>
/// <remarks>
/// A follower resumes at its settled checkpoint, whose L1 block is firm. Later ones are on disk only to save memory.
/// A restart undoes them, because L1 may have reorganised meanwhile.
/// </remarks>
/// <param name="world">The state; used by nobody else.</param>
/// <param name="options">Says when to write.</param>
/// <param name="bookmarks">Has a bookmark for the settled block; null for none.</param>
internal sealed class FollowerDisk(WorldState world, FollowerOptions options, FollowerBookmarks? bookmarks)
    : FollowerState(bookmarks)
{
    // A commit is put together in memory. So much gas changes at most 6,000 keys.
    private const ulong GasOfCommit = 30_000_000;

    // An empty block takes memory too.
    private const ulong GasOfBlock = 100_000;

    // Whether the tip has been at or above the settled block since the start.
    private bool _hasReachedDisk;

    public override FollowerOrigin? Origin => FollowerOrigin.Of(world);

    public override bool IsTipExecuted => world.IsNew || Tip.LastBlock.Number >= world.Flattened.BlockNumber;

    /// <summary>Whether the state on disk is known to be of the followed chain.</summary>
    private bool HasPassedSettled => _hasReachedDisk || Tip.LastBlock.Number >= world.Settled.BlockNumber;

    /// <summary>Whether the history reaches the tip. An earlier release has kept only the newest blocks.</summary>
    private bool CanRewindToTip => Tip.LastBlock.Number >= world.OldestBlock && Hashes.Serves(Tip.LastBlock.Number);

    /// <summary>A state of another genesis is taken too, so that the first execution names the fault.</summary>
    public override void StartAt(FollowedCheckpoint first, ImmutableArray<Hash256> hashes)
    {
        base.StartAt(first, hashes);
        _hasReachedDisk = false;
        if (first.Header is null && world.Flattened.BlockNumber == first.LastBlock.Number)
        {
            Chain[0] = first with { State = world.Flattened };
        }
    }

    public override FollowerBookmarks.Bookmark? FindBookmark() => Bookmarks?.Find(world.Settled.BlockHash)
        ?? (Origin is { } origin && origin.Checkpoint.BlockHash == world.Settled.BlockHash
            ? Bookmarks?.FindOrigin(origin)
            : null);

    public override void ResumeAt(IEnumerable<FollowedCheckpoint> chain, ImmutableArray<Hash256> hashes)
    {
        base.ResumeAt(chain, hashes);
        Chain[^1] = Tip with { State = FindState(Tip.LastBlock.Number, Tip.BlockHash) };
    }

    public override void BeginStep() => _hasReachedDisk = HasPassedSettled;

    /// <summary>Undoes what L1 has removed, and what an earlier run has written above its settled block.</summary>
    public override void Rewind(CancellationToken token)
    {
        if (!HasPassedSettled || !CanRewindToTip)
        {
            world.Rewind(world.Settled.BlockNumber, world.Settled.BlockHash, token);
            return;
        }

        if (Tip.LastBlock.Number < world.Settled.BlockNumber)
        {
            MoveBookmark(Chain.Count - 1);
        }

        world.Rewind(Tip.LastBlock.Number, Tip.BlockHash, token);
        Chain[^1] = Tip with { State = world.Flattened };
    }

    /// <summary>Which chain an earlier run has written is seen at the flattened block.</summary>
    public override (HaltCause Cause, string Reason)? FindConflict(ulong number, Hash256 hash) =>
        !IsOnDisk(number) ? null
        : _hasReachedDisk ? (HaltCause.Obstructed, "the state on disk is of checkpoints that L1 has dropped")
        : number == world.Flattened.BlockNumber && hash != world.FlattenedHash
        ? (HaltCause.LocalFault,
            $"block {number} on disk is {world.FlattenedHash}; the folder belongs to another chain")
        : null;

    public override int CountVerified(CheckpointData data) =>
        data.Chunks.TakeWhile(chunk => IsOnDisk(chunk.Header.Block.Number)).Count();

    public override StateLayer? FindState(ulong number, Hash256 hash) =>
        world.FlattenedHash == hash ? world.Flattened : null;

    public override FollowerEvent LacksParentOf(ulong checkpoint) =>
        new FollowerEvent.Diverged(checkpoint, 0, "the state on disk is in the middle of a checkpoint")
        {
            Cause = HaltCause.LocalFault,
        };

    /// <summary>Writes the oldest checkpoints too, until those in memory have used little enough gas.</summary>
    public override void Add(FollowedCheckpoint checkpoint)
    {
        Chain.Add(checkpoint);
        (ulong gas, ulong limit) = (0, options.Flatten ? options.MaxGasInMemory : ulong.MaxValue);
        for (int i = Chain.Count - 1; i >= 0 && Chain[i] is { State.IsFlattened: false, Header: { } header }; i--)
        {
            if ((gas += header.GasUsed + (GasOfBlock * header.Chunks)) > limit)
            {
                WriteThrough(i);
            }
        }
    }

    public override void Settle(int index)
    {
        if (options.Flatten && Chain[index].LastBlock.Number > world.Settled.BlockNumber)
        {
            WriteThrough(index);
            MoveBookmark(index);
        }
    }

    private bool IsOnDisk(ulong number) => number <= world.Flattened.BlockNumber && !world.IsNew;

    private void WriteThrough(int last)
    {
        // Without a record, the block that is written would count as settled.
        world.Settle(world.Settled.BlockNumber, world.Settled.StateRoot, world.Settled.BlockHash);

        // L1 can remove every checkpoint that is not proven.
        world.PinnedBlock = Chain[0].LastBlock.Number;
        ulong gas = 0;
        for (int i = Chain.FindLastIndex(last, static one => one.State is not { IsFlattened: false }) + 1;
            i <= last;
            i++)
        {
            if ((gas += Chain[i].Header!.GasUsed) >= GasOfCommit || i == last)
            {
                gas = world.TryFlatten(Chain[i].State!, Chain[i].BlockHash) ? 0UL
                    : throw new InvalidOperationException("A followed checkpoint does not stand on the stored state.");
            }
        }
    }

    /// <summary>The bookmark is written first, so that a crash leaves one for whichever block is settled.</summary>
    private void MoveBookmark(int index)
    {
        Hash256 before = world.Settled.BlockHash;
        FollowedCheckpoint settled = Chain[index];
        Bookmarks?.Set(settled.BlockHash, Chain[..(index + 1)], Hashes.EndingWith(settled.LastBlock.Number));
        world.Settle(settled.LastBlock.Number, settled.LastBlock.StateRoot, settled.BlockHash);
        Bookmarks?.Remove(before);
    }
}
