using Cloud.Protocol.Voting;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Says what the committee of a stalled chain waits for.</summary>
internal static class VotingWaits
{
    /// <summary>A sentence or two; null if the voting rules would let a proposer build.</summary>
    /// <param name="now">What the node knows.</param>
    /// <param name="unknownBefore">A key here may have signed anything in the slots before this one.</param>
    internal static string? Describe(Situation now, ulong unknownBefore) =>
        DescribeUnknownAge(now) ?? DescribeDraw(now) ?? DescribeUndecided(now, unknownBefore)
        ?? DescribeWrongBody(now) ?? DescribeLostDeposit(now) ?? DescribeUnposted(now) ?? DescribeSkippedEpoch(now);

    private static string? DescribeUnknownAge(Situation now) => VotingRules.IsChainAgeUnknown(now)
        ? "The node has not read L1 up to the time of its start. Until then a validator with an empty "
            + "slashing-protection database signs nothing."
        : null;

    // Rule 1. Without the running epoch's committee nobody proposes, whatever else is in the way.
    private static string? DescribeDraw(Situation now) => !now.KnowsDraw
        ? Invariant($"No settled L1 block has the committee of epoch {now.Building / now.SlotsPerEpoch}.")
        : null;

    private static string? DescribeSkippedEpoch(Situation now) => now.CommitteeOf(now.Building) is null
        ? Invariant($"L1 has drawn no committee for epoch {now.Building / now.SlotsPerEpoch}, so it is skipped.")
        : null;

    private static string? DescribeLostDeposit(Situation now) => now.Chain.AwaitsDeposit is { } slot
        ? Invariant($"Slot {slot} consumes a deposit that a reorganisation has removed from L1. ")
            + "Any new deposit ends the wait, and the keeper sends one of 1 wei."
        : null;

    private static string? DescribeUndecided(Situation now, ulong unknownBefore)
    {
        // Nobody skips a slot before something shows that it is in the way.
        ulong first = Math.Max(now.Undecided.Slot, now.ExpiredBefore);
        ulong wanted = now.Begun.Select(static slot => slot + 1).Append(now.Skips.Newest + 1 ?? 0).Max();
        ulong before = Math.Min(Math.Max(wanted, unknownBefore), now.OverdueBefore);
        if (first >= before || VotingRules.AreSkippedBefore(now, before))
        {
            return null;
        }

        // Rule 12, for restored keys.
        if (Math.Max(first, now.Chain.LapsedBefore) < unknownBefore)
        {
            return "The validators were restored or upgraded, and wait until a settled L1 block has closed the "
                + Invariant($"window of slot {unknownBefore - 1}, in which they may have signed.");
        }

        while (VotingRules.AreSkippedBefore(now, first + 1))
        {
            first++;
        }

        if (now.CommitteeOf(first) is not { } committee)
        {
            return Invariant($"The node knows no committee for slot {first}, which is undecided.");
        }

        string quorum = Invariant($"{committee.Quorum} of the {committee.Members.Length} members");
        string wait = now.Begun.Contains(first)
            ? Invariant($"Slot {first} has begun, and waits for a quorum: {quorum} must vote for it or skip it.")
            : Invariant($"Slot {first} has no blocks, and waits for {quorum} to skip it.");

        // Rule 12, for a committee that is gone.
        return now.CommitteeOf(now.Building) is { } present && committee.Members.Except(present.Members).Any()
            ? Invariant($"{wait} Their epoch is over, and its successors stand in after {VotingRules.Patience} slots.")
            : wait;
    }

    // Rule 9. The wait for another operator's parent ends with that one's window, long before a chain is stalled.
    private static string? DescribeWrongBody(Situation now) =>
        now.Chain.HasWrongBody && now.Chain.Closed.FirstOrDefault(
            static closed => closed is { IsLocked: false, UnpostedParent: not null }) is { } waiting
            ? Invariant($"Slot {waiting.Header.Slot} is not signed off until a lock has replaced the wrong body of ")
                + "L1's newest checkpoint."
            : null;

    // Rule 11.
    private static string? DescribeUnposted(Situation now) =>
        now.Chain.Unposted is not { } first || first >= now.OverdueBefore ? null
        : (now.Chain.Top.NextSlot > first
            ? Invariant($"Slot {first} is neither locked nor on L1: a quorum must sign it off and store its blobs.")
            : Invariant($"This node lacks blocks that the committee has decided, from slot {first} on."))
        + Invariant($" If that lasts for {VotingRules.PatienceIn(now)} slots with a quorum and L1, ")
        + "its blocks are given up.";
}
