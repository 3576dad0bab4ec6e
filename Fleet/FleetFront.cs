using System.Net;
using Cloud.Duties.Memory;
using Cloud.Gateway.Http;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Status;
using Cloud.Silo.Hosting;
using Cloud.Silo.Operating;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Cloud.Fleet;

/// <summary>The one address of a fleet. Requests go to the rollup that the host name begins with, or else the path; what is left are the fleet's own endpoints.</summary>
internal sealed partial class FleetFront : IAsyncDisposable
{
    private const int MaxBackup = RollupHandover.MaxLength;

    // A stream of events says something every few seconds; a call may take as long as the gateway lets it.
    private static readonly ForwarderRequestConfig Forwarding = new() { ActivityTimeout = TimeSpan.FromMinutes(5) };

    private readonly RollupFleet _fleet;
    private readonly HostKeyFilter _key;
    private readonly WebApplication _application;
    private readonly IHttpForwarder _forwarder;
    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        ConnectTimeout = TimeSpan.FromSeconds(5),
    });

    private FleetFront(RollupFleet fleet, FleetOptions options)
    {
        _fleet = fleet;
        _key = new HostKeyFilter(options.OperatorKey);
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        bool hasProxy = fleet.ReadSettings()["Gateway:Limits:TrustedProxies"] is not (null or "0");
        LimitOptions limits = new() { TrustedProxies = hasProxy ? 1 : 0 };
        builder.WebHost.UseUrls(options.Listen).ConfigureKestrel(server =>
        {
            server.AddServerHeader = false;
            server.ConfigureEndpointDefaults(endpoint => endpoint.Use(
                (connection, next) => ConnectionMemory.ServeAsync(connection, MemoryBudget.Process, limits, next)));
        });
        builder.Logging.SetMinimumLevel(options.Rollup.LogLevel).AddFilter("Microsoft", LogLevel.Warning).AddFilter("Yarp", LogLevel.Error);
        builder.Services.AddHttpForwarder();
        _application = builder.Build();
        _forwarder = _application.Services.GetRequiredService<IHttpForwarder>();
        _application.Use(next => async context =>
        {
            // Before that, a name would seem free, and a creation cancelled.
            await fleet.Loaded.WaitAsync(context.RequestAborted).ConfigureAwait(false);
            await ForwardAsync(context, next).ConfigureAwait(false);
        });
        string? dashboard = fleet.ReadSettings()["Gateway:Status:DashboardFolder"];
        DashboardFiles.MapConsole(_application, dashboard ?? HostServices.FindDashboard());
        _application.UseRoutingWithHead();
        _application.MapGet("/health/live", static () => Results.Text("Healthy"));
        _application.MapGet("/health/ready", ReadReadyAsync);
        _application.MapGet("/operator/v1/openapi.json", static () => Results.Stream(
            typeof(FleetFront).Assembly.GetManifestResourceStream("fleet.openapi.json")!, "application/json"));
        RouteGroupBuilder host = _application.MapGroup("/operator/v1");
        RouteGroupBuilder operators = host.MapGroup("/rollups");
        IdempotencyFilter once = new(options, _application.Lifetime.ApplicationStopping);
        host.AddEndpointFilter(_key).AddEndpointFilter(once);
        host.MapGet("/requests/{id}", once.FindAsync);
        host.MapGet("/usage", (HttpRequest request) => FleetUsage.ExportAsync(_fleet, request));
        host.MapGet("/removed", () => _fleet.Removed.ToArray());
        host.MapGet("/removed/{id}", async (string id, CancellationToken aborted) =>
            ResultOf(await _fleet.ReadRemovedAsync(id, aborted).ConfigureAwait(false)));
        host.MapGet("/payer", ReadPayerAsync);
        operators.MapGet("/", ListAsync);
        operators.MapGet("/{name}", ReadAsync);
        operators.MapPost("/", CreateAsync);
        operators.MapPost("/{name}/cancel", CancelAsync);
        operators.MapPost("/{name}/follow", (string name, HttpRequest request, bool? wait) =>
            AddGuestAsync(name, request, wait, joins: false));
        operators.MapPost("/{name}/join", (string name, HttpRequest request, bool? wait) =>
            AddGuestAsync(name, request, wait, joins: true));
        operators.MapGet("/{name}/stop", ReadStopEffectsAsync);
        operators.MapPost("/{name}/stop", (string name, HttpRequest request, bool? force) =>
            ShowAsync(_fleet.StopAsync(name, force == true, request.HttpContext.RequestAborted), request));
        operators.MapPost("/{name}/start", (string name, HttpRequest request) =>
            ShowAsync(_fleet.ResumeAsync(name, request.HttpContext.RequestAborted), request));
        operators.MapPut("/{name}/builder", SetBuilderAsync);
        operators.MapPut("/{name}", AddAsync);
        operators.MapDelete("/{name}", RemoveAsync);
        _application.MapFallback((HttpContext context) => Results.Problem(
            $"No rollup is at {context.Request.Host}{context.Request.Path}: name one in the path, such as /NAME/rpc, or in the host name.", statusCode: StatusCodes.Status404NotFound));
    }

    internal Uri Address { get; private set; } = null!;

    internal IServiceProvider Services => _application.Services;

    internal static async Task<FleetFront> StartAsync(RollupFleet fleet, FleetOptions options, CancellationToken cancellationToken)
    {
        FleetFront front = new(fleet, options);
        try
        {
            await front._application.StartAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await front.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        front.Address = new Uri(front._application.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());
        return front;
    }

    internal Task WaitForShutdownAsync(CancellationToken cancellationToken) => _application.WaitForShutdownAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _application.DisposeAsync().ConfigureAwait(false);
        _client.Dispose();
    }

    private static IResult Unknown(string name) => Results.Problem(
        $"There is no rollup {RollupName.Quote(name)} here.", statusCode: StatusCodes.Status404NotFound);

    private IResult ResultOf(FleetChange change) => change switch
    {
        FleetChange.Done done => Results.Json(
            new { name = done.Name, warnings = _fleet.Find(done.Name) is { } added ? _fleet.WarningsOf(added) : [] },
            statusCode: StatusCodes.Status201Created),
        FleetChange.Quoted(var record, var budget) =>
            Results.Json(new { neededWei = budget.Needed.ToString(), warnings = record.Risks }),
        FleetChange.Invalid invalid => Results.Problem(
            invalid.Why,
            statusCode: StatusCodes.Status400BadRequest,
            extensions: new Dictionary<string, object?> { ["parameter"] = invalid.Field }),
        FleetChange.Unavailable failed =>
            Results.Problem(failed.Why, statusCode: StatusCodes.Status503ServiceUnavailable),
        FleetChange.Removed removed => Results.Bytes(removed.Backup, "application/gzip"),
        FleetChange.Unknown unknown => Unknown(unknown.Name),
        FleetChange.Refused refused => Results.Problem($"{refused.What} {refused.Remedy}", statusCode: StatusCodes.Status409Conflict),
        _ => throw new InvalidOperationException("A change of an unknown kind."),
    };

    private Task<RollupDocument[]> ListAsync(HttpRequest request) => RollupDocument.AllOfAsync(_fleet, request);

    private async Task<IResult> ReadAsync(string name, HttpRequest request) =>
        await RollupDocument.FindAsync(_fleet, name, request).ConfigureAwait(false) is { } document
            ? Results.Json(document)
            : Unknown(name);

    /// <summary>Answers a change of a rollup with that rollup.</summary>
    private async Task<IResult> ShowAsync(Task<FleetChange> changing, HttpRequest request)
    {
        FleetChange change = await changing.ConfigureAwait(false);
        return change is FleetChange.Done done
            ? await ReadAsync(done.Name, request).ConfigureAwait(false)
            : ResultOf(change);
    }

    private async Task<IResult> ReadStopEffectsAsync(string name, CancellationToken aborted) =>
        await _fleet.ReadStopEffectsAsync(name, aborted).ConfigureAwait(false) is { } effects
            ? Results.Json(new { effects })
            : Unknown(name);

    /// <summary>The names are those of customers, so only the host gets them.</summary>
    private async Task<IResult> ReadReadyAsync(HttpRequest request) => Results.Json(
        (_key.Admits(request.HttpContext) ? await RollupDocument.AllOfAsync(_fleet, request).ConfigureAwait(false) : [])
            .ToDictionary(rollup => rollup.Name, rollup => rollup.State));

    private async Task<IResult> AddAsync(string name, HttpRequest request, bool? current)
    {
        if (RefuseOwnName(name, request) is { } own)
        {
            return ResultOf(own);
        }

        if (request.ContentLength is not { } length)
        {
            return Results.Problem("The request has no Content-Length.", statusCode: StatusCodes.Status411LengthRequired);
        }

        if (length > MaxBackup)
        {
            return Results.Problem($"A backup has at most {MaxBackup >> 20} MiB, and this one has {length >> 20}.", statusCode: StatusCodes.Status413PayloadTooLarge);
        }

        // The server's own limit is lower than ours.
        LimitBody(request, length);
        byte[] backup = new byte[length];
        await request.Body.ReadExactlyAsync(backup, request.HttpContext.RequestAborted).ConfigureAwait(false);
        CancellationToken aborted = request.HttpContext.RequestAborted;
        string? mark = RequestMarks.Of(request);
        return ResultOf(await _fleet.AddAsync(name, backup, current == true, aborted, mark).ConfigureAwait(false));
    }

    /// <summary>The body of a request with an idempotency key has been read already, within its own limit.</summary>
    private static void LimitBody(HttpRequest request, long bytes)
    {
        if (request.HttpContext.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = bytes;
        }
    }

    /// <summary>A client that hangs up ends the drain, also with an idempotency key: it wants the backup.</summary>
    private async Task<IResult> RemoveAsync(string name, HttpRequest request, bool? force, CancellationToken aborted)
    {
        string? mark = RequestMarks.Of(request);
        Task<FleetChange> removal =
            force == true ? _fleet.ForceRemoveAsync(name, aborted, mark) : _fleet.RemoveAsync(name, aborted, mark);
        return ResultOf(await removal.ConfigureAwait(false));
    }

    private Task ForwardAsync(HttpContext context, RequestDelegate next)
    {
        string host = context.Request.Host.Host;
        int dot = host.IndexOf('.', StringComparison.Ordinal);
        if (dot > 0 && _fleet.Find(host[..dot].ToLowerInvariant()) is { } named)
        {
            return ForwardAsync(context, named);
        }

        string path = context.Request.Path.Value ?? "/";
        int end = path.IndexOf('/', 1);
        string first = path.Length < 2 ? "" : end < 0 ? path[1..] : path[1..end];
        if (_fleet.Find(first) is not { } rollup)
        {
            return next(context);
        }

        context.Request.PathBase = context.Request.PathBase.Add($"/{first}");
        context.Request.Path = end < 0 ? "/" : path[end..];
        return ForwardAsync(context, rollup);
    }

    private async Task ForwardAsync(HttpContext context, HostedRollup rollup)
    {
        if (rollup.Address is not { } address)
        {
            // The reason can name paths, and this answer needs no key.
            (string why, context.Response.Headers.RetryAfter) = rollup.State switch
            {
                HostedState.Failed => ("it has failed, and cloud rollup list shows its operator why", "1"),
                HostedState.Stopped => ("its host has stopped it", "60"),
                _ => ("it is being started", "1"),
            };
            await Results.Problem($"The rollup {rollup.Name} does not run: {why}", statusCode: StatusCodes.Status503ServiceUnavailable).ExecuteAsync(context).ConfigureAwait(false);
            return;
        }

        await _forwarder.SendAsync(context, address.ToString(), _client, Forwarding, FrontHeaders.Instance).ConfigureAwait(false);
    }
}
