using Cloud.Silo;
using Cloud.Silo.Providers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using EndpointOptions = Orleans.Configuration.EndpointOptions;

namespace Cloud.Host.Tests;

public sealed class SiloPortsTests
{
    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("203.0.113.7", "0.0.0.0")]
    public void A_silo_listens_at_its_advertised_address_alone_where_the_machine_has_it(string advertised, string listening)
    {
        // Built and not started: nothing is opened.
        SiloOptions options = new() { GrainStorage = GrainStorageKind.PostgreSql, StorageConnection = "Host=127.0.0.1", AdvertisedAddress = advertised };
        using IHost host = new HostBuilder().UseOrleans(silo => silo.AddPreconfCloud(options)).Build();
        EndpointOptions used = host.Services.GetRequiredService<IOptions<EndpointOptions>>().Value;
        Assert.All([used.SiloListeningEndpoint, used.GatewayListeningEndpoint], endpoint => Assert.Equal(listening, $"{endpoint?.Address ?? used.AdvertisedIPAddress}"));
    }

    [Fact]
    public void A_port_for_later_is_none_that_outgoing_connections_are_given()
    {
        string dynamic = File.ReadAllText("/proc/sys/net/ipv4/ip_local_port_range").Split('\t')[0];
        Assert.All(Enumerable.Range(0, 100), _ => Assert.InRange(SiloPorts.FindFree(), 1024, int.Parse(dynamic) - 1));
    }

    [Fact]
    public void A_port_for_later_is_not_given_again_before_anybody_listens_on_it()
    {
        // Without a claim, one in 16 of these rounds would have a port twice.
        for (int round = 0; round < 200; round++)
        {
            Assert.Distinct([.. Enumerable.Range(0, 48).Select(static _ => SiloPorts.FindFree())]);
        }
    }
}
