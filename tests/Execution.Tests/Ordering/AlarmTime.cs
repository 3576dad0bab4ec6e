using Microsoft.Extensions.Time.Testing;

namespace Cloud.Execution.Tests.Ordering;

/// <summary>A manual clock whose newest timer fires when the test asks, if it is due.</summary>
internal sealed class AlarmTime : FakeTimeProvider
{
    private (TimerCallback Callback, DateTimeOffset Due) _alarm;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new Alarm(this, callback);

    public void Ring()
    {
        if (_alarm.Due <= GetUtcNow())
        {
            _alarm.Callback(null);
        }
    }

    private sealed class Alarm(AlarmTime time, TimerCallback callback) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            time._alarm = (callback, time.GetUtcNow() + dueTime);
            return true;
        }

        public void Dispose() => time._alarm.Due = DateTimeOffset.MaxValue;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
