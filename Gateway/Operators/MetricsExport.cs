using System.Diagnostics.Metrics;
using Cloud.Duties;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace Cloud.Gateway.Operators;

/// <summary>Lets others read this product's instruments, and the grain runtime's: Prometheus on <c>/metrics</c>, and a collector where one is configured.</summary>
internal static class MetricsExport
{
    public const string Product = "preconf-cloud";

    private const string Runtime = "Microsoft.Orleans";

    private const string Requests = "preconf.gateway.request";

    // Room for each series is taken at the start, about 90 bytes, for a hundred instruments of each rollup. Those of requests tell methods and errors apart; all others silos, kinds of grains or reasons.
    private const int RequestSeries = 1000;
    private const int OtherSeries = 64;
    private static readonly string[] Meters = ["PreconfCloud.*", Runtime];

    /// <summary>Bounds of histograms in seconds: from an answer out of memory to a proof on L1.</summary>
    private static readonly double[] Bounds =
    [
        0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.2, 0.3, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 900, 3600, 21_600,
    ];

    /// <summary>Adds the collection.</summary>
    /// <param name="services">The host's services.</param>
    public static void Add(IServiceCollection services)
    {
        services.TryAddSingleton<Spans>();
        services.AddHostedService<SpanExport>();
        services.AddOpenTelemetry().ConfigureResource(resource => resource.AddService(Product)).WithMetrics(metrics => metrics
            .AddMeter(Meters)
            .AddPrometheusExporter(prometheus =>
            {
                prometheus.ScrapeResponseCacheDurationMilliseconds = 0;

                // Series keep the labels that dashboards know.
                prometheus.ScopeInfoEnabled = false;
                prometheus.TargetInfoEnabled = false;
            }));
        services.ConfigureOpenTelemetryMeterProvider((provider, metrics) =>
        {
            IMeterFactory own = provider.GetRequiredService<IMeterFactory>();
            metrics.AddView(instrument => ViewOf(instrument, own));
            if (provider.GetService<OtlpOptions>() is { Endpoint.Length: > 0 } options)
            {
                metrics.ConfigureResource(resource => Describe(resource, options)).AddReader(ReaderOf(options));
            }
        });
    }

    /// <summary>The rollups of a process share a service name and instance, so only the namespace differs.</summary>
    public static void Describe(ResourceBuilder resource, OtlpOptions options) =>
        resource.AddService(Product, options.ServiceNamespace is "" ? null : options.ServiceNamespace);

    /// <summary>Maps the metrics in Prometheus' text format on <c>/metrics</c>.</summary>
    /// <param name="application">The host.</param>
    public static void Map(WebApplication application) =>
        MetricsGuard.Add(application, application.MapPrometheusScrapingEndpoint("/metrics"));

    /// <summary>A process can host several rollups, and collection sees the instruments of all: each host keeps its own.</summary>
    private static MetricStreamConfiguration? ViewOf(Instrument instrument, IMeterFactory own) =>
        instrument.Meter.Scope is IMeterFactory other && other != own ? MetricStreamConfiguration.Drop
        : instrument is Histogram<double> { Unit: "s" } ? new ExplicitBucketHistogramConfiguration { Boundaries = Bounds, CardinalityLimit = SeriesOf(instrument) }
        : new MetricStreamConfiguration { CardinalityLimit = SeriesOf(instrument) };

    private static int SeriesOf(Instrument instrument) => instrument.Name.StartsWith(Requests, StringComparison.Ordinal) ? RequestSeries : OtherSeries;

    private static PeriodicExportingMetricReader ReaderOf(OtlpOptions options) => new(
        new OtlpMetricExporter(new OtlpExporterOptions
        {
            Protocol = OtlpExportProtocol.HttpProtobuf,
            Endpoint = new Uri(options.Endpoint),
            Headers = options.Headers.Length > 0 ? options.Headers : null,
        }),
        (int)options.Interval.TotalMilliseconds);
}
