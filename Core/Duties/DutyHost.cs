namespace Cloud.Duties;

/// <summary>Ties the loops of one service to the life of the host.</summary>
internal sealed class DutyHost(IDutyService service, DutyRunner runner) : HostedDuties(runner)
{
    /// <summary>Whose loops it runs.</summary>
    public IDutyService Service => service;

    /// <inheritdoc/>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await service.StartAsync(cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await service.StopAsync(cancellationToken);
    }

    private protected override IEnumerable<DutyLoop> Loops() => service.Loops();
}
