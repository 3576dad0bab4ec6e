using System.Collections.Immutable;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Voting;

/// <summary>All that a node knows of the agreement at one instant: messages, deadlines and its chain.</summary>
/// <param name="Timetable">The rollup's timetable.</param>
/// <param name="SlotsPerEpoch">The slots that one committee decides.</param>
internal sealed record Situation(ConsensusTimetable Timetable, ulong SlotsPerEpoch)
{
    internal ChainStanding Chain { get; init; } = new();

    internal SkipBook Skips { get; init; } = SkipBook.Empty;

    /// <summary>The proposals that their proposers have voted for, and that lack a certificate; oldest first.</summary>
    internal ImmutableArray<Proposal> Offers { get; init; } = [];

    /// <summary>By epoch. An epoch that is unknown, or in one of the <see cref="Gaps"/>, has no entry.</summary>
    internal ImmutableDictionary<ulong, Committee> Committees { get; init; } = [];

    /// <summary>Runs of epochs that have ended without a committee. A jump of the clock can make millions.</summary>
    internal ImmutableArray<EpochGap> Gaps { get; init; } = [];

    /// <summary>Whether the running epoch's committee is known, or that it has none.</summary>
    internal bool KnowsDraw =>
        CommitteeOf(Building) is not null || EpochGap.FindEnd(Gaps, Building / SlotsPerEpoch) is not null;

    /// <summary>The slot whose frame is running.</summary>
    internal ulong Building { get; init; }

    /// <summary>The sync deadlines of the slots before this one have passed.</summary>
    internal ulong OverdueBefore { get; init; }

    /// <summary>By the node's clock, the inclusion windows of the slots before this one have ended.</summary>
    internal ulong WindowsOpenFrom { get; init; }

    /// <summary>L1 takes no checkpoint of the slots before this one any more.</summary>
    internal ulong ExpiredBefore { get; init; }

    /// <summary>The slot that was being built when the node began to listen.</summary>
    internal ulong ListensSince { get; init; }

    /// <summary>The first slot in which no earlier process can have signed, since keys sign one slot ahead.</summary>
    internal ulong FirstAfterStart { get; init; }

    /// <summary>Whether the node has yet to catch up with L1 and its archive, so that its anchor may be old.</summary>
    internal bool IsSyncing { get; init; }

    /// <summary>A repair may have lost the certificates of the slots before this one; 0 without a repair.</summary>
    internal ulong RepairedBefore { get; init; }

    /// <summary>Whether this installation has a key, so that the key follows the rules.</summary>
    internal Func<Address, bool> IsOwnKey { get; init; } = static _ => false;

    /// <summary>Whether this installation has no other process, not even one that is down.</summary>
    internal bool IsOnlyProcess { get; init; }

    /// <summary>The slot since which ground, head, lapsed windows and sync are the same here (rule 11).</summary>
    internal ulong UnchangedSince { get; init; }

    /// <summary>The newest slot whose proposer is on this node and builds no more; null for none.</summary>
    internal ulong? Built { get; init; }

    /// <summary>The newest slot whose proposer is on this node, and has waited to build its first chunk.</summary>
    internal ulong? Waiting { get; init; }

    /// <summary>The newest certified proposal; null if the anchor is newer.</summary>
    internal Proposal? Tip => Chain.Views.Newest?.Proposal is { } newest && (newest.View.Slot >= Chain.Anchor.NextSlot
        || (newest.IsLast && newest.Head == Chain.Anchor.Hash))
        ? newest
        : null;

    /// <summary>The checkpoint that the next proposal extends.</summary>
    internal Hash256 Head => Tip?.Head ?? Chain.Anchor.Hash;

    /// <summary>The first view that the next proposal has to fill or to pass.</summary>
    internal ViewId Undecided => Tip?.Next ?? new ViewId(Chain.Anchor.NextSlot, 0);

    /// <summary>The undecided slots of which the node has seen anything, in order.</summary>
    internal IEnumerable<ulong> Begun => Chain.Begun.Concat(Offers.Select(static offer => offer.View.Slot))
        .Concat(Undecided.Index > 0 ? [Undecided.Slot] : [])
        .Where(slot => slot >= Undecided.Slot).Distinct().Order();

    /// <summary>The attested chunks of overdue, undecided slots that the node lacks, oldest first.</summary>
    /// <remarks>None while it lacks the certified chain below them, or a running slot would lose its parent.</remarks>
    internal IEnumerable<ChunkCertificate> Missed =>
        Head != Chain.Top.Hash || Chain.Begun.Any(slot => slot >= OverdueBefore)
            ? []
            : Chain.Missed.Where(one => new ViewId(one.Slot, one.Index) >= Undecided && one.Slot < OverdueBefore)
                .OrderBy(static one => (one.Slot, one.Index));

    /// <summary>Whether the node has read L1 up to about the time of its start.</summary>
    internal bool HasReadL1 => Chain.LandsFrom + (ulong)Timetable.Timing.InclusionWindow + 2 >= ListensSince;

    /// <summary>Whether the node lacks decided blocks that only it had to store (rule 11).</summary>
    /// <remarks>A locked checkpoint is in a blob store too, which may only be away.</remarks>
    internal bool HasLostOnlyCopy => IsOnlyProcess && !IsSyncing && !Chain.IsImporting
        && Chain.Anchor == Chain.Ground && Chain.Unposted is { } first && Chain.Top.NextSlot <= first
        && CommitteeOf(first) is { } its && its.Members.All(IsOwnKey);

    /// <summary>Finds <see cref="FirstAfterStart"/>. It only rises, and a missed slot counts as a new start.</summary>
    /// <remarks>The process has then stood still or had a wrong clock, so another may have signed meanwhile.</remarks>
    /// <param name="before">The process's previous situation; null at its start.</param>
    /// <param name="building">The slot whose frame is running.</param>
    internal static ulong FindFirstAfterStart(Situation? before, ulong building) =>
        Math.Max(before?.FirstAfterStart ?? 0, building <= before?.Building + 1 ? 0 : building + 2);

    /// <summary>A slot's sync deadline here. It allows for a restart if the slot needs no other operator.</summary>
    internal DateTimeOffset DeadlineOf(ulong slot) =>
        HasProposerOf(slot) && CommitteeOf(slot) is { } its && its.Members.Count(IsOwnKey) >= its.Quorum
            ? Timetable.SyncedDeadline(slot)
            : Timetable.BetweenOperators.SyncedDeadline(slot);

    /// <summary>The slot before which all are overdue at a time.</summary>
    internal ulong FindOverdueBefore(DateTimeOffset time)
    {
        ulong before = Building + 1;
        while (before > 0 && time <= DeadlineOf(before - 1))
        {
            before--;
        }

        return before;
    }

    /// <summary>Whether a later committee has ended a slot's epoch by stand-ins, and its own has not.</summary>
    internal bool IsReplaced(ulong slot)
    {
        ulong epoch = slot / SlotsPerEpoch;
        ViewId end = new(((epoch + 1) * SlotsPerEpoch) - 1, uint.MaxValue);
        return end.Slot < Building && CommitteeOf(slot) is { } own && !Skips.AreSkipped(own, end, end.Slot)
            && Committees.Any(one => one.Key > epoch && Skips.AreStoodIn(one.Value, end, end.Slot));
    }

    internal Committee? CommitteeOf(ulong slot) => Committees.GetValueOrDefault(slot / SlotsPerEpoch);

    internal bool IsMember(Address key, ulong slot) => CommitteeOf(slot)?.IndexOf(key) >= 0;

    internal bool HasProposerOf(ulong slot) =>
        CommitteeOf(slot) is { } committee && IsOwnKey(committee.ProposerAt(slot));

    /// <summary>Whether a key has no seat now. An unknown committee, as after a jump of the clock, says no.</summary>
    internal bool HasLeft(Address key) => KnowsDraw && !IsMember(key, Building);

    /// <summary>One line for a log. Of a checkpoint it gives the slot after it.</summary>
    public override string ToString() =>
        $"undecided from {Undecided}, begun [{string.Join(' ', Begun)}], anchor {Chain.Anchor.NextSlot}, "
        + $"ground {Chain.Ground.NextSlot}, top {Chain.Top.NextSlot}, head is top: {Head == Chain.Top.Hash}, "
        + $"is ruled out: {Chain.RuledOut.Contains(Head)}, unposted {Chain.Unposted}, "
        + $"closed [{string.Join(' ', Chain.Closed.Select(static closed => closed.Header.Slot))}], "
        + $"overdue before {OverdueBefore}, lapsed before {Chain.LapsedBefore}, expired before {ExpiredBefore}, "
        + $"epochs [{string.Join(' ', Committees.Keys.Order())}]; {Skips}";

    internal bool IsSameAs(Situation other) =>
        (Skips, Committees, Building, OverdueBefore, WindowsOpenFrom, Built)
        == (other.Skips, other.Committees, other.Building, other.OverdueBefore, other.WindowsOpenFrom, other.Built)
        && (IsSyncing, Waiting, Gaps) == (other.IsSyncing, other.Waiting, other.Gaps)
        && Offers.SequenceEqual(other.Offers) && Chain.IsSameAs(other.Chain);
}

/// <summary>Epochs without a committee: from one on, and before another.</summary>
internal readonly record struct EpochGap(ulong From, ulong Before)
{
    /// <summary>The epoch that follows the gap in which one lies; null if it lies in none.</summary>
    internal static ulong? FindEnd(ImmutableArray<EpochGap> gaps, ulong epoch) =>
        gaps.Where(gap => gap.From <= epoch && epoch < gap.Before).Max(static gap => (ulong?)gap.Before);
}
