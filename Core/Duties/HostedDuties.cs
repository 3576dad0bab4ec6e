using Microsoft.Extensions.Hosting;

namespace Cloud.Duties;

/// <summary>Loops that run from the start of a host to its stop. One that fails is reported, and resumes.</summary>
public abstract class HostedDuties : BackgroundService
{
    private readonly DutyRunner _runner;
    private DutyLoop[] _loops = [];

    private protected HostedDuties(DutyRunner runner) => _runner = runner;

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _loops = [.. Loops()];
        Array.ForEach(_loops, loop => _runner.Failures.Count(loop.Kind, 0));
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    /// <remarks>Timeouts use the machine's clock, because that of a local L1 stands still and jumps.</remarks>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        _runner.RepeatAllAsync(_loops, TimeProvider.System, stoppingToken);

    /// <summary>Called once, at the start.</summary>
    private protected abstract IEnumerable<DutyLoop> Loops();
}
