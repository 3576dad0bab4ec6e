using System.Collections.Immutable;
using Cloud.Duties.Alarms;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Sync;

namespace Cloud.Replica.Import;

/// <summary>The sources of chunks and flashblocks: the ordered feed, pulls from peers, and L1.</summary>
internal sealed class ChainFeeds(
    SigningContext context,
    ConsensusTimetable timetable,
    FeedOptions options,
    BlockTree tree,
    RunningSlot running,
    NodeJournal journal,
    FeedPulls pulls,
    AlarmRegistry? alarms)
{
    /// <summary>The chunks of a checkpoint that is locked or on L1 have arrived.</summary>
    internal event Action<ImmutableArray<ChunkProposal>, DateTimeOffset>? Fetched;

    internal FeedPulls Pulls => pulls;

    internal CheckpointFetches Fetches =>
        field ??= new(pulls, options, alarms, Lacks, (chunks, now) => Fetched?.Invoke(chunks, now));

    /// <summary>Orders chunks. <see cref="Restart"/> makes it.</summary>
    internal FeedFollower Chunks { get; private set; } = null!;

    /// <summary>Orders flashblocks. <see cref="Restart"/> makes it.</summary>
    internal FlashblockFollower Flashblocks { get; private set; } = null!;

    /// <summary>Forgets what waits, and orders both on top of the block at which the chain starts.</summary>
    internal void Restart()
    {
        tree.Memory.Waiting.Resize(0);
        ChainStart start = tree.Tips.Restart;
        Chunks = new(context, timetable, start.Block.Hash, start.Slot ?? 0, options) { Memory = tree.Memory.Waiting };
        Flashblocks = new(timetable, start.Block.Number, start.Block.Hash, options)
        {
            IsKept = (open, later, now) =>
                !journal.IsReplaying && later != running.Own?.Slot && running.HasTime(open.Slot, open.Chunk, now),
            IsDisplaced = running.IsDisplaced,
        };
    }

    private bool Lacks(ulong? number, CheckpointHeader header) => tree.Tips.Lacks(number, header);
}
