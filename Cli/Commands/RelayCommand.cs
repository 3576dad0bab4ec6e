using System.CommandLine;
using Cloud.Ethereum.Inputs;
using Cloud.Gateway;
using Cloud.Gateway.Http;
using Cloud.Gateway.Relays;
using Cloud.Migrations;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud relay</c>: passes the flashblock stream on.</summary>
internal static class RelayCommand
{
    private const string DefaultListen = "http://127.0.0.1:8090";

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<string> url = CommonOptions.Url();
        Option<string> listen = new("--listen") { Description = "Address to listen on for clients; loopback by default", DefaultValueFactory = _ => DefaultListen };
        Command command = new("relay", "Relays a gateway's flashblock stream to thousands of clients over one upstream connection, until Ctrl-C. Exit code 2: it could not start.") { url, listen };
        command.SetAction((arguments, cancellationToken) => RunAsync(terminal, arguments.GetRequiredValue(url), arguments.GetRequiredValue(listen), cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(Terminal terminal, string url, string listen, CancellationToken cancellationToken)
    {
        foreach ((string name, string text) in ((string, string)[])[("--url", url), ("--listen", listen)])
        {
            if (TypedUrl.Http(text) is null)
            {
                terminal.Fail($"{name} is not an http address: {text}", $"give one such as {DefaultListen}");
                return ExitCode.Unusable;
            }
        }

        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.WebHost.UseUrls(listen);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        if (GatewaySettings.FaultIn(builder.Configuration) is { } fault)
        {
            terminal.Fail(fault, "correct the environment variable of that name, with __ in place of each colon");
            return ExitCode.Unusable;
        }

        string? key = CommonOptions.KeyFor(url);
        builder.Services.AddTenantFiles();
        builder.Services.AddFlashblockRelay(
            new RelayOptions(TypedUrl.Gateway(new(url)), string.IsNullOrEmpty(key) ? null : key),
            builder.Configuration);
        await using WebApplication application = builder.Build();
        application.MapFlashblockRelay();
        try
        {
            await application.StartAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (IOException exception)
        {
            terminal.Fail($"the relay cannot listen on {listen}: {exception.Message}", "stop the program that uses the port, or choose another address with --listen");
            return ExitCode.Unusable;
        }

        terminal.Console.WriteLine($"flashblocks of {url} on {string.Join(", ", application.Urls.Select(address => $"{address}/flashblocks"))}");
        await application.WaitForShutdownAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return ExitCode.Right;
    }
}
