using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Gateway.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Cloud.Testing.Dev;

/// <summary>
/// The address of a development chain, which outlives the node's restarts. It answers the methods for tests, so no
/// gateway has them, and forwards all else.
/// </summary>
internal sealed class DevFront : IAsyncDisposable
{
    internal const string L1Path = "/l1";

    private static readonly TimeSpan LongestRestart = TimeSpan.FromMinutes(2);
    private static readonly ForwarderRequestConfig Forwarding = new() { ActivityTimeout = TimeSpan.FromHours(1) };

    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false });
    private readonly WebApplication _application;
    private readonly DevMethods _methods;
    private volatile TaskCompletionSource<(Uri Gateway, Uri L1)> _targets = NewTargets();

    private DevFront(string listen, DevMethods methods)
    {
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.WebHost.UseUrls(listen);
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.Services.AddHttpForwarder().Configure<HostOptions>(static host => host.ShutdownTimeout = TimeSpan.Zero);
        (_application, _methods) = (builder.Build(), methods);
        _application.Run(ServeAsync);
    }

    internal Uri Address => new(_application.Urls.First());

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
        _client.Dispose();
    }

    internal static async Task<DevFront> StartAsync(string listen, DevMethods methods, CancellationToken token)
    {
        DevFront front = new(listen, methods);
        await front._application.StartAsync(token);
        return front;
    }

    /// <summary>Requests wait from now on, until the next <see cref="Serve"/>.</summary>
    internal void Hold() => _targets = _targets.Task.IsCompleted ? NewTargets() : _targets;

    internal void Serve(Uri gateway, Uri l1)
    {
        Hold();
        _targets.SetResult((gateway, l1));
    }

    private static TaskCompletionSource<(Uri, Uri)> NewTargets() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static async Task<JsonNode?> PeekAsync(HttpRequest request)
    {
        request.EnableBuffering();
        try
        {
            return await JsonNode.ParseAsync(
                request.Body, documentOptions: new() { AllowDuplicateProperties = false });
        }
        catch (JsonException)
        {
            // The gateway says what is wrong with it.
            return null;
        }
        finally
        {
            request.Body.Position = 0;
        }
    }

    private Task<(Uri Gateway, Uri L1)> FindTargetsAsync(CancellationToken token) =>
        _targets.Task.WaitAsync(LongestRestart, TimeProvider.System, token);

    private async Task ServeAsync(HttpContext context)
    {
        (HttpRequest request, CancellationToken token) = (context.Request, context.RequestAborted);
        bool isRpc = HttpMethods.IsPost(request.Method) && request.Path.Value is "/" or "/rpc";
        JsonNode? body = isRpc ? await PeekAsync(request) : null;
        (Uri gateway, Uri l1) = await FindTargetsAsync(token);
        bool isCheat = body is JsonArray batch ? batch.Any(_methods.Answers) : _methods.Answers(body);
        bool isL1 = request.Path.StartsWithSegments(L1Path, out PathString rest);

        // Any page that the developer visits can send requests to this machine.
        if ((isCheat || isL1) && request.Headers.Origin is [{ } origin, ..]
            && !(Uri.TryCreate(origin, UriKind.Absolute, out Uri? page) && page.IsLoopback))
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            await context.Response.WriteAsync("Only a page of this machine may use the cheats and L1.", token);
            return;
        }

        if (isCheat)
        {
            context.Response.Headers.AccessControlAllowOrigin = "*";
            await context.Response.WriteAsJsonAsync(await AnswerAsync(body, token), token);
            return;
        }

        request.Path = isL1 ? rest : request.Path;
        await context.RequestServices.GetRequiredService<IHttpForwarder>()
            .SendAsync(context, $"{(isL1 ? l1 : gateway)}", _client, Forwarding);
    }

    /// <summary>A batch runs in its order, so that a read sees the cheat before it.</summary>
    private async Task<JsonNode?> AnswerAsync(JsonNode? request, CancellationToken token)
    {
        if (request is JsonArray batch)
        {
            JsonArray replies = [];
            foreach (JsonNode? one in batch)
            {
                replies.Add(await AnswerAsync(one, token));
            }

            return replies;
        }

        if (_methods.Answers(request))
        {
            return await _methods.AnswerAsync(request!, token);
        }

        using HttpRequestMessage message =
            new(HttpMethod.Post, (await FindTargetsAsync(token)).Gateway) { Content = JsonContent.Create(request) };
        using HttpResponseMessage response = await _client.SendAsync(message, token);
        return await response.Content.ReadAsStringAsync(token) is { Length: > 0 } text ? JsonNode.Parse(text) : null;
    }
}
