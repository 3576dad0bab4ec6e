using System.Diagnostics;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Tests.Duties;

public sealed class DutyRunnerTests : ILogger, IDutyOwner, IDisposable
{
    private static readonly DateTimeOffset Zero = DateTimeOffset.UnixEpoch;

    private readonly JumpingClock _time = new();
    private readonly Spans _spans = new();
    private readonly List<string> _log = [];
    private readonly AlarmRegistry _alarms;
    private readonly DutyRunner _runner;

    public DutyRunnerTests()
    {
        _alarms = new AlarmRegistry(_time);
        DutyFailures failures = new(_alarms, null, static exception => exception is TimeoutException, this);
        _runner = new DutyRunner(_time, static attempt => TimeSpan.FromSeconds(attempt), failures, _spans);
    }

    public bool IsEnded { get; private set; }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void A_duty_starts_on_the_callers_thread_and_has_no_span_without_a_listener()
    {
        int thread = 0;
        _runner.Start(DutyKind.Build, 7, () => Task.FromResult(thread = Environment.CurrentManagedThreadId));
        Assert.Equal(Environment.CurrentManagedThreadId, thread);
        Assert.Null(_runner.Trace(DutyKind.Sign, 7));
        Assert.Empty(_log);
    }

    [Fact]
    public async Task An_exception_is_an_error_and_an_alarm_and_reaches_the_owner_once()
    {
        int told = 0;
        await _runner.RunAsync(DutyKind.Build, 7, () => throw new IOException("disk"), this, () =>
        {
            told++;
            throw new InvalidOperationException("again");
        });
        Assert.Equal(1, told);
        Assert.Equal(
            ["Error The task build failed in slot 7: disk", "Error The task build failed in slot 7: again"], _log);
        Assert.Equal("build", Assert.Single(_alarms.Active).Subject);
    }

    [Fact]
    public async Task Work_that_is_repeated_reports_a_bug_but_not_a_lost_peer()
    {
        await _runner.RunAsync(DutyKind.Probe, null, () => throw new TimeoutException());
        await _runner.RunAsync(DutyKind.Probe, null, () => throw new InvalidOperationException("bug"));
        Assert.Equal(["Error The task probe failed: bug"], _log);
        Assert.Empty(_alarms.Active);
    }

    [Fact]
    public async Task An_exception_after_the_end_of_the_owner_or_the_process_is_no_failure()
    {
        IsEnded = true;
        await _runner.RunAsync(DutyKind.Store, 7, () => throw new IOException(), this, () => _log.Add("told"));
        _runner.BeginShutdown();
        await _runner.RunAsync(DutyKind.Attest, 7, () => throw new IOException());
        Assert.Empty(_log);
    }

    [Theory]
    [InlineData(nameof(DeadlineCheck.BeforeEachAttempt), 3, "0 1 3")]
    [InlineData(nameof(DeadlineCheck.BeforeEachAttempt), -1, "")]
    [InlineData(nameof(DeadlineCheck.BeforeEachRetry), 3, "0 1 3")]
    [InlineData(nameof(DeadlineCheck.BeforeEachRetry), -1, "0")]
    [InlineData(nameof(DeadlineCheck.AfterEachFailure), 3, "0 1 3 6")]
    [InlineData(nameof(DeadlineCheck.AfterEachFailure), -1, "0")]
    public async Task Attempts_back_off_until_the_deadline(string check, int deadline, string seconds)
    {
        List<long> attempts = [];
        RetryPolicy policy = new(Zero.AddSeconds(deadline), Enum.Parse<DeadlineCheck>(check));
        Assert.False(await _runner.RetryAsync(DutyKind.Attest, 7, policy, TryAsync, Token));
        Assert.Equal(seconds, string.Join(' ', attempts));

        Task<bool> TryAsync(int attempt)
        {
            attempts.Add(_time.GetUtcNow().ToUnixTimeSeconds());
            return Task.FromResult(false);
        }
    }

    [Fact]
    public async Task Exceptions_are_retried_only_if_the_policy_says_so()
    {
        Assert.True(await _runner.RetryAsync(DutyKind.Publish, 7, RetryPolicy.Forever, TryAsync, Token));
        string[] expected =
        [
            "Information Retrying the task publish after attempt 1 (slot 7)",
            "Error The task publish failed in slot 7: bug",
        ];
        Assert.Equal(expected, _log);
        Assert.Empty(_alarms.Active);
        await Assert.ThrowsAsync<TimeoutException>(
            () => _runner.RetryAsync(DutyKind.Attest, 7, new RetryPolicy(DateTimeOffset.MaxValue), TryAsync, Token));
        RetryPolicy twice = RetryPolicy.Forever with { MaxAttempts = 2 };
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => _runner.RetryAsync(DutyKind.Attest, 7, twice, TryAsync, Token));

        static Task<bool> TryAsync(int attempt) => attempt switch
        {
            1 => throw new TimeoutException(),
            2 => throw new InvalidOperationException("bug"),
            _ => Task.FromResult(true),
        };
    }

    [Fact]
    public async Task A_span_has_the_slot_and_the_failure_and_no_parent()
    {
        List<Activity> spans = [];
        using ActivityListener listener = new()
        {
            ShouldListenTo = source => source == _spans.Source,
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Add,
        };
        ActivitySource.AddActivityListener(listener);
        await _runner.RunAsync(
            DutyKind.Build, 7, () => _runner.RunAsync(DutyKind.Sign, 7, () => throw new IOException()));
        Assert.Equal(
            [("sign", ActivityStatusCode.Error), ("build", ActivityStatusCode.Unset)],
            spans.Select(span => (span.OperationName, span.Status)));
        Assert.All(spans, span => Assert.Equal((7L, null), ((long)span.GetTagItem("preconf.slot")!, span.Parent)));
    }

    public void Dispose() => _spans.Dispose();

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter) => _log.Add($"{logLevel} {formatter(state, exception)}");

    /// <summary>Jumps to the end of each delay.</summary>
    private sealed class JumpingClock : TimeProvider
    {
        private DateTimeOffset _now = Zero;

        public override DateTimeOffset GetUtcNow() => _now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _now += dueTime;
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
