using System.Collections.Immutable;
using Cloud.Execution.State;
using Cloud.L1.Blobs;

namespace Cloud.Settlement.Following;

/// <summary>A follower's checkpoints, the state after them, and where it resumes. Not thread-safe.</summary>
/// <param name="bookmarks">Null for a follower that reads L1 from the start in each run.</param>
internal abstract class FollowerState(FollowerBookmarks? bookmarks)
{
    /// <inheritdoc cref="Follower.Chain"/>
    public List<FollowedCheckpoint> Chain { get; } = [];

    /// <summary>The hashes of their blocks.</summary>
    public KnownBlocks Hashes { get; } = new();

    /// <summary>Null for a follower that reads L1 from the start in each run.</summary>
    public FollowerBookmarks? Bookmarks => bookmarks;

    /// <summary>The checkpoint that the state began with; null for block 0.</summary>
    public abstract FollowerOrigin? Origin { get; }

    /// <inheritdoc cref="Follower.IsTipExecuted"/>
    public virtual bool IsTipExecuted => true;

    /// <summary>How far the replica has come, if the follower must wait until that has the tip's block.</summary>
    public virtual ulong? LagsAt => null;

    private protected FollowedCheckpoint Tip => Chain[^1];

    /// <summary>Makes a checkpoint the only one: the origin, or genesis.</summary>
    public virtual void StartAt(FollowedCheckpoint first, ImmutableArray<Hash256> hashes) => ResumeAt([first], hashes);

    /// <summary>Where an earlier run has ended; null to read L1 from the start.</summary>
    public abstract FollowerBookmarks.Bookmark? FindBookmark();

    /// <summary>Replaces the checkpoints, and the hashes that end with the last one's block.</summary>
    public virtual void ResumeAt(IEnumerable<FollowedCheckpoint> chain, ImmutableArray<Hash256> hashes)
    {
        Chain.Clear();
        Chain.AddRange(chain);
        Hashes.Reset(Tip.LastBlock.Number, hashes);
    }

    /// <summary>Forgets a bookmark whose proof L1 has revoked; false if the state itself is revoked.</summary>
    public virtual bool TryForgetBookmark() => false;

    /// <summary>Begins a step, before L1's news change the chain.</summary>
    public virtual void BeginStep()
    {
    }

    /// <summary>Undoes the blocks above the tip, as far as that is possible.</summary>
    public virtual void Rewind(CancellationToken token)
    {
    }

    /// <summary>Why the state cannot have this block after the tip; null if nothing stands against it.</summary>
    public virtual (HaltCause Cause, string Reason)? FindConflict(ulong number, Hash256 hash) => null;

    /// <summary>How many of a checkpoint's first blocks were executed before, and need not be again.</summary>
    public abstract int CountVerified(CheckpointData data);

    /// <summary>The state after a block; null if it is not at hand.</summary>
    public abstract StateLayer? FindState(ulong number, Hash256 hash);

    /// <summary>What it means that a checkpoint cannot be executed for lack of the state before it.</summary>
    public abstract FollowerEvent LacksParentOf(ulong checkpoint);

    /// <summary>Makes a checkpoint the tip.</summary>
    public abstract void Add(FollowedCheckpoint checkpoint);

    /// <summary>Makes a firm checkpoint the one to resume at, unless a later one is.</summary>
    /// <param name="index">Its index in the chain.</param>
    public abstract void Settle(int index);
}
