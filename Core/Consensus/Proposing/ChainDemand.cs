using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Proposing;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Proposing;

/// <summary>What decides whether a proposer builds, or lets the chain rest. Thread-safe.</summary>
internal sealed class ChainDemand(
    ISyncStatus sync,
    ReplicaFollower follower,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IBuildingReplica> replica,
    DutyScope scope)
{
    /// <summary>Longer than the time between two questions of a client that polls.</summary>
    private static readonly TimeSpan Attention = TimeSpan.FromSeconds(30);

    internal bool MayRest => options.LongestRest > TimeSpan.Zero;

    /// <summary>Whether the next slot will probably have a chunk.</summary>
    internal bool IsBusy =>
        options.LongestRest == TimeSpan.Zero || follower.NewestTransactionAt > scope.Now - Attention;

    /// <summary>
    /// For a while after a transaction empty chunks keep the pace. Where the chain may rest they do so for those who
    /// look for its next block. They also do while the base fee is too high: only blocks lower it.
    /// </summary>
    private DateTimeOffset? NewestTransactionAt => replica.Node.AwaitsLowerBaseFee ? scope.Now
        : MayRest && scope.Now - sync.AwaitedAt > Attention
            ? DateTimeOffset.MinValue : follower.NewestTransactionAt;

    /// <summary>What waits to be built in. Messages from L1 go into a slot's first chunk only.</summary>
    internal int CountWaiting(bool hasChunks) =>
        replica.Node.Pool.Counts.Pending + (hasChunks ? 0 : replica.Node.WaitingDeposits);

    internal ProposerInput.TransactionsAvailable ToInput(int waiting) =>
        new(waiting, NewestTransactionAt, replica.Node.AwaitsLowerBaseFee);

    internal bool MayRestOn(ulong block, ulong slot) =>
        replica.Node.View.FindHeader(block) is { } header
            && RestoredChain.HasBuilt(header, rollup.Timetable.Consensus, options.SignFrom)
            && rollup.Timetable.Consensus.FrameStart(slot) - DateTimeOffset.FromUnixTimeSeconds((long)header.Timestamp)
                < options.LongestRest;
}
