using System.Collections.Immutable;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Protocol.Time;

namespace Cloud.Consensus.Cluster;

/// <summary>Tells the other silos whether this one can take its gossip in batches. Thread-safe.</summary>
/// <remarks>A silo without clients is on standby unless it has the proposer of the running or the next slot.</remarks>
internal sealed class StandbyNotices(
    IFeedSender silos, Residents residents, ConsensusTimetable timetable, TimeProvider time)
{
    private readonly Lock _gate = new();

    /// <summary>Whether a notice says that its sender is on standby.</summary>
    internal static bool Read(ImmutableArray<byte[]> notice) => notice is [[1]];

    internal void Send()
    {
        // Under the lock, so that an older notice does not overtake a newer one.
        lock (_gate)
        {
            ulong slot = timetable.BuildingSlotAt(time.GetUtcNow()) ?? 0;
            byte[] notice = residents.Proposers.Exists(proposer => proposer.Slot >= slot) ? [0] : [1];
            silos.Publish(FeedTopic.Standby, notice);
        }
    }
}
