using Cloud.Settlement.Alarms;
using static System.FormattableString;

namespace Cloud.Duties;

/// <summary>The machine's clock, except that it follows a jump forward only once L1 has confirmed it.</summary>
/// <remarks>
/// What a key signs for a future slot binds it, so a clock that jumped forward and back would stop the chain until that
/// slot. The time therefore goes on from before the jump, by the monotonic clock. That one stands still while a machine
/// is suspended, and only L1 can tell the two cases apart. A jump back binds nothing. Thread-safe.
/// </remarks>
internal sealed class SteadyClock : TimeProvider
{
    /// <summary>If L1's newest block is older than this, either L1 stands still or the clock is ahead.</summary>
    internal static readonly TimeSpan MaxHeadAge = TimeSpan.FromMinutes(2);

    private static readonly AlarmKind Jumped = new(
        "clock-jumped",
        AlarmSeverity.Degraded,
        "Synchronise the machine's clock (NTP). If it is right, check that L1's endpoint has the newest block.");

    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _machine;
    private readonly long _start;

    // The time, less what the monotonic clock has counted since the start. In ticks.
    private long _offset;

    /// <param name="machine">The machine's clock.</param>
    internal SteadyClock(TimeProvider machine)
    {
        (_machine, _start) = (machine, machine.GetTimestamp());
        _offset = machine.GetUtcNow().UtcTicks;
    }

    public override long TimestampFrequency => _machine.TimestampFrequency;

    public override long GetTimestamp() => _machine.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        _machine.CreateTimer(callback, state, dueTime, period);

    public override DateTimeOffset GetUtcNow() => Read(MaxHeadAge).Steady;

    /// <summary>The machine's clock behind a steady one, or else the clock itself.</summary>
    internal static TimeProvider Unwrap(TimeProvider time) => (time as SteadyClock)?._machine ?? time;

    /// <summary>The loop that asks L1 after a jump, with an alarm until L1 or the machine ends the doubt.</summary>
    /// <param name="findL1Time">The time of L1's newest block; null if L1 does not answer.</param>
    /// <param name="alarms">The rollup's alarms.</param>
    internal DutyLoop Watch(Func<CancellationToken, Task<DateTimeOffset?>> findL1Time, AlarmRegistry alarms) =>
        DutyLoop.Every("watch-clock", Poll, _machine, async token =>
        {
            // A time that L1 would allow at a start is good enough.
            if (FindLead() > TimeSpan.Zero && await findL1Time(token).ConfigureAwait(false) is { } l1
                && _machine.GetUtcNow() - l1 <= MaxHeadAge)
            {
                _ = Read(TimeSpan.MaxValue);
            }

            alarms.Update(
                Jumped,
                FindLead() is { Ticks: > 0 } lead
                    ? Invariant($"The machine's clock has jumped {lead.TotalSeconds:F0} s ahead, and L1 does not ")
                        + "confirm that. The node goes on with the time from before."
                    : null);
        });

    private TimeSpan FindLead() => Read(MaxHeadAge) is var (steady, machine) ? machine - steady : default;

    /// <param name="longestJump">A jump of up to this length is followed.</param>
    private (DateTimeOffset Steady, DateTimeOffset Machine) Read(TimeSpan longestJump)
    {
        // In this order a pause between the two looks like a jump forward, which leaves no trace.
        long elapsed = _machine.GetElapsedTime(_start).Ticks;
        DateTimeOffset now = _machine.GetUtcNow();
        long offset = Volatile.Read(ref _offset);
        long jump = now.UtcTicks - elapsed - offset;
        if (jump > longestJump.Ticks)
        {
            return (new DateTimeOffset(offset + elapsed, TimeSpan.Zero), now);
        }

        // All threads read the offset all the time, so it is written only for a real change.
        if (Math.Abs(jump) > TimeSpan.TicksPerMillisecond)
        {
            Interlocked.CompareExchange(ref _offset, offset + jump, offset);
        }

        return (now, now);
    }
}
