using System.Net;
using Cloud.Gateway.Http;
using Cloud.Silo;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cloud.Harness;

/// <summary>Servers and proxies on this machine's loopback interface.</summary>
internal static class Loopback
{
    /// <summary>The URL of a port on which nobody listens now.</summary>
    internal static string FreeAddress() => $"http://127.0.0.1:{SiloPorts.FindFree()}";

    /// <summary>A silent server for HTTP and WebSockets. By default it takes a free port at its start.</summary>
    internal static WebApplication CreateServer(int port = 0)
    {
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port));
        WebApplication server = builder.Build();
        server.UseWebSockets();
        return server;
    }

    /// <summary>Passes a request's method, body and authorisation to another server, and its answer back.</summary>
    internal static async Task ForwardAsync(HttpContext context, HttpClient client, Uri target)
    {
        using HttpRequestMessage request = new(HttpMethod.Parse(context.Request.Method), target);
        request.Content = request.Method == HttpMethod.Get ? null : new StreamContent(context.Request.Body);
        if (context.Request.Headers.Authorization is [{ } authorisation])
        {
            request.Headers.Add("Authorization", authorisation);
        }

        using HttpResponseMessage answer = await client.SendAsync(request, context.RequestAborted);
        context.Response.StatusCode = (int)answer.StatusCode;
        context.Response.ContentType = answer.Content.Headers.ContentType?.ToString();
        await answer.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}
