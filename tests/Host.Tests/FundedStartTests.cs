using System.Net;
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

        // The chain has its own clock, and the node is its only prover.
        string doctor = "";
        await HostApi.UntilAsync(async () => (doctor = (await Harness.Launch.Cloud("doctor", "--url", $"{host.Address}")
            .RunAsync(TestContext.Current.CancellationToken)).Output).Contains(" of 1 run", StringComparison.Ordinal));
        host.KillNow();
        Assert.Matches("(?s)ok +clock .*ok +provers +1 of 1 run", doctor);
        Assert.Contains("0x21e19e0c9bab2400000", balance, StringComparison.Ordinal);
    }
}
