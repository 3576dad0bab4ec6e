using Cloud.Silo.Hosting;
using Cloud.Silo.Pipeline;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.TestingHost;

namespace Cloud.Testing.Clusters;

/// <summary>A whole <see cref="RollupHost"/> as a silo of Orleans' test cluster.</summary>
internal sealed partial class RollupSiloHandle : SiloHandle, IFatalErrorHandler
{
    private readonly Lock _gate = new();
    private RollupHost? _host;
    private Task? _stopped;
    private volatile bool _isMuted;

    public RollupHost Host => _host!;

    public override bool IsActive => _host is not null && _stopped is null;

    public async Task StartAsync(RollupHostOptions options, CancellationToken cancellationToken)
    {
        _host = await RollupHost.StartAsync(
            options with { Configure = Configure + options.Configure }, cancellationToken).ConfigureAwait(false);
        ILocalSiloDetails silo = _host.Services.GetRequiredService<ILocalSiloDetails>();
        (Name, SiloAddress) = (silo.Name, silo.SiloAddress);
    }

    /// <summary>Ends its log. What fails in a silo that is killed tells a test nothing.</summary>
    public void Mute() => _isMuted = true;

    public override Task StopSiloAsync(bool stopGracefully)
    {
        lock (_gate)
        {
            return _stopped ??= Task.Run(() => StopAsync(stopGracefully));
        }
    }

    public override Task StopSiloAsync(CancellationToken ct) => StopSiloAsync(!ct.IsCancellationRequested);

    public override ValueTask DisposeAsync() => new(StopSiloAsync(stopGracefully: true));

    public bool IsUnexpected(Exception exception) => true;

    public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null)
    {
        if (IsActive)
        {
            LogFatal(Host.Services.GetRequiredService<ILogger<RollupSiloHandle>>(), context, exception);

            // Whoever restarts or disposes the silo awaits the same task.
            _ = StopSiloAsync(stopGracefully: false);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "This silo stops, as its process would: {Context}")]
    private static partial void LogFatal(ILogger logger, string? context, Exception? exception);

    private void Configure(WebApplicationBuilder host)
    {
        // Orleans' own handler would end the test's process when the cluster evicts this silo.
        host.Services.AddSingleton<IFatalErrorHandler>(this);
        host.Services.PostConfigure<LoggerFilterOptions>(log =>
        {
            // Orleans logs errors whenever a silo comes or goes.
            LogLevel orleans = log.MinLevel >= LogLevel.Warning ? LogLevel.Critical : log.MinLevel;
            LoggerFilterRule[] rules =
                [new(null, null, log.MinLevel, null), new(null, "Orleans", orleans, null), .. log.Rules];
            log.Rules.Clear();
            foreach (LoggerFilterRule rule in rules)
            {
                log.Rules.Add(new LoggerFilterRule(
                    rule.ProviderName,
                    rule.CategoryName,
                    rule.LogLevel,
                    (provider, name, level) => !_isMuted && rule.Filter?.Invoke(provider, name, level) != false));
            }
        });
    }

    private async Task StopAsync(bool isGraceful)
    {
        if (!isGraceful)
        {
            // Duties and replica end before they can hand anything over. The rest only frees files and ports.
            Mute();
            await Host.Services.GetRequiredService<SiloNode>().DisposeAsync().ConfigureAwait(false);
            Host.Replica.Abort();
            await Host.Services.GetRequiredService<Orleans.Runtime.Silo>()
                .StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);
        }

        await Host.DisposeAsync().ConfigureAwait(false);
    }
}
