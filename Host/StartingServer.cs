using Cloud.Gateway.Health;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Cloud.Host;

/// <summary>
/// Holds the node's address until its own server listens. A start can take hours, for a migration or a snapshot, and
/// a platform kills a process whose liveness probe gets no answer.
/// </summary>
/// <remarks>It is Kestrel without a host, which would take the process's signals and slow the start.</remarks>
internal sealed class StartingServer : IHttpApplication<HttpContext>, IHostedService, IDisposable
{
    private const int MaxConnections = 256;

    // A connection ends with its answer, so only one that sends nothing is cut off.
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(1);

    private readonly KestrelServer _server = new(
        Options.Create(new KestrelServerOptions
        {
            AddServerHeader = false,
            Limits = { MaxConcurrentConnections = MaxConnections },
        }),
        new SocketTransportFactory(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance),
        NullLoggerFactory.Instance);

    /// <summary>Begins to answer. Nobody can probe a port that is still to be chosen.</summary>
    /// <exception cref="IOException">The address is taken.</exception>
    internal Task ListenAsync(string address, CancellationToken token)
    {
        if (new Uri(address) is not { Scheme: "http", Port: not 0 })
        {
            return Task.CompletedTask;
        }

        _server.Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.Add(address);
        return _server.StartAsync(this, token);
    }

    /// <summary>Frees the address.</summary>
    internal async Task CloseAsync()
    {
        using CancellationTokenSource limit = new(StopLimit);
        await _server.StopAsync(limit.Token).ConfigureAwait(false);
    }

    /// <summary>Call it last: a host starts its services in their order, and then its own server.</summary>
    internal void YieldTo(WebApplicationBuilder host) => host.Services.AddSingleton<IHostedService>(this);

    public void Dispose() => _server.Dispose();

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => CloseAsync();

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    HttpContext IHttpApplication<HttpContext>.CreateContext(IFeatureCollection contextFeatures) =>
        new DefaultHttpContext(contextFeatures);

    Task IHttpApplication<HttpContext>.ProcessRequestAsync(HttpContext context)
    {
        context.Response.Headers.Connection = "close";
        return HealthEndpoints.AnswerWhileStartingAsync(context);
    }

    void IHttpApplication<HttpContext>.DisposeContext(HttpContext context, Exception? exception)
    {
    }
}
