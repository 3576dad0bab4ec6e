using Cloud.Duties;
using Cloud.Duties.Alarms;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cloud.Tests;

/// <summary>Runs the loops of one part without a host. A loop that has failed also fails the test.</summary>
internal sealed class TestDuties : IAsyncDisposable
{
    private readonly AlarmRegistry _alarms = new(TimeProvider.System);
    private readonly Spans _spans = new();
    private readonly DutyRunner _runner;
    private DutyHost? _host;

    private TestDuties() => _runner = new DutyRunner(
        TimeProvider.System,
        static _ => TimeSpan.FromMilliseconds(10),
        new DutyFailures(_alarms, null, static _ => false, NullLogger.Instance),
        _spans);

    public static async Task<TestDuties> StartAsync(IDutyService service)
    {
        TestDuties duties = new();
        duties._host = new DutyHost(service, duties._runner);
        await duties._host.StartAsync(TestContext.Current.CancellationToken);
        return duties;
    }

    public async ValueTask DisposeAsync()
    {
        await (_host?.StopAsync(CancellationToken.None) ?? Task.CompletedTask);
        _host?.Dispose();
        _spans.Dispose();
        Assert.Empty(_alarms.Active);
    }
}
