using Cloud.Execution.State;

namespace Cloud.Settlement.Following;

/// <summary>Moves a follower's state to disk, and back. Not thread-safe.</summary>
/// <remarks>
/// A follower resumes at its settled checkpoint, whose L1 block is firm. Later ones are on disk only to save memory.
/// A restart undoes them, because L1 may have reorganised meanwhile.
/// </remarks>
/// <param name="world">The state.</param>
/// <param name="chain">The followed checkpoints.</param>
/// <param name="hashes">The hashes of their blocks.</param>
/// <param name="bookmarks">Null for a follower that reads L1 again after a restart.</param>
internal sealed class FollowerDisk(
    WorldState world, List<FollowedCheckpoint> chain, KnownBlocks hashes, FollowerBookmarks? bookmarks)
{
    // A commit is put together in memory. So much gas changes at most 6,000 keys.
    private const ulong GasOfCommit = 30_000_000;

    // An empty block takes memory too.
    private const ulong GasOfBlock = 100_000;

    /// <summary>Whether the history reaches the tip. An earlier release has kept only the newest blocks.</summary>
    public bool CanRewindToTip => Tip.LastBlock.Number >= world.OldestBlock && hashes.Serves(Tip.LastBlock.Number);

    private FollowedCheckpoint Tip => chain[^1];

    /// <summary>Writes the oldest checkpoints, until those in memory have used at most so much gas.</summary>
    public void Spill(ulong limit)
    {
        ulong gas = 0;
        for (int i = chain.Count - 1; i >= 0 && chain[i] is { State.IsFlattened: false, Header: { } header }; i--)
        {
            if ((gas += header.GasUsed + (GasOfBlock * header.Chunks)) > limit)
            {
                WriteThrough(i);
            }
        }
    }

    /// <summary>Makes a firm checkpoint the one to resume at, unless a later one is.</summary>
    /// <param name="index">Its index in the chain.</param>
    public void Settle(int index)
    {
        if (chain[index].LastBlock.Number > world.Settled.BlockNumber)
        {
            WriteThrough(index);
            ResumeAt(index);
        }
    }

    /// <summary>Undoes the checkpoints that L1 has removed.</summary>
    public void RewindToTip(CancellationToken token)
    {
        if (Tip.LastBlock.Number < world.Settled.BlockNumber)
        {
            ResumeAt(chain.Count - 1);
        }

        world.Rewind(Tip.LastBlock.Number, Tip.BlockHash, token);
        chain[^1] = Tip with { State = world.Flattened };
    }

    private void WriteThrough(int last)
    {
        // Without a record, the block that is written would count as settled.
        world.Settle(world.Settled.BlockNumber, world.Settled.StateRoot, world.Settled.BlockHash);

        // L1 can remove every checkpoint that is not proven.
        world.PinnedBlock = chain[0].LastBlock.Number;
        ulong gas = 0;
        for (int i = chain.FindLastIndex(last, static one => one.State is not { IsFlattened: false }) + 1;
            i <= last;
            i++)
        {
            if ((gas += chain[i].Header!.GasUsed) >= GasOfCommit || i == last)
            {
                gas = world.TryFlatten(chain[i].State!, chain[i].BlockHash) ? 0UL
                    : throw new InvalidOperationException("A followed checkpoint does not stand on the stored state.");
            }
        }
    }

    /// <summary>The bookmark is written first, so that a crash leaves one for whichever block is settled.</summary>
    private void ResumeAt(int index)
    {
        Hash256 before = world.Settled.BlockHash;
        FollowedCheckpoint settled = chain[index];
        bookmarks?.Add(chain[..(index + 1)], hashes.EndingWith(settled.LastBlock.Number));
        world.Settle(settled.LastBlock.Number, settled.LastBlock.StateRoot, settled.BlockHash);
        bookmarks?.Remove(before);
    }
}
