using Cloud.Duties.Alarms;
using static System.FormattableString;

namespace Cloud.Duties;

/// <summary>The machine's clock, except that it follows a jump only once L1 has confirmed it.</summary>
/// <remarks>
/// What a key signs for a slot binds it. A clock that goes back, also after a jump forward, would therefore stop the
/// chain until it reached that slot again. So the time goes on from before a jump, by the monotonic clock. That one
/// stands still while a machine is suspended, and a jump can be a correction; only L1 can tell. Thread-safe.
/// </remarks>
internal sealed class SteadyClock : TimeProvider
{
    /// <summary>If L1's newest block is older than this, either L1 stands still or the clock is ahead.</summary>
    internal static readonly TimeSpan MaxHeadAge = TimeSpan.FromMinutes(2);

    /// <summary>A clock is behind if L1's newest block is further in its future than this.</summary>
    /// <remarks>L1's blocks are too far apart to judge a shorter jump, so that is followed at once.</remarks>
    internal static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(15);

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

    public override DateTimeOffset GetUtcNow() => Read().Now;

    /// <summary>The machine's clock behind a steady one, or else the clock itself.</summary>
    internal static TimeProvider Unwrap(TimeProvider time) => (time as SteadyClock)?._machine ?? time;

    /// <summary>The loop that asks L1 after a jump, with an alarm until L1 or the machine ends the doubt.</summary>
    /// <param name="findL1Time">The time of L1's newest block; null if L1 does not answer.</param>
    /// <param name="alarms">The rollup's alarms.</param>
    internal DutyLoop Watch(Func<CancellationToken, Task<DateTimeOffset?>> findL1Time, AlarmRegistry alarms)
    {
        DateTimeOffset latest = GetUtcNow();
        DateTimeOffset? headBefore = null;
        return DutyLoop.Every("watch-clock", Poll, _machine, async token =>
        {
            // The alarm comes first, since L1 may take long to answer.
            Report();
            DateTimeOffset? head = Read().Jump == TimeSpan.Zero ? null : await findL1Time(token).ConfigureAwait(false);
            (DateTimeOffset now, TimeSpan jump) = Read();
            if (head is { } time && Confirms(now - time, jump, isNew: time > headBefore))
            {
                Interlocked.Add(ref _offset, jump.Ticks);
                Report();
            }

            headBefore = head;
        });

        void Report()
        {
            (DateTimeOffset now, TimeSpan jump) = Read();
            latest = now > latest ? now : latest;
            alarms.Update(Jumped, Describe(jump, latest - now));
        }
    }

    /// <summary>Whether L1's newest block fits the machine's time as a start demands, and better than ours.</summary>
    /// <param name="age">Of that block, by the time from before the jump.</param>
    /// <param name="jump">Negative for a jump back.</param>
    /// <param name="isNew">Whether the block has just come. An old one would confirm a jump back to its time.</param>
    private static bool Confirms(TimeSpan age, TimeSpan jump, bool isNew) =>
        age + jump >= -Tolerance && age + jump <= MaxHeadAge
        && (age + jump).Duration() < age.Duration()
        && (jump > TimeSpan.Zero || isNew);

    private static string? Describe(TimeSpan jump, TimeSpan repeated)
    {
        if (jump != TimeSpan.Zero)
        {
            string direction = jump > TimeSpan.Zero ? "ahead" : "back";
            return Invariant($"The machine's clock has jumped {jump.Duration().TotalSeconds:F0} s {direction}, and L1 ")
                + "does not confirm that. The node goes on with the time from before.";
        }

        return repeated > Poll
            ? Invariant($"The machine's clock was set back. Blocks can be late for {repeated.TotalSeconds:F0} s more.")
            : null;
    }

    /// <returns>The time, and how far the machine's clock is ahead of it: zero unless a jump is in doubt.</returns>
    private (DateTimeOffset Now, TimeSpan Jump) Read()
    {
        // In this order a pause between the two looks like a jump forward, which leaves no trace.
        long elapsed = _machine.GetElapsedTime(_start).Ticks;
        DateTimeOffset now = _machine.GetUtcNow();
        long offset = Volatile.Read(ref _offset);
        long jump = now.UtcTicks - elapsed - offset;
        if (Math.Abs(jump) > Tolerance.Ticks)
        {
            return (new DateTimeOffset(offset + elapsed, TimeSpan.Zero), new TimeSpan(jump));
        }

        // All threads read the offset all the time, so it is written only for a real change.
        if (Math.Abs(jump) > TimeSpan.TicksPerMillisecond)
        {
            Interlocked.CompareExchange(ref _offset, offset + jump, offset);
        }

        return (now, TimeSpan.Zero);
    }
}
