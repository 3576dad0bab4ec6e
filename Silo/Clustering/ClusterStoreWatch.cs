using Cloud.Duties;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Clustering;

/// <summary>Checks the cluster's store again and again, and says once what is wrong with it, and once that it works again. Unhealthy in between.</summary>
public sealed partial class ClusterStoreWatch : HostedDuties, IHealthCheck
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    // Each flashblock waits for a write: a question that takes as long holds up what users see.
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(500);

    private readonly SiloOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile StoreFault? _fault;
    private bool _isSlow;

    /// <summary>Makes a watch for any host.</summary>
    /// <param name="options">Which store.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The log.</param>
    public ClusterStoreWatch(SiloOptions options, TimeProvider time, ILogger<ClusterStoreWatch> logger)
        : this(options, time, logger, LoneRunner.Of(time, logger))
    {
    }

    internal ClusterStoreWatch(SiloOptions options, TimeProvider time, ILogger logger, DutyRunner runner)
        : base(runner)
    {
        (_options, _time, _logger) = (options, time, logger);
        Check = async token => await ClusterStore.FindFaultAsync(options, token).ConfigureAwait(false) is { } reason
            ? StoreFault.Quoting(reason)
            : null;
    }

    /// <summary>One check. A process that runs a rollup has one that writes.</summary>
    internal Func<CancellationToken, Task<StoreFault?>> Check { get; init; }

    /// <summary>Gives the reason why the store could lose an acknowledged write; null if it could not.</summary>
    internal Func<string?> Risk { get; init; } = static () => null;

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(_fault is { } fault
            ? new HealthCheckResult(
                fault.IsBearable ? HealthStatus.Degraded : HealthStatus.Unhealthy,
                $"the cluster's database {fault.State}: {fault.PublicReason}. {fault.Remedy}")
            : HealthCheckResult.Healthy(_options.AcceptsLostWrites && Risk() is { } risk
                ? $"it {StoreFault.LosesWrites}, which Silo:AcceptsLostWrites accepts: {risk}"
                : null));

    private protected override IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("watch-database", Pause, _time, StepAsync)];

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        long begin = _time.GetTimestamp();
        StoreFault? fault = await Check(cancellationToken).ConfigureAwait(false);
        TimeSpan taken = _time.GetElapsedTime(begin);
        if (fault is { IsBearable: false } && fault.State != _fault?.State)
        {
            LogDown(_logger, fault.State, fault.Reason, fault.Remedy);
        }
        else if (fault is not null && fault.State != _fault?.State)
        {
            LogBearable(_logger, fault.State, fault.Reason, fault.Remedy);
        }
        else if (fault is null && _fault is not null)
        {
            LogUp(_logger);
        }

        if (fault is null && taken >= Slow && !_isSlow)
        {
            LogSlow(_logger, taken.TotalMilliseconds);
        }

        // Until it is well below, so that one at the edge is told of once.
        _isSlow = taken >= Slow || (_isSlow && taken >= Slow / 2);
        _fault = fault;
    }

    [LoggerMessage(1, LogLevel.Error, "The cluster's database {State}: {Reason}. Nothing is signed until that has passed; then this process resumes by itself. {Remedy}")]
    private static partial void LogDown(ILogger logger, string state, string reason, string remedy);

    [LoggerMessage(2, LogLevel.Warning, "The cluster's database answers again")]
    private static partial void LogUp(ILogger logger);

    [LoggerMessage(3, LogLevel.Warning, "The cluster's database is slow: it took {Milliseconds:F0} ms to answer. Every flashblock waits until its signature is stored there: check its load, its disk and the network")]
    private static partial void LogSlow(ILogger logger, double milliseconds);

    [LoggerMessage(4, LogLevel.Warning, "The cluster's database {State}: {Reason}. {Remedy}")]
    private static partial void LogBearable(ILogger logger, string state, string reason, string remedy);
}
