using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using Cloud.Duties;
using Cloud.Gateway.Metrics;
using Cloud.Gateway.Operators;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Tests.Metrics;

/// <summary>Metrics, sent to a collector's endpoint.</summary>
public sealed class OtlpTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_collector_gets_the_instruments_as_protobuf_with_the_configured_headers()
    {
        ConcurrentQueue<(string? Type, string Key, byte[] Body)> got = [];
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using WebApplication collector = builder.Build();
        collector.Urls.Add("http://127.0.0.1:0");
        collector.MapPost("/v1/metrics", async context =>
        {
            using MemoryStream body = new();
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
            got.Enqueue((context.Request.ContentType, context.Request.Headers["x-collector-key"].ToString(), body.ToArray()));
        });
        await collector.StartAsync(Token);
        string address = collector.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();
        await SendAsync(new OtlpOptions { Endpoint = $"{address}/v1/metrics", Headers = "x-collector-key=secret", Interval = TimeSpan.FromHours(1) });
        (string? type, string key, byte[] sent) = Assert.Single(got);
        Assert.Equal(("application/x-protobuf", "secret"), (type, key));
        foreach (string part in (string[])["preconf-cloud", "bakery", GatewayMetrics.MeterName, "preconf.gateway.requests", "preconf.gateway.request.duration", "eth_chainId"])
        {
            Assert.True(sent.AsSpan().IndexOf(Encoding.UTF8.GetBytes(part)) >= 0, part);
        }
    }

    [Fact]
    public async Task Without_an_endpoint_nothing_is_sent()
    {
        await SendAsync(new OtlpOptions());
        Assert.True(new OtlpOptionsValidator().Validate(null, new OtlpOptions()).Succeeded);
        string faults = string.Join('\n', new OtlpOptionsValidator().Validate(null, new OtlpOptions { Endpoint = "collector", Interval = TimeSpan.Zero }).Failures!);
        Assert.Contains("Gateway:Otlp:Endpoint", faults, StringComparison.Ordinal);
        Assert.Contains("Gateway:Otlp:Interval", faults, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_collector_gets_the_spans_of_this_rollup_only()
    {
        ConcurrentQueue<(string Key, string Body)> got = [];
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using WebApplication collector = builder.Build();
        collector.Urls.Add("http://127.0.0.1:0");
        collector.MapPost("/otlp/v1/traces", async context =>
        {
            using StreamReader body = new(context.Request.Body, Encoding.Latin1);
            string text = await body.ReadToEndAsync(context.RequestAborted);
            got.Enqueue((context.Request.Headers["x-collector-key"].ToString(), text));
        });
        await collector.StartAsync(Token);
        string endpoint = $"{collector.Urls.First()}/otlp/v1/metrics";
        await SendAsync(new OtlpOptions { Endpoint = endpoint, Headers = "x-collector-key=secret" });
        (string key, string sent) = Assert.Single(got);
        Assert.Equal("secret", key);
        Assert.Contains("bakery", sent, StringComparison.Ordinal);
        Assert.Contains("own-span", sent, StringComparison.Ordinal);
        Assert.Contains("preconf.slot", sent, StringComparison.Ordinal);
        Assert.DoesNotContain("foreign-span", sent, StringComparison.Ordinal);
        Assert.Null(SpanExport.TracesEndpointOf("http://collector/other"));
        Assert.Null(SpanExport.TracesEndpointOf(""));
    }

    /// <summary>A host that measures something and ends: what happened since the last interval goes out too.</summary>
    private static async Task SendAsync(OtlpOptions options)
    {
        options.ServiceNamespace = "bakery";
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(options).AddMetricsExport();
        using IHost host = builder.Build();
        await host.StartAsync(Token);
        using GatewayMetrics metrics = new(host.Services.GetRequiredService<IMeterFactory>());
        metrics.Answered("eth_chainId", 0, TimeSpan.FromMilliseconds(1));
        using Spans foreign = new();
        foreign.Start("foreign-span")?.Dispose();
        host.Services.GetRequiredService<Spans>().Start("own-span", 7)?.Dispose();
        await host.StopAsync(Token);
    }
}
