using System.Collections.Concurrent;
using System.Net;
using Cloud.Gateway.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cloud.Cli.Tests;

/// <summary>Where commands send <c>PRECONF_API_KEY</c>.</summary>
[Trait("Category", "EndToEnd")]
public sealed class ApiKeyTests
{
    private const string Key = "the-operators-key";

    [Theory]
    [InlineData("status", false, false)]
    [InlineData("doctor", false, false)]
    [InlineData("status", true, true)]
    [InlineData("rollup list", false, true)]
    public async Task The_key_goes_only_to_its_own_gateway_and_with_operators_commands(
        string command, bool isOwn, bool isSent)
    {
        ConcurrentQueue<string> heard = [];
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using WebApplication gateway = builder.Build();
        gateway.Run(context =>
        {
            heard.Enqueue($"{context.Request.Path} {context.Request.Headers.Authorization}");
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        });
        await gateway.StartAsync(TestContext.Current.CancellationToken);
        string url = gateway.Urls.First();
        Dictionary<string, string?> variables = new()
        {
            ["PRECONF_API_KEY"] = Key,
            ["PRECONF_URL"] = isOwn ? url : null,
        };

        await CloudProcess.RunAsync(variables, [.. command.Split(' '), "--url", $"{url}/bakery"]);

        Assert.NotEmpty(heard);
        Assert.Equal(isSent, heard.Any(static request => request.Contains(Key, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("rollup add bakery --url OTHER")]
    [InlineData("rollup move bakery --url OWN --to OTHER")]
    public async Task An_operators_command_needs_https_or_loopback(string command)
    {
        // 0.0.0.0 is no loopback address, and still leads nowhere but to this port.
        using ClosedPort port = new();
        string own = $"{port.Url}";
        string[] words = command.Replace("OWN", own, StringComparison.Ordinal)
            .Replace("OTHER", own.Replace("127.0.0.1", "0.0.0.0", StringComparison.Ordinal), StringComparison.Ordinal)
            .Split(' ');
        await CloudProcess.RefusedAsync("unencrypted", "https", new Dictionary<string, string?>(), words);
    }
}
