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
        host.KillNow();
        Assert.Contains("0x21e19e0c9bab2400000", balance, StringComparison.Ordinal);
    }
}
