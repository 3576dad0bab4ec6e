using System.Net;
using System.Net.Sockets;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo.Clustering;

namespace Cloud.Host.Tests.Clustering;

public sealed class DeparturesTests
{
    [Fact]
    public async Task An_address_refuses_only_when_nobody_listens_there()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        IPEndPoint address = (IPEndPoint)listener.LocalEndpoint;
        Assert.False(await Departures.RefusesAsync(address, TestContext.Current.CancellationToken));
        listener.Stop();

        // A child that another test has just forked keeps the socket listening until its exec.
        await HostApi.UntilAsync(() => Departures.RefusesAsync(address, TestContext.Current.CancellationToken));
        Assert.True(await Departures.RefusesAsync(address, TestContext.Current.CancellationToken));
    }
}
