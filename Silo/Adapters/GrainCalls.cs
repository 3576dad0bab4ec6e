using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;

namespace Cloud.Silo.Adapters;

/// <summary>What the adapters between grains and the committee's duties share.</summary>
internal static class GrainCalls
{
    /// <summary>The rollup's grains.</summary>
    internal static RollupGrains GrainsOf(this RollupSettings rollup, IGrainFactory factory) =>
        new(factory, rollup.Context.Rollup);

    /// <summary>What a call meets when a silo stops or cannot be reached. Its caller repeats it.</summary>
    internal static bool IsRoutine(Exception exception) =>
        exception is OperationCanceledException or ObjectDisposedException or TimeoutException or OrleansException;

    internal static Delivery ToDelivery(MessageReply reply) => new(
        reply.IsHere,
        reply.Outcome is MessageOutcome.CommitteeUnknown or MessageOutcome.Rejected or MessageOutcome.NoSuchPosition,
        reply.Outcome.ToString(),
        reply.Reason);

    internal static TallyAnswer ToAnswer(BatchReply reply) => new(reply.IsCertified);

    internal static ChunkAnnouncement ToAnnouncement(ChunkNotice notice) =>
        new(notice.Slot, notice.Index, notice.ChunkHash, notice.BlockHash);

    /// <summary>The name under which a topic travels.</summary>
    internal static string NameOf(FeedTopic topic) => topic switch
    {
        FeedTopic.Transactions => FeedStreams.Transactions,
        FeedTopic.Flashblocks => FeedStreams.Flashblocks,
        FeedTopic.ListedFlashblocks => FeedStreams.ListedFlashblocks,
        FeedTopic.Batches => FeedStreams.Batches,
        FeedTopic.Chunks => FeedStreams.Chunks,
        FeedTopic.Skips => FeedStreams.Skips,
        FeedTopic.Peers => FeedStreams.Peers,
        FeedTopic.Standby => FeedStreams.Standby,
        _ => throw new ArgumentOutOfRangeException(nameof(topic)),
    };
}
