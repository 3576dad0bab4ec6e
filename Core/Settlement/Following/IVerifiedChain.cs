using Cloud.Execution.State;

namespace Cloud.Settlement.Following;

/// <summary>The chain that this process executes anyway, whose state a follower shares. Thread-safe.</summary>
internal interface IVerifiedChain
{
    /// <summary>The checkpoint that its state began with; null for block 0.</summary>
    FollowerOrigin? Origin { get; }

    /// <summary>The number of its newest block.</summary>
    ulong Height { get; }

    /// <summary>Whether it has a block, even if only as its builder has made it.</summary>
    bool Has(ulong number, Hash256 hash);

    /// <summary>Whether it has a block, and an execution besides the builder's has given that hash.</summary>
    bool HasVerified(ulong number, Hash256 hash);

    /// <summary>The state after a block; null if it lacks that block, or no longer keeps its state.</summary>
    StateLayer? FindState(ulong number, Hash256 hash);
}
