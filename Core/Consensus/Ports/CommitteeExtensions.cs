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
    /// <remarks>
    /// A stand-in also counts for the committee of a checkpoint without a lock (rule 11). A node that starts later must
    /// take it too, or the members disagree on whether that checkpoint is given up.
    /// </remarks>
    internal static async ValueTask<Validity?> ValidateAsync(
        this ICommittees committees, Skip skip, RollupSettings rollup, CertifiedViews views, DateTimeOffset now)
    {
        List<Committee?> others = [];
        if (skip.Range.IsStandIn)
        {
            foreach (ulong slot in views.All.SelectMany(static known => known.Proposal.Checkpoints)
                .Select(static header => header.Slot).Append(rollup.Timetable.Consensus.BuildingSlotAt(now) ?? 0)
                .DistinctBy(rollup.Committees.EpochOf))
            {
                others.Add(await committees.OfSlot(slot));
            }
        }

        return VotingMessages.Validate(skip, rollup.Domains, await committees.OfSlot(skip.Range.To), others);
    }
}
