using Microsoft.Extensions.Hosting;

namespace Cloud.Duties;

/// <summary>Ties the loops of one service to the life of the host.</summary>
internal sealed class DutyHost(IDutyService service, DutyRunner runner) : BackgroundService
{
    private DutyLoop[] _loops = [];

    /// <summary>Whose loops it runs.</summary>
    public IDutyService Service => service;

    /// <inheritdoc/>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await service.StartAsync(cancellationToken);
        _loops = [.. service.Loops()];
        Array.ForEach(_loops, loop => runner.Failures.Count(loop.Kind, 0));
        await base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await service.StopAsync(cancellationToken);
    }

    /// <inheritdoc/>
    /// <remarks>Timeouts use the machine's clock, because that of a local L1 stands still and jumps.</remarks>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(_loops.Select(loop => Task.Run(
            () => runner.RepeatAsync(loop, TimeProvider.System, stoppingToken), CancellationToken.None)));
}
