using Cloud.Duties.Alarms;
using Cloud.Protocol.Proposing;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Reports a backlog that is near its bound, and a chain that has stopped. Not thread-safe.</summary>
/// <param name="maxSlots">The bound.</param>
/// <param name="alarms">The node's alarms.</param>
internal sealed class BacklogAlarms(ulong maxSlots, AlarmRegistry alarms)
{
    private const string Checks =
        "Check the L1 endpoint, the publisher's balance, and L1's fees against the fee caps.";

    private static readonly AlarmKind High = new(
        "backlog-high", AlarmSeverity.Degraded, $"{Checks} At the bound the chain stops and rejects transactions.");

    private static readonly AlarmKind Full = new(
        "backlog-full", AlarmSeverity.NotReady, $"{Checks} The chain resumes by itself when L1 catches up.");

    private readonly Streak _high = new();

    /// <summary>Raises and clears the alarms.</summary>
    /// <param name="slot">The slot that is being built.</param>
    /// <param name="slots">The backlog's length.</param>
    /// <param name="stop">Why the chain rejects transactions; null while it runs.</param>
    public void Observe(ulong slot, ulong slots, RunAheadStop? stop)
    {
        // A quiet rollup uses three quarters of the bound on purpose. The whole slot that must pass first lets L1
        // catch up after a pause of the process.
        bool isHigh = _high.Observe(slot, slots * 8 >= maxSlots * 7) > 1;
        alarms.Update(
            High,
            isHigh && stop is null
                ? Invariant($"The chain is {slots} slots ahead of L1, and its bound is {maxSlots} slots.")
                : null);
        alarms.Update(Full, stop is null ? null : $"{stop.Cause}. The node rejects transactions.");
    }
}
