using System.Net;
using Cloud.Cli.Load;
using Cloud.Gateway.Http;
using Cloud.Testing.L1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cloud.Cli.Tests;

/// <summary>Anvil takes the load. Each look at the tips of the gateway takes some minutes.</summary>
[Trait("Category", "EndToEnd")]
public sealed class LoadWaitTests
{
    [Theory]
    [InlineData("checkpointed", 1, 20, true)]
    [InlineData("checkpointed", 1, 6_300, false)]
    [InlineData("checkpointed", 31_337, 20, false)]
    [InlineData("attested", 1, 20, false)]
    public async Task A_load_waits_for_a_tip_as_long_as_a_sound_chain_can_leave_it_standing(
        string until, int l1ChainId, int minutes, bool isReached)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using AnvilProcess anvil = await AnvilProcess.StartAsync([], token);
        (JumpingTime time, int looks) = (new(), 0);
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using WebApplication server = builder.Build();
        server.Run(context =>
        {
            if (context.Request.Path == "/api/v1/network")
            {
                return context.Response.WriteAsync(
                    $$$"""{"l1ChainId":{{{l1ChainId}}},"timing":{"slotMs":12000,"slotsPerEpoch":4}}""", token);
            }

            time.Jump += TimeSpan.FromMinutes(minutes);
            int number = ++looks > 5 ? 1_000 : 0;
            return context.Response.WriteAsync($$$"""{"{{{until}}}":{"number":{{{number}}}}}""", token);
        });
        await server.StartAsync(token);
        using GatewayClient gateway = new(new Uri(server.Urls.First()), null);
        LoadSettings settings = new(10, TimeSpan.FromMilliseconds(100), 1, until);

        (LoadResult? result, string? refusal, _) =
            await new GatewayLoad(anvil.Rpc, gateway, LocalL1.Rich, settings, time).RunAsync(static _ => { }, token);

        Assert.Null(refusal);
        Assert.Equal(isReached, result!.Reached);
    }

    private sealed class JumpingTime : TimeProvider
    {
        public TimeSpan Jump { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + (long)(Jump.TotalSeconds * TimestampFrequency);
    }
}
