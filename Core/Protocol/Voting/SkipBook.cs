using System.Collections.Immutable;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Voting;

/// <summary>
/// Each member's newest skip and stand-in. Immutable, and two entries for a member whatever it signs.
/// </summary>
/// <remarks>
/// An honest member's newer range leaves out older views only if it has committed a later proposal, and then nobody
/// needs to pass those views any more.
/// </remarks>
internal sealed class SkipBook
{
    private readonly ImmutableDictionary<(Address Member, bool IsStandIn), SkipRange> _ranges;

    private SkipBook(ImmutableDictionary<(Address, bool), SkipRange> ranges) => _ranges = ranges;

    internal static SkipBook Empty { get; } = new([]);

    /// <summary>The newest slot that any member has skipped; null for none.</summary>
    internal ulong? Newest =>
        _ranges.Values.Where(static range => !range.IsStandIn).Max(static range => (ulong?)range.To);

    /// <summary>The slots inside which a range begins, which it does only above a commit of its member.</summary>
    internal IEnumerable<ulong> CommittedSlots => _ranges.Values.Where(static range => range.From.Index > 0)
        .Select(static range => range.From.Slot).Order();

    internal SkipBook With(Address member, SkipRange range) =>
        _ranges.TryGetValue((member, range.IsStandIn), out SkipRange known)
        && (known.To > range.To || known.Covers(range.From, range.To))
            ? this
            : new(_ranges.SetItem((member, range.IsStandIn), range));

    /// <summary>Forgets the ranges that end before a slot.</summary>
    internal SkipBook From(ulong slot) => _ranges.Values.Any(range => range.To < slot)
        ? new(_ranges.RemoveRange(_ranges.Where(entry => entry.Value.To < slot).Select(static entry => entry.Key)))
        : this;

    /// <summary>Whether a quorum of their own committee has skipped some views, or stands in for them.</summary>
    internal bool AreSkipped(Committee committee, ViewId from, ulong to) =>
        committee.Members.Count(member => Covers(member, from, to)) >= committee.Quorum;

    /// <summary>Whether a quorum of a later committee stands in for some views.</summary>
    internal bool AreStoodIn(Committee committee, ViewId from, ulong to) =>
        committee.Members.Count(member => Find(member, isStandIn: true)?.Covers(from, to) == true) >= committee.Quorum;

    /// <summary>Whether so many of a decided slot's committee have forgotten it that the rest is no quorum.</summary>
    /// <remarks>Only a restored key stands in from genesis. A member that is behind does from where it is.</remarks>
    internal bool IsForgotten(Committee committee, ulong slot) => committee.Members.Count(
        member => Find(member, isStandIn: true)?.Covers(default, slot) != true) < committee.Quorum;

    public override string ToString() => string.Join(", ", _ranges.OrderBy(static entry => entry.Key).Select(
        static entry => $"{entry.Key.Member} {(entry.Key.IsStandIn ? "stands in" : "skips")} "
            + $"from {entry.Value.From} to slot {entry.Value.To}"));

    private bool Covers(Address member, ViewId from, ulong to)
    {
        // A restored key stands in for the slots that it has forgotten, and skips those after them.
        ViewId rest = Find(member, isStandIn: true) is { } standIn && standIn.Covers(from, from.Slot)
            ? new ViewId(standIn.To + 1, 0)
            : from;
        return rest.Slot > to || Find(member, isStandIn: false)?.Covers(rest, to) == true;
    }

    private SkipRange? Find(Address member, bool isStandIn) =>
        _ranges.TryGetValue((member, isStandIn), out SkipRange range) ? range : null;
}
