using Cloud.Consensus.Settings;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;

namespace Cloud.Consensus.Ports;

/// <summary>Committee lookups for slots that a peer has named.</summary>
internal static class CommitteeExtensions
{
    /// <summary>The committee of a slot; null if it is not known, and without a lookup for slots far ahead.</summary>
    internal static ValueTask<Committee?> OfNearSlot(
        this ICommittees committees, RollupSettings rollup, TimeProvider time, ulong slot) =>
        rollup.IsNear(slot, time.GetUtcNow()) ? committees.OfSlot(slot) : default;

    /// <summary>Checks a skip; null if its signer may be in a committee that is not known.</summary>
    internal static async ValueTask<Validity?> ValidateAsync(
        this ICommittees committees, Skip skip, RollupSettings rollup, DateTimeOffset now) => VotingMessages.Validate(
        skip,
        rollup.Domains,
        await committees.OfSlot(skip.Range.To),
        skip.Range.IsStandIn ? await committees.OfSlot(rollup.Timetable.Consensus.BuildingSlotAt(now) ?? 0) : null);
}
