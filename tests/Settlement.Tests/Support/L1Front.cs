using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Http;
using Cloud.L1.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cloud.Settlement.Tests.Support;

/// <summary>A provider before a node, on a free loopback port. It fails as a test says, and counts bytes.</summary>
internal sealed class L1Front : IAsyncDisposable
{
    private readonly HttpClient _node = new();
    private readonly WebApplication _server;
    private long _bytes;

    private L1Front(Uri node, WebApplication server) => (Target, _server) = (node, server);

    public Uri Address => new(_server.Urls.First());

    /// <summary>The node that gets the calls.</summary>
    public Uri Target { get; set; }

    public string Name => Address.GetLeftPart(UriPartial.Authority);

    /// <summary>Length of all answers so far.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The HTTP status with which every request is refused; null for none.</summary>
    public int? Status { get; set; }

    /// <summary>The error with which every call is answered; null for none.</summary>
    public (long Code, string Message)? Error { get; set; }

    /// <summary>Which methods are never answered.</summary>
    public Func<string, bool> Hangs { get; set; } = _ => false;

    /// <summary>The block that it takes for the newest; null for the node's.</summary>
    public ulong? Head { get; set; }

    /// <summary>The Authorization header of the newest request.</summary>
    public string? Authorization { get; private set; }

    public bool DropsBlobHashes { get; set; }

    /// <summary>How the names of its only methods for headers begin; null for anvil's own.</summary>
    public string? HeaderMethods { get; set; }

    public static async Task<L1Front> StartAsync(Uri node)
    {
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        L1Front front = new(node, builder.Build());
        front._server.Run(front.HandleAsync);
        await front._server.StartAsync(TestContext.Current.CancellationToken);
        return front;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _node.Dispose();
    }

    private async Task HandleAsync(HttpContext context)
    {
        CancellationToken token = context.RequestAborted;
        Authorization = context.Request.Headers.Authorization;
        if (Status is { } status)
        {
            context.Response.StatusCode = status;
            return;
        }

        JsonNode call = (await JsonNode.ParseAsync(context.Request.Body, cancellationToken: token))!;
        await Task.Delay(Hangs($"{call["method"]}") ? Timeout.Infinite : 0, token);
        JsonNode reply = Error is var (code, message)
            ? new JsonObject { ["error"] = new JsonObject { ["code"] = code, ["message"] = message } }
            : await ForwardAsync(call, token);
        string text = reply.ToJsonString();
        Interlocked.Add(ref _bytes, text.Length);
        await context.Response.WriteAsync(text, token);
    }

    private async Task<JsonNode> ForwardAsync(JsonNode call, CancellationToken token)
    {
        JsonArray parameters = call["params"]!.AsArray();
        string method = $"{call["method"]}";
        bool isHeader = HeaderMethods is not null && method.StartsWith(HeaderMethods, StringComparison.Ordinal);
        if (isHeader)
        {
            // Like Besu, it gives a raw header by number only.
            call["method"] = $"eth_getBlockBy{(method.EndsWith("Hash", StringComparison.Ordinal) ? "Hash" : "Number")}";
            parameters.Add(false);
        }
        else if (HeaderMethods is not null && method.StartsWith("ots_", StringComparison.Ordinal))
        {
            call["method"] = "closed";
        }

        if (Head is { } head && parameters.FirstOrDefault(parameter => $"{parameter}" == "latest") is { } tag)
        {
            tag.ReplaceWith($"0x{head:x}");
        }

        if (DropsBlobHashes)
        {
            (parameters.FirstOrDefault() as JsonObject)?.Remove("blobVersionedHashes");
        }

        using HttpResponseMessage response = await _node.PostAsJsonAsync(Target, call, token);
        JsonNode reply = (await response.Content.ReadFromJsonAsync<JsonNode>(token))!;
        if (isHeader && reply["result"] is JsonObject block)
        {
            block.Remove("transactions");
            if (method == "debug_getRawHeader")
            {
                reply["result"] = Hex.Encode(Json.Header(JsonSerializer.SerializeToElement(block)).Encode());
            }
        }

        return reply;
    }
}
