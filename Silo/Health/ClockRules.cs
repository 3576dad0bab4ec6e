using Cloud.Duties;
using Cloud.Duties.Alarms;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Finds a clock that is behind without a jump: one that was wrong at the start, or that is slow.</summary>
internal static class ClockRules
{
    internal static readonly AlarmKind BehindChain = new(
        "clock-behind-chain",
        AlarmSeverity.NotReady,
        "Synchronise the machine's clock (NTP), and restart the node if L1 is down. If the clock is right, it was "
        + "ahead before, and the node goes on when it has reached the block's time.");

    private static readonly AlarmKind BehindL1 = new(
        "clock-behind-l1",
        AlarmSeverity.Degraded,
        "Synchronise the machine's clock (NTP). Checkpoints miss their time on L1 while it is behind.");

    /// <summary>Raises and clears the alarms.</summary>
    /// <param name="alarms">The rollup's alarms.</param>
    /// <param name="now">The node's time.</param>
    /// <param name="newestBlock">The timestamp of the chain's newest block, in Unix seconds; null for block 0.</param>
    /// <param name="slot">A slot's length. A slot's blocks may be built at its start, ahead of their times.</param>
    /// <param name="l1Head">The timestamp of L1's newest block, in Unix seconds; null while there is none.</param>
    internal static void Observe(
        AlarmRegistry alarms, DateTimeOffset now, ulong? newestBlock, TimeSpan slot, ulong? l1Head)
    {
        // One more second covers the skew between members, and the rounding.
        alarms.Update(BehindChain, Describe(newestBlock, slot + TimeSpan.FromSeconds(1), "the chain's"));
        alarms.Update(BehindL1, Describe(l1Head, SteadyClock.Tolerance, "L1's"));

        string? Describe(ulong? timestamp, TimeSpan allowed, string whose) =>
            (double?)timestamp - now.ToUnixTimeSeconds() is { } lead && lead > allowed.TotalSeconds
                ? Invariant($"The node's clock is {lead:F0} s behind {whose} newest block.")
                : null;
    }
}
