using System.Collections.Immutable;
using Cloud.Protocol.Committees;

namespace Cloud.Protocol.Voting;

/// <summary>Each member's newest skips and stand-ins. Immutable, and a few entries whatever a member signs.</summary>
/// <remarks>
/// An honest member's newer range leaves out older views only if it has committed a later proposal, and then nobody
/// needs to pass those views any more. A faulty one must not take back a skip on which a slot has begun.
/// </remarks>
internal sealed class SkipBook
{
    /// <summary>A range counts until its member has signed one that ends so many slots later.</summary>
    /// <remarks>The next slot is voted on for up to three frames, and a range can end two slots ahead.</remarks>
    internal const ulong SlotsKept = 6;

    // No range of an entry covers another, so each has its own last slot.
    private readonly ImmutableDictionary<(Address Member, bool IsStandIn), SkipRange[]> _ranges;

    private SkipBook(ImmutableDictionary<(Address, bool), SkipRange[]> ranges) => _ranges = ranges;

    internal static SkipBook Empty { get; } = new([]);

    /// <summary>A stand-in from here counts from genesis. One from genesis itself marks a restored key.</summary>
    internal static ViewId FirstRemembered => new(0, 1);

    /// <summary>The newest slot that any member has skipped or stands in for; null for none.</summary>
    internal ulong? Newest => All.Max(static range => (ulong?)range.To);

    /// <summary>The slots inside which a range begins, which it does only above a commit of its member.</summary>
    internal IEnumerable<ulong> CommittedSlots => _ranges.Values
        .Select(static ranges => ranges.MaxBy(static range => range.To).From)
        .Where(static from => from.Index > 0).Select(static from => from.Slot).Order();

    private IEnumerable<SkipRange> All => _ranges.Values.SelectMany(static ranges => ranges);

    internal SkipBook With(Address member, SkipRange range)
    {
        SkipRange[] known = Find(member, range.IsStandIn);
        return known.Any(one => Replaces(one, range))
            ? this
            : new(_ranges.SetItem((member, range.IsStandIn), [.. known.Where(one => !Replaces(range, one)), range]));

        static bool Replaces(SkipRange newer, SkipRange older) => newer.Covers(older.From, older.To)
            || (!older.IsForgotten && newer.To > older.To && newer.To - older.To >= SlotsKept);
    }

    /// <summary>Forgets the ranges that end before a slot.</summary>
    internal SkipBook From(ulong slot) => All.Any(range => range.To < slot)
        ? new(_ranges.Where(entry => entry.Value.Any(range => range.To >= slot)).ToImmutableDictionary(
            static entry => entry.Key, entry => Array.FindAll(entry.Value, range => range.To >= slot)))
        : this;

    /// <summary>Whether the book has just this range of a member.</summary>
    internal bool Has(Address member, SkipRange range) => Find(member, range.IsStandIn).Contains(range);

    /// <summary>Whether a member's skips reach to the end of a slot.</summary>
    internal bool HasSkipped(Address member, ulong slot) => Find(member, isStandIn: false).Any(one => one.To >= slot);

    /// <summary>Whether a quorum of their own committee has skipped some views, or stands in for them.</summary>
    internal bool AreSkipped(Committee committee, ViewId from, ulong to) =>
        committee.Members.Count(member => Covers(member, from, to)) >= committee.Quorum;

    /// <summary>Whether a quorum of a later committee stands in for some views.</summary>
    internal bool AreStoodIn(Committee committee, ViewId from, ulong to) =>
        committee.Members.Count(member => StandsInTo(member, ViewId.Max(from, FirstRemembered)) >= to)
        >= committee.Quorum;

    /// <summary>Whether so many of a decided slot's committee have forgotten it that the rest is no quorum.</summary>
    internal bool IsForgotten(Committee committee, ulong slot) =>
        committee.Members.Count(member => !(StandsInTo(member, default) >= slot)) < committee.Quorum;

    public override string ToString() => string.Join(", ", _ranges.OrderBy(static entry => entry.Key).SelectMany(
        static entry => entry.Value,
        static (entry, range) =>
            $"{entry.Key.Member} {(range.IsStandIn ? "stands in" : "skips")} from {range.From} to slot {range.To}"));

    private bool Covers(Address member, ViewId from, ulong to)
    {
        // A restored key stands in for the slots that it has forgotten, and skips those after them.
        ViewId rest = ViewId.Max(from, new ViewId(StandsInTo(member, ViewId.Max(from, FirstRemembered)) + 1 ?? 0, 0));
        return rest.Slot > to || Find(member, isStandIn: false).Any(range => range.Covers(rest, to));
    }

    /// <summary>The last slot of a member's stand-ins that begin at a view or before it.</summary>
    private ulong? StandsInTo(Address member, ViewId from) =>
        Find(member, isStandIn: true).Where(range => range.From <= from).Max(static range => (ulong?)range.To);

    private SkipRange[] Find(Address member, bool isStandIn) => _ranges.GetValueOrDefault((member, isStandIn)) ?? [];
}
