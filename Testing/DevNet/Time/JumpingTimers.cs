namespace Cloud.Testing.Time;

/// <summary>Timers that run in real time, and can be told that time has jumped. Thread-safe.</summary>
internal sealed class JumpingTimers : TimeProvider
{
    private static readonly TimeSpan LongestPoll = TimeSpan.FromMilliseconds(500);

    private readonly HashSet<Jumping> _set = [];

    /// <remarks>A token's timer is the deadline of real work, such as a request, so it stays real.</remarks>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        state is CancellationTokenSource
            ? base.CreateTimer(callback, state, dueTime, period)
            : new Jumping(this, () => callback(state), dueTime, period);

    /// <summary>Brings each timer nearer by the length of a jump.</summary>
    internal void Jump(TimeSpan by) => Shorten(_ => by);

    /// <summary>Ends the short pauses of loops that poll, so that they see news at once.</summary>
    internal void WakePolls() => Shorten(static whole => whole <= LongestPoll ? whole : TimeSpan.Zero);

    private void Shorten(Func<TimeSpan, TimeSpan> by)
    {
        lock (_set)
        {
            foreach (Jumping timer in _set)
            {
                timer.Shorten(by);
            }
        }
    }

    private sealed class Jumping : ITimer
    {
        private readonly JumpingTimers _all;
        private readonly Action _ring;
        private readonly ITimer _real;
        private (long At, TimeSpan Whole, TimeSpan Skipped, TimeSpan Period) _wait;
        private bool _isDisposed;

        internal Jumping(JumpingTimers all, Action ring, TimeSpan dueTime, TimeSpan period)
        {
            (_all, _ring) = (all, ring);
            _real = System.CreateTimer(_ => Ring(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            Change(dueTime, period);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_all._set)
            {
                _wait = (_all.GetTimestamp(), dueTime, TimeSpan.Zero, period);
                _ = dueTime < TimeSpan.Zero || _isDisposed ? _all._set.Remove(this) : _all._set.Add(this);
                return !_isDisposed && _real.Change(dueTime, Timeout.InfiniteTimeSpan);
            }
        }

        public void Dispose()
        {
            lock (_all._set)
            {
                _isDisposed = true;
                _all._set.Remove(this);
                _real.Dispose();
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        internal void Shorten(Func<TimeSpan, TimeSpan> by)
        {
            TimeSpan skipped = by(_wait.Whole);
            if (skipped > TimeSpan.Zero)
            {
                _wait.Skipped += skipped;
                TimeSpan left = _wait.Whole - _wait.Skipped - _all.GetElapsedTime(_wait.At);
                _real.Change(left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            }
        }

        private void Ring()
        {
            lock (_all._set)
            {
                // A jump can set the real timer again while it fires.
                if (!_all._set.Contains(this))
                {
                    return;
                }

                Change(_wait.Period > TimeSpan.Zero ? _wait.Period : Timeout.InfiniteTimeSpan, _wait.Period);
            }

            _ring();
        }
    }
}
