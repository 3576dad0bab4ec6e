using Cloud.L1.Contracts;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Tells a backlog that somebody is posting from one that nobody posts.</summary>
internal static class Drain
{
    /// <summary>Slots after which an L1 tip that has not moved counts as stuck.</summary>
    private const ulong QuietSlots = 2;

    /// <summary>While a backlog drains, each new tip has an old child, and nobody withholds it.</summary>
    internal static bool IsUnderWay(WatcherView view, RollupClock clock) =>
        view.Head.Timestamp < view.State.Pending.Timestamp + (QuietSlots * clock.SlotDuration);
}
