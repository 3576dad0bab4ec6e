namespace Cloud.Duties;

/// <summary>A part of the node with background work. It supplies steps and pauses, and the runner loops.</summary>
internal interface IDutyService
{
    /// <summary>Called once, after <see cref="StartAsync"/>.</summary>
    IEnumerable<DutyLoop> Loops();

    /// <summary>Runs while the host starts, before the loops.</summary>
    Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Runs while the host stops, after the loops have ended.</summary>
    Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
