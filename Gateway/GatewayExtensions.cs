using Cloud.Duties;
using Cloud.Duties.Memory;
using Cloud.Gateway.Addresses;
using Cloud.Gateway.Eth;
using Cloud.Gateway.Events;
using Cloud.Gateway.Flashblocks;
using Cloud.Gateway.Health;
using Cloud.Gateway.Http;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Metrics;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Status;
using Cloud.Gateway.Subscriptions;
using Cloud.Gateway.Webhooks;
using Cloud.Gateway.WebSockets;
using Cloud.Replica.Node;
using Cloud.Settlement.Proving;
using Cloud.Tenants;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.ResponseCompression;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cloud.Gateway;

/// <summary>Puts the gateway into a host. The host provides the <see cref="ReplicaNode"/> as a singleton.</summary>
public static class GatewayExtensions
{
    /// <summary>Adds the gateway's services.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="configuration">Where the sections <c>Gateway:*</c> are; null for the defaults.</param>
    /// <returns>The same services.</returns>
    public static IServiceCollection AddGateway(this IServiceCollection services, IConfiguration? configuration = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddSingleton(static provider => provider.GetRequiredService<ReplicaNode>().Memory.Open(1));
        AddStreaming(services, configuration);
        services.AddSingleton<ChainMetrics>();
        services.AddSingleton<PositionHeaders>();
        services.AddSingleton(provider => new ChainReader(provider.GetRequiredService<ReplicaNode>()));
        services.AddSingleton<CallGate>();
        services.TryAddSingleton<Spans>();
        services.AddSingleton<AdmissionGate>();
        AddSink<TransactionWaiters>(services);
        services.AddSingleton(static provider => new PushWriter(provider.GetRequiredService<PushOptions>().MaxQueuedBytes));
        AddSink<SubscriptionHub>(services);
        AddSink<BrokenPromisePushes>(services);
        AddSink<PositionGate>(services);
        services.AddDuties<EventPump>();
        services.AddSingleton<FlashblockFeed>();
        services.AddLoops(static all => CreateFlashblockPump(all).Loops());
        AddStatus(services);
        services.AddDuties<AddressIndexer>();
        services.AddSingleton<CallMethods>();
        services.AddSingleton<LogMethods>();
        services.AddSingleton(CreateMethods);
        services.AddSingleton<JsonRpcServer>();
        services.AddSingleton<RpcHttpEndpoint>();
        services.AddSingleton<RpcWebSocketEndpoint>();
        services.AddResponseCompression(ReplyCompression.Configure);
        services.AddSingleton<IResponseCompressionProvider, ReplyCompression>();
        services.AddCors(cors => cors.AddDefaultPolicy(policy => policy
            .AllowAnyOrigin().AllowAnyHeader().WithMethods("GET", "POST").WithExposedHeaders(PositionHeaders.Position, "Retry-After")));
        return services;
    }

    /// <summary>Reads the gateway's options as its host would, so that a wrong one is told before anything is started or paid for.</summary>
    /// <param name="configuration">Where the sections <c>Gateway:*</c> are.</param>
    /// <returns>What is wrong, in a sentence; null where all is well.</returns>
    public static string? FindFault(IConfiguration configuration)
    {
        ServiceCollection services = new();
        services.AddGateway(configuration);
        using ServiceProvider provider = services.BuildServiceProvider();
        try
        {
            // No validator of the gateway waits for anything.
            provider.GetRequiredService<IAsyncStartupValidator>().ValidateAsync(default).GetAwaiter().GetResult();
            return null;
        }
        catch (Exception exception) when (exception is OptionsValidationException or InvalidOperationException or AggregateException)
        {
            return GatewaySettings.SentenceOf(exception is AggregateException { InnerExceptions: [var one, ..] } ? one : exception);
        }
    }

    /// <summary>Maps the gateway's endpoints: JSON-RPC on <c>POST /</c> and <c>/rpc</c>, over WebSocket on <c>GET /</c> and <c>/ws</c>; flashblocks on <c>/flashblocks</c>; the status API on <c>/api/v1</c>; the dashboard where it has a folder. A key may stand in the path.</summary>
    /// <param name="application">The host.</param>
    /// <returns>The same host.</returns>
    public static WebApplication MapGateway(this WebApplication application)
    {
        ArgumentNullException.ThrowIfNull(application);
        IServiceProvider services = application.Services;

        // Collects from here on, so before anybody counts.
        application.MapMetrics();
        RpcHttpEndpoint http = services.GetRequiredService<RpcHttpEndpoint>();

        // Before routing, which is called here since the host would put it first.
        application.Use(next => context => RpcHttpEndpoint.IsPlain(context.Request) ? http.HandleAsync(context) : next(context));
        application.UseRoutingWithHead();
        application.UseCors();
        application.UseResponseCompression();
        application.UseWebSockets();
        RpcWebSocketEndpoint webSocket = services.GetRequiredService<RpcWebSocketEndpoint>();
        application.MapPost("/", http.HandleAsync);

        // Clients derive one URL from the other by its scheme.
        foreach (string path in (string[])["/rpc", "/rpc/{key}", "/ws", "/ws/{key}"])
        {
            application.MapPost(path, http.HandleAsync);
            application.MapGet(path, webSocket.HandleAsync);
        }

        MapFlashblocks(application);
        services.GetRequiredService<StatusEndpoints>().Map(application);
        OperatorEndpoints operators = services.GetRequiredService<OperatorEndpoints>();
        operators.Map(application);
        services.GetServices<IGatewayModule>().ToList().ForEach(module => module.Map(application, operators));

        // Wallets connect to the root, where a browser gets the dashboard.
        application.Use((context, next) => context.WebSockets.IsWebSocketRequest && context.Request.Path == "/" ? webSocket.HandleAsync(context) : next(context));
        DashboardFiles.Map(application, services.GetRequiredService<StatusOptions>().DashboardFolder);
        return application;
    }

    /// <summary>Adds the collection of metrics, also for a process that serves nobody.</summary>
    /// <param name="services">The host's services.</param>
    /// <returns>The same services.</returns>
    public static IServiceCollection AddMetricsExport(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddMetrics();
        MetricsExport.Add(services);
        return services;
    }

    /// <summary>Maps the metrics in Prometheus' text format on <c>/metrics</c>.</summary>
    /// <param name="application">The host.</param>
    /// <returns>The same host.</returns>
    public static WebApplication MapMetrics(this WebApplication application)
    {
        ArgumentNullException.ThrowIfNull(application);
        MetricsExport.Map(application);
        return application;
    }

    /// <summary>Adds what serves the flashblock stream, wherever its flashblocks come from: keys, limits, connections, metrics.</summary>
    internal static void AddStreaming(IServiceCollection services, IConfiguration? configuration)
    {
        GatewaySettings.Add(services, configuration);
        services.AddOptions<KestrelServerOptions>().Configure<LimitOptions>(ApplyLimits);

        // A push to thousands hands each message to the network on the thread that pushes; a hop through the pool for each would cost as much as the sending.
        services.Configure<SocketTransportOptions>(sockets => sockets.UnsafePreferInlineScheduling = true);

        // Kestrel would read 1 MiB ahead for each connection, also while its client reads no answer.
        services.AddOptions<SocketTransportOptions>().Configure<LimitOptions>(
            static (sockets, limits) => sockets.MaxReadBufferSize = Math.Max(64 << 10, 2L * limits.MaxHeaderBytes));
        services.AddOptions<KestrelServerOptions>().Configure<MemoryBudget, LimitOptions>(
            static (server, memory, limits) => server.ConfigureEndpointDefaults(endpoint => endpoint
                .Use((connection, next) => ConnectionMemory.ServeAsync(connection, memory, limits, next))
                .Use(next => connection => SocketTransport.ServeAsync(connection, () => next(connection)))));
        services.TryAddSingleton(TimeProvider.System);
        services.AddMetrics();
        services.AddSingleton<GatewayMetrics>();
        services.TryAddSingleton(static _ => MemoryBudget.Process.OpenRollup());
        services.AddSingleton<ClientMemory>();
        services.AddMetricsExport();
        services.AddSingleton(provider => new ClientLimiter(provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<RateGate>();
        services.AddSingleton<ConnectionLimiter>();
        services.TryAddSingleton<ITenantStore>(new MemoryTenantStore(TimeProvider.System));
        services.AddSingleton<KeyCache>();
        services.AddSingleton<UsageBook>();
        services.AddDuties<TenantSync>();
        services.AddSingleton<ClientResolver>();
        services.AddSingleton<DrainState>();
        services.AddSingleton<WebSocketDoor>();
        services.AddSingleton(provider => new PingSweep(provider.GetRequiredService<PushOptions>(), TimeProvider.System));
        services.AddSingleton<FlashblockStreams>();
        services.AddSingleton<FlashblockEndpoint>();
    }

    /// <summary>Maps the flashblock stream. When the host stops, readers are told to connect again.</summary>
    internal static void MapFlashblocks(WebApplication application)
    {
        FlashblockEndpoint flashblocks = application.Services.GetRequiredService<FlashblockEndpoint>();
        foreach (string path in (string[])["/flashblocks", "/flashblocks/{key}"])
        {
            application.MapGet(path, flashblocks.HandleAsync);
        }

        application.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(application.Services.GetRequiredService<DrainState>().Begin);
    }

    private static void AddStatus(IServiceCollection services)
    {
        services.AddSingleton(provider => new SettlementBook(provider, provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<CommitteeBook>();
        services.AddSingleton<EventLog>();
        services.AddSingleton<StatusBook>();
        services.AddSingleton<IndexGate>();
        services.AddSingleton<NetworkDescription>();
        services.AddSingleton(provider => new StatusHealth(provider, provider.GetRequiredService<EventLog>(), provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton(provider => new WithdrawalBook(provider.GetRequiredService<ReplicaNode>(), provider));
        services.AddSingleton<EventEndpoints>();
        services.AddSingleton<StatusEndpoints>();

        // It stops after the pump, and so stores the last events. Receivers check its timestamps by the real time.
        services.AddDuties(static provider => ActivatorUtilities.CreateInstance<WebhookService>(
            provider,
            TimeProvider.System,
            new Func<bool>(ActivatorUtilities.CreateInstance<ReplicaCurrency>(provider).IsCurrent)));
        services.AddDuties<StatusPump>();
        services.AddSingleton<AuditLog>();
        services.AddSingleton<OperatorEndpoints>();
        services.AddHealthChecks()
            .AddCheck<ReplicaHealthCheck>("replica", tags: [HealthEndpoints.ReadyTag])
            .AddCheck<L1HealthCheck>("l1", tags: [HealthEndpoints.ReadyTag])
            .AddCheck<PublisherHealthCheck>("publisher", tags: [HealthEndpoints.ReadyTag]);
        services.AddAlarms();
    }

    private static void ApplyLimits(KestrelServerOptions server, LimitOptions limits)
    {
        server.AddServerHeader = false;
        server.Limits.RequestHeadersTimeout = limits.HeaderTimeout;
        server.Limits.MaxRequestHeadersTotalSize = limits.MaxHeaderBytes;
        server.Limits.MaxRequestLineSize = Math.Min(server.Limits.MaxRequestLineSize, limits.MaxHeaderBytes);
        server.Limits.MinRequestBodyDataRate = limits.LeastBodyRate > 0 ? new MinDataRate(limits.LeastBodyRate, TimeSpan.FromSeconds(5)) : null;
    }

    /// <summary>The stream has its own pump, so that no receipt waits while a frame is hashed or written.</summary>
    private static EventPump CreateFlashblockPump(IServiceProvider services) => new(
        services.GetRequiredService<ReplicaNode>(),
        [services.GetRequiredService<FlashblockFeed>()],
        services.GetRequiredService<TimeProvider>(),
        services.GetRequiredService<ILogger<EventPump>>())
    {
        Name = "push-flashblocks",
        IsWanted = FlashblockFeed.Needs,
    };

    private static void AddSink<T>(IServiceCollection services)
        where T : class, INodeEventSink
    {
        services.AddSingleton<T>();
        services.AddSingleton<INodeEventSink>(provider => provider.GetRequiredService<T>());
    }

    private static RpcMethodTable CreateMethods(IServiceProvider services)
    {
        ChainReader chain = services.GetRequiredService<ChainReader>();
        RpcOptions options = services.GetRequiredService<RpcOptions>();
        TimeProvider time = services.GetRequiredService<TimeProvider>();
        CallGate gate = services.GetRequiredService<CallGate>();
        ClientMemory memory = services.GetRequiredService<ClientMemory>();
        LogMethods logs = services.GetRequiredService<LogMethods>();
        CallMethods calls = services.GetRequiredService<CallMethods>();
        TransactionWaiters waiters = services.GetRequiredService<TransactionWaiters>();
        SealGate seals = new(chain, services.GetRequiredService<PositionGate>());
        StandingMethods standing = new(chain, services.GetService<INodeStanding>());
        ProverMethods provers = new(services.GetService<ReportBook>());
        IEnumerable<RpcMethod> methods =
        [
            .. new NodeMethods(chain.Genesis.Chain.ChainId).All(),
            .. standing.All(),
            .. provers.All(),
            .. new BlockMethods(chain).All(),
            .. new StateMethods(chain, gate, options).All(),
            .. new ConfigMethods(chain).All(),
            .. calls.All(),
            .. new FillMethods(chain, calls, gate).All(),
            .. new BundleCallMethods(chain, gate, options).All(),
            .. new FeeMethods(chain, options).All(),
            .. logs.All(),
            .. new FilterMethods(chain, logs, options, memory, time).All(),
            .. new PoolMethods(chain).All(),
            .. new SubmitMethods(
                chain, waiters, options, time, services.GetRequiredService<AdmissionGate>(),
                services.GetRequiredService<Spans>()).All(),
            .. new SubscriptionMethods(services.GetRequiredService<SubscriptionHub>(), options, memory).All(),
            .. services.GetServices<IGatewayModule>().SelectMany(static module => module.Methods()),
        ];
        return new RpcMethodTable(methods.Select(standing.Guard).Select(provers.Guard), seals.EnterAsync);
    }
}
