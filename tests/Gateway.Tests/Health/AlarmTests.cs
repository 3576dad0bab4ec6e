using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Cloud.Duties.Alarms;
using Cloud.Gateway.Health;
using Cloud.Gateway.Http;
using Cloud.Gateway.Tests.Status;
using Cloud.Gateway.Tests.Support;
using Cloud.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Tests.Health;

public sealed class AlarmTests
{
    private static readonly AlarmKind Fatal = new("test-fatal", AlarmSeverity.NotReady, "Restart it.");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_alarm_is_one_error_in_the_log_a_reason_in_health_and_a_metric_until_it_is_cleared()
    {
        AlarmRegistry alarms = new(TimeProvider.System);
        alarms.Raise(AlarmKind.L1HeaderUnknown, "Block 7 has\u001b[2J a\nnew field.");
        using ErrorLog log = new();
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().AddProvider(log);
        builder.Services.AddSingleton(alarms).AddMetricsExport().AddAlarms();
        await using WebApplication host = builder.Build();
        host.MapMetrics().MapHealth();
        await host.StartAsync(Token);
        using HttpClient http = new() { BaseAddress = new Uri(host.Urls.First()) };

        (HttpStatusCode code, JsonElement health) = await ReadyAsync(http);
        Assert.Equal((HttpStatusCode.OK, "degraded"), (code, health.GetProperty("status").GetString()));
        JsonElement reason = Assert.Single(health.GetProperty("reasons").EnumerateArray());
        Assert.Equal("l1-header-unknown", reason.GetProperty("check").GetString());
        Assert.Equal("Block 7 has [2J a new field.", reason.GetProperty("reason").GetString());
        Assert.Equal(AlarmKind.L1HeaderUnknown.Remedy, reason.GetProperty("remedy").GetString());

        alarms.Raise(Fatal, "It broke.");
        alarms.Raise(Fatal, "It is still broken.");
        (code, health) = await ReadyAsync(http);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, code);
        Assert.Equal("It is still broken.", health.GetProperty("reasons")[1].GetProperty("reason").GetString());
        const string Series = "preconf_alarms_active{alarm=\"test-fatal\",status=\"unavailable\"}";
        Assert.Contains($"{Series} 1", await http.GetStringAsync("/metrics", Token), StringComparison.Ordinal);

        alarms.Clear(Fatal);
        alarms.Update(AlarmKind.L1HeaderUnknown, null);
        Assert.Equal("ok", (await ReadyAsync(http)).Health.GetProperty("status").GetString());
        Assert.Contains($"{Series} 0", await http.GetStringAsync("/metrics", Token), StringComparison.Ordinal);
        Assert.Equal(2, log.Errors.Count);
        Assert.Equal("Alarm test-fatal: It broke. Restart it.", log.Errors.Last());
        await host.StopAsync(Token);
    }

    [Fact]
    public async Task A_check_that_throws_shows_its_cause_without_a_path_or_the_text_of_the_exception()
    {
        const int NoSpace = 28;
        (Exception Thrown, string Shown)[] cases =
        [
            (StorageException.From("/secret/journal", new IOException("Full: '/secret'", NoSpace)), "disk is full"),
            (new IOException("Full: '/secret'", NoSpace), "IOException"),
            (new InvalidOperationException("A secret."), "InvalidOperationException"),
            (new HttpRequestException("secret:80", new SocketException((int)SocketError.ConnectionRefused)), "refused"),
        ];
        Exception? thrown = null;
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddHealthChecks().AddCheck("test", () => throw thrown!, [HealthEndpoints.ReadyTag]);
        await using WebApplication host = builder.Build();
        host.MapHealth();
        await host.StartAsync(Token);
        using HttpClient http = new() { BaseAddress = new Uri(host.Urls.First()) };

        foreach ((Exception exception, string shown) in cases)
        {
            thrown = exception;
            string health = (await ReadyAsync(http)).Health.GetRawText();
            Assert.DoesNotContain("secret", health, StringComparison.Ordinal);
            Assert.Contains(shown, health, StringComparison.Ordinal);
        }

        await host.StopAsync(Token);
    }

    [Fact]
    public void An_alarm_with_a_lifetime_ends_that_long_after_it_was_last_raised()
    {
        ManualTime time = new();
        AlarmRegistry alarms = new(time);
        AlarmKind passing = Fatal with { Lifetime = TimeSpan.FromMinutes(1) };
        alarms.Raise(passing, "First.", "a");
        alarms.Raise(passing, "First.", "b");
        time.Advance(TimeSpan.FromSeconds(59));
        alarms.Raise(passing, "Again.", "a");
        time.Advance(TimeSpan.FromSeconds(59));
        Assert.Equal("a", Assert.Single(alarms.Active).Subject);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(alarms.Active);
    }

    [Fact]
    public async Task The_status_api_lists_an_alarm_with_its_remedy()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        chain.Services.GetRequiredService<AlarmRegistry>().Raise(Fatal, "It broke.");
        JsonElement health = await chain.GetUntilAsync("/api/v1/overview", overview =>
        {
            chain.Manual!.Advance(TimeSpan.FromMilliseconds(250));
            return overview.GetProperty("health").GetProperty("status").GetString() == "unavailable";
        });
        JsonElement check = health.GetProperty("health").GetProperty("checks").EnumerateArray()
            .Single(check => check.GetProperty("name").GetString() == Fatal.Name);
        Assert.Equal("It broke.", check.GetProperty("reason").GetString());
        Assert.Equal("Restart it.", check.GetProperty("remedy").GetString());
    }

    private static async Task<(HttpStatusCode Code, JsonElement Health)> ReadyAsync(HttpClient http)
    {
        using HttpResponseMessage response = await http.GetAsync("/health/ready", Token);
        return (response.StatusCode, JsonElement.Parse(await response.Content.ReadAsStringAsync(Token)));
    }

    private sealed class ErrorLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Errors { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                Errors.Enqueue(formatter(state, exception));
            }
        }

        public void Dispose()
        {
        }
    }
}
