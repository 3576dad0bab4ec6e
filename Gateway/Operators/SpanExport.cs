using System.Diagnostics;
using Cloud.Duties;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Trace;

namespace Cloud.Gateway.Operators;

/// <summary>Sends a rollup's spans to the collector that gets its metrics. Without one, nothing listens.</summary>
internal sealed class SpanExport(Spans spans, OtlpOptions? options = null) : IHostedService, IDisposable
{
    private const string MetricsPath = "/v1/metrics";
    private const string TracesPath = "/v1/traces";

    private TracerProvider? _provider;

    /// <summary>The address for traces beside one for metrics; null if that does not have OTLP's usual path.</summary>
    public static Uri? TracesEndpointOf(string metricsEndpoint) =>
        Uri.TryCreate(metricsEndpoint, UriKind.Absolute, out Uri? metrics)
        && metrics.AbsolutePath.EndsWith(MetricsPath, StringComparison.Ordinal)
            ? new UriBuilder(metrics) { Path = metrics.AbsolutePath[..^MetricsPath.Length] + TracesPath }.Uri
            : null;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (options is not null && TracesEndpointOf(options.Endpoint) is { } endpoint)
        {
            OtlpTraceExporter exporter = new(new OtlpExporterOptions
            {
                Protocol = OtlpExportProtocol.HttpProtobuf,
                Endpoint = endpoint,
                Headers = options.Headers.Length > 0 ? options.Headers : null,
            });
            _provider = Sdk.CreateTracerProviderBuilder()
                .ConfigureResource(resource => MetricsExport.Describe(resource, options))
                .AddSource(Spans.SourceName)
                .AddProcessor(new OwnSpans(spans.Source, exporter))
                .Build();
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Sends the spans that are still queued.</summary>
    public void Dispose() => Interlocked.Exchange(ref _provider, null)?.Dispose();

    /// <summary>A listener hears every rollup of the process, and each host exports only its own.</summary>
    private sealed class OwnSpans(ActivitySource own, BaseExporter<Activity> exporter)
        : BatchActivityExportProcessor(exporter)
    {
        public override void OnEnd(Activity data)
        {
            if (data.Source == own)
            {
                base.OnEnd(data);
            }
        }
    }
}
