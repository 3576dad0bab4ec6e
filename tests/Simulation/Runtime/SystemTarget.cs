using Cloud.Simulation.Scheduling;
using Microsoft.Extensions.Logging;

namespace Cloud.Simulation.Runtime;

/// <summary>Work of a silo or client that belongs to no grain.</summary>
internal sealed partial class SystemTarget(SimulatedScheduler scheduler, RuntimeClient runtime) : WorkGroup(scheduler)
{
    public override RuntimeClient Runtime => runtime;

    protected override SiloRuntime? Process => runtime.LocalSilo;

    /// <summary>Breaks a promise in a turn of its own, so that no code of the caller runs within that of whoever found out.</summary>
    public void Break(GrainCallback call, Exception exception) => Post(new Action(() => call.Fail(exception)));

    public override string ToString() => runtime.LocalSilo?.ToString() ?? "client";

    protected override void OnUnhandledException(Exception exception) => LogErrorUnhandled(runtime.Logger, exception);

    [LoggerMessage(1, LogLevel.Error, "Unhandled exception in the runtime")]
    private static partial void LogErrorUnhandled(ILogger logger, Exception exception);
}
