using Cloud.Consensus.Settings;
using Cloud.Protocol.Committees;

namespace Cloud.Consensus.Ports;

/// <summary>Committee lookups for slots that a peer has named.</summary>
internal static class CommitteeExtensions
{
    /// <summary>The committee of a slot; null if it is not known, and without a lookup for slots far ahead.</summary>
    internal static ValueTask<Committee?> OfNearSlot(
        this ICommittees committees, RollupSettings rollup, TimeProvider time, ulong slot) =>
        rollup.IsNear(slot, time.GetUtcNow()) ? committees.OfSlot(slot) : default;
}
