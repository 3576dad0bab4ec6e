using System.Collections.Immutable;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>The rollup contract's history, step by step, for one consumer.</summary>
internal interface IWatchSteps
{
    /// <summary>Checkpoint 0.</summary>
    PostedCheckpoint Genesis { get; }

    /// <summary>The last block that was read; null before the first.</summary>
    L1BlockRef? Position { get; }

    /// <summary>L1 blocks that are still to be read.</summary>
    ulong Behind { get; }

    /// <summary>What kept the last poll from reading everything; null for nothing.</summary>
    L1Failure? Problem { get; }

    /// <summary>L1 as of the last step; null unless that was its newest block.</summary>
    WatcherView? View { get; }

    /// <summary>Returns the steps since the last call.</summary>
    Task<ImmutableArray<WatchStep>> PollAsync(CancellationToken cancellationToken = default);
}
