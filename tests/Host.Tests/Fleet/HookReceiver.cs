using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests.Fleet;

/// <summary>A server on loopback that accepts the requests of webhooks.</summary>
internal sealed class HookReceiver(WebApplication application) : IAsyncDisposable
{
    /// <summary>The bodies in the order of their arrival, each with the name in its URL.</summary>
    public ConcurrentQueue<(string Name, JsonElement Body)> Received { get; } = [];

    public static async Task<HookReceiver> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        WebApplication application = builder.Build();
        application.Urls.Add("http://127.0.0.1:0");
        HookReceiver receiver = new(application);
        application.MapPost("/{name}", async (string name, HttpRequest request) =>
            receiver.Received.Enqueue((name, await request.ReadFromJsonAsync<JsonElement>())));
        await application.StartAsync(TestContext.Current.CancellationToken);
        return receiver;
    }

    public Uri UrlOf(string name) => new($"{application.Urls.Single()}/{name}");

    public ValueTask DisposeAsync() => application.DisposeAsync();
}
