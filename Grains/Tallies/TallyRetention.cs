using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Time;
using Cloud.Replica.Views;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Grains.Tallies;

/// <summary>How long a tally keeps what it has stored.</summary>
internal static class TallyRetention
{
    /// <summary>Whether a slot can still get to L1, and L1 has not gone beyond it.</summary>
    /// <param name="services">Those of the grain.</param>
    /// <param name="rollup">The rollup.</param>
    /// <param name="slot">The tally's slot.</param>
    /// <param name="now">The present.</param>
    /// <param name="needlessThrough">
    /// The newest slot for which L1 has made such tallies needless; null for none.
    /// </param>
    internal static bool IsNeeded(
        IServiceProvider services,
        RollupSettings rollup,
        ulong slot,
        DateTimeOffset now,
        Func<ReplicaView, ulong?> needlessThrough)
    {
        ConsensusTimetable timetable = rollup.Timetable.Consensus;
        return now < timetable.InclusionEnd(slot)
            || (services.GetService<LocalReplica>()?.Node is { Options.Chain.Late: { IsPossible: true } late } replica
                && !(needlessThrough(replica.View) >= slot)

                // L1's clock decides about the expiry, and may be behind this one.
                && slot + ConsensusTimetable.LateSlots >= late.FirstOpen(timetable.BuildingSlotAt(now) ?? 0));
    }
}
