using Cloud.Silo;
using Cloud.Silo.Clustering;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Host.Tests.Clustering;

public sealed class ClusterStoreWatchTests
{
    [Fact]
    public async Task A_store_that_answers_slowly_is_named()
    {
        FirstLine log = new();

        // Not a database, so that nobody is asked; each look at the clock is 600 ms later.
        FakeTimeProvider time = new() { AutoAdvanceAmount = TimeSpan.FromMilliseconds(600) };
        using BackgroundService watch =
            new ClusterStoreWatch(new SiloOptions { GrainStorage = GrainStorageKind.Azure }, time, log);
        await watch.StartAsync(TestContext.Current.CancellationToken);
        Assert.Contains("is slow: it took 600 ms", await log.Text.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    private sealed class FirstLine : ILogger<ClusterStoreWatch>
    {
        internal TaskCompletionSource<string> Text { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) => Text.TrySetResult(formatter(state, exception));
    }
}
