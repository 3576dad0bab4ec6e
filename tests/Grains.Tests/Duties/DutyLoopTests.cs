using System.Threading.Channels;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Grains.Tests.Duties;

public sealed class DutyLoopTests : ILogger, IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Clock _time = new();
    private readonly Spans _spans = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<string> _log = [];
    private readonly AlarmRegistry _alarms;
    private readonly DutyRunner _runner;
    private int _steps;

    public DutyLoopTests()
    {
        _alarms = new AlarmRegistry(_time);
        DutyFailures failures = new(_alarms, null, static exception => exception is OperationCanceledException, this);
        _runner = new DutyRunner(_time, static _ => Second, failures, _spans);
    }

    [Fact]
    public async Task A_bug_is_an_error_and_an_alarm_until_a_step_succeeds()
    {
        Start(Prove(() => _steps == 1 ? new InvalidOperationException("secret") : null));
        Assert.Equal(["Error The task prove failed: secret"], _log);
        Alarm alarm = Assert.Single(_alarms.Active);
        Assert.Equal(("task-failing", "The task prove failed with InvalidOperationException."), Of(alarm));

        await PassAsync(2);
        Assert.Equal(2, _steps);
        Assert.Empty(_alarms.Active);
    }

    [Fact]
    public async Task A_cancellation_that_the_stop_token_did_not_cause_is_named_and_the_loop_resumes()
    {
        Start(Prove(() => _steps == 1 ? new OperationCanceledException() : null));
        await PassAsync(2);
        Assert.Equal(2, _steps);
        Assert.Equal(["Warning Retrying the task prove after attempt 1: The operation was canceled."], _log);
    }

    [Fact]
    public async Task A_failure_of_io_becomes_an_alarm_when_it_lasts_and_is_logged_once_a_minute()
    {
        Start(Prove(static () => new IOException("away")));
        await PassAsync(29);
        Assert.Empty(_alarms.Active);

        await PassAsync(61);
        Assert.Equal(("task-failing", "The task prove failed with IOException."), Of(Assert.Single(_alarms.Active)));
        Assert.Equal(["Warning", "Error", "Error"], _log.Select(static line => line.Split(' ')[0]));
    }

    [Fact]
    public async Task An_endless_loop_that_returns_is_an_error_and_is_started_again()
    {
        Start(DutyLoop.Endless(DutyKind.FollowL1, _ => Task.FromResult(++_steps)));
        await PassAsync(1);
        Assert.Equal(2, _steps);
        Assert.Equal(["Error The task follow-l1 failed: Its loop ended although the process does not stop."], _log);
        Assert.Equal("task-failed", Assert.Single(_alarms.Active).Kind.Name);
    }

    [Fact]
    public async Task A_pause_that_throws_neither_ends_the_loop_nor_lets_it_spin()
    {
        Start(Prove(static () => null) with { Pause = static _ => throw new InvalidOperationException("pause") });
        await PassAsync(3);
        Assert.Equal(4, _steps);
        Assert.Contains("Error The task prove failed: pause", _log);
    }

    [Fact]
    public async Task A_step_that_does_not_end_raises_an_alarm_until_it_does()
    {
        TaskCompletionSource answer = new();
        TaskCompletionSource<Alarm> raised = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _alarms.Subscribe(new Listener(raised));
        Start(DutyLoop.Every("prove", Second, _time, _ => answer.Task));
        await _time.Timers.Reader.ReadAsync();
        _time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(("task-stuck", "The task prove has not ended a step in 600 s."), Of(await raised.Task));

        answer.SetResult();
        await _time.Timers.Reader.ReadAsync();
        Assert.Empty(_alarms.Active);
    }

    [Fact]
    public async Task A_step_that_fails_just_as_the_stop_is_requested_ends_the_loop_without_an_error()
    {
        DutyLoop loop = Prove(() =>
        {
            _stop.Cancel();
            return new IOException("No answer.");
        });
        await _runner.RepeatAsync(loop, _time, _stop.Token);
        Assert.Equal(1, _steps);
        Assert.Empty(_log);
        Assert.Empty(_alarms.Active);
    }

    [Fact]
    public async Task Work_that_is_done_once_is_repeated_only_until_it_succeeds()
    {
        Task running = _runner.RepeatAsync(
            DutyLoop.Once("sync", _ => ++_steps == 1 ? throw new IOException() : Task.CompletedTask),
            _time,
            _stop.Token);
        await _time.Timers.Reader.ReadAsync();
        _time.Advance(TimeSpan.FromHours(1));
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref _steps) == 2, TimeSpan.FromMinutes(1)));
        await _stop.CancelAsync();
        await running;
        Assert.Equal(2, _steps);
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        _spans.Dispose();
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter) => _log.Add($"{logLevel} {formatter(state, exception)}");

    private static (string Name, string Cause) Of(Alarm alarm) => (alarm.Kind.Name, alarm.Cause);

    private DutyLoop Prove(Func<Exception?> failure) => DutyLoop.Every("prove", Second, _time, _ =>
    {
        _steps++;
        return failure() is { } exception ? Task.FromException(exception) : Task.CompletedTask;
    });

    private void Start(DutyLoop loop) => _ = _runner.RepeatAsync(loop, _time, _stop.Token);

    /// <summary>Each wait of these loops is one second. Returns when the loop waits again.</summary>
    private async Task PassAsync(int seconds)
    {
        for (int i = 0; i < seconds; i++)
        {
            await _time.Timers.Reader.ReadAsync();
            _time.Advance(Second);
        }

        await _time.Timers.Reader.WaitToReadAsync();
    }

    /// <summary>Tells of each new timer, so that a test moves time only while the loop waits.</summary>
    private sealed class Clock : FakeTimeProvider
    {
        public Channel<TimeSpan> Timers { get; } = Channel.CreateUnbounded<TimeSpan>();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = base.CreateTimer(callback, state, dueTime, period);
            Timers.Writer.TryWrite(dueTime);
            return timer;
        }
    }

    private sealed class Listener(TaskCompletionSource<Alarm> raised) : IAlarmListener
    {
        public void OnRaised(Alarm alarm, Exception? exception) => raised.SetResult(alarm);

        public void OnCleared(Alarm alarm)
        {
        }
    }
}
