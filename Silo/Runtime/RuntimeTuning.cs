using Cloud.Duties;
using Microsoft.Extensions.Configuration;

namespace Cloud.Silo.Runtime;

/// <summary>Keeps GC pauses short by forcing many small collections.</summary>
/// <remarks>
/// The GC belongs to the process, so only a program's entry point starts this. A rollup's host never does: it may be
/// one of fifty, or run in a user's tests.
/// </remarks>
public sealed class RuntimeTuning : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _loop;
    private bool _isDisposed;

    private RuntimeTuning(RuntimeOptions options, IManagedHeap heap, TimeProvider time)
    {
        GcSchedule schedule = new(options, heap, time);
        DutyLoop collect = DutyLoop.Every("collect-garbage", options.YoungInterval, time, schedule.Tick);
        _loop = LoneRunner.Of(time, static (line, _) => Console.Error.WriteLine(line))
            .RepeatAllAsync([collect with { WaitsFirst = true }], time, _stop.Token);
    }

    /// <summary>Starts the service with the settings in <c>Silo:Runtime</c>.</summary>
    /// <param name="configuration">The settings of the process.</param>
    /// <param name="time">The machine's clock, not a chain's.</param>
    /// <returns>Null if it is switched off.</returns>
    /// <exception cref="RollupStartException">A setting is wrong.</exception>
    public static RuntimeTuning? Start(IConfiguration configuration, TimeProvider time) =>
        Start(configuration, new ProcessHeap(), time);

    /// <summary>Stops forcing collections.</summary>
    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            _stop.Cancel();
            _loop.GetAwaiter().GetResult();
            _stop.Dispose();
        }
    }

    internal static RuntimeTuning? Start(IConfiguration configuration, IManagedHeap heap, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        RuntimeOptions options = SettingsBinder.Bind<RuntimeOptions>(configuration, RuntimeOptions.Section);
        return options.FindFault() is { } fault ? throw new RollupStartException(fault, SettingsBinder.Remedy)
            : options.Enabled ? new RuntimeTuning(options, heap, time)
            : null;
    }
}
