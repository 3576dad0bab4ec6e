using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo;
using Cloud.Testing;

namespace Cloud.Host.Tests;

[Trait("Category", "EndToEnd")]
public sealed class FundedStartTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("funded-start-").FullName;

    public void Dispose() => HostProcess.DeleteFolder(_folder);

    [Fact]
    public async Task A_node_that_waits_for_L1_at_its_start_is_alive_and_not_ready()
    {
        // It accepts connections, and answers none.
        using TcpListener l1 = new(IPAddress.Loopback, 0);
        l1.Start();
        using HostProcess host = new(_folder, SiloPorts.FindFree(), "--l1", $"http://{l1.LocalEndpoint}");
        using HostApi api = new(host.Address);
        using Socket asked = await l1.AcceptSocketAsync(TestContext.Current.CancellationToken);

        Assert.Equal("ok", $"{(await api.GetAsync("health/live", null)).GetProperty("status")}");
        foreach (string path in (string[])["health/ready", "api/v1/tips"])
        {
            (HttpStatusCode status, JsonElement body) = await api.SendAsync(HttpMethod.Get, path, key: null);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
            Assert.Contains("The node is starting", $"{body}", StringComparison.Ordinal);
        }

        host.KillNow();
    }

    [Fact]
    public async Task A_new_development_chain_is_ready_only_when_its_account_has_its_ETH()
    {
        using HostProcess host = new(_folder, SiloPorts.FindFree());
        using HostApi api = new(host.Address);
        await HostApi.UntilAsync(async () =>
        {
            try
            {
                return (await api.SendAsync(HttpMethod.Get, "health/ready", key: null)).Status == HttpStatusCode.OK;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        });

        string account = $"{TestAccount.Of(0).Address}";
        string balance = $"{await api.CallAsync("rpc", null, "eth_getBalance", account, "latest")}";
        await host.SaidAsync("Stop with");
        string[] lines = host.Output.Split('\n');

        // The chain has its own clock, and the node is its only prover.
        string doctor = "";
        await HostApi.UntilAsync(async () => (doctor = (await Harness.Launch.Cloud("doctor", "--url", $"{host.Address}")
            .RunAsync(TestContext.Current.CancellationToken)).Output).Contains(" of 1 run", StringComparison.Ordinal));
        host.KillNow();
        Assert.Matches("(?s)ok +clock .*ok +provers +1 of 1 run", doctor);

        // A busy machine adds a step or two, and log entries, which begin with a date and go on indented.
        Assert.True(lines.Count(static line => !line.StartsWith('2') && line is not [' ', ' ', ' ', ..]) <= 16);
        Assert.Contains("0x21e19e0c9bab2400000", balance, StringComparison.Ordinal);
    }
}
