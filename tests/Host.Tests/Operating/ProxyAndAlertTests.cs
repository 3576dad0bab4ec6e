using System.Net;
using System.Net.Sockets;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Cloud.Host.Tests.Operating;

/// <summary>The generated proxy and alerts, in real time, before a server that has the node's metric.</summary>
[Trait("Category", "EndToEnd")]
public sealed class ProxyAndAlertTests : IDisposable
{
    private const string Title = "Bob's \"$5\" `shop` \\";

    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private readonly OperatorsMachine _machine = new();

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task The_proxy_serves_TLS_an_alarm_reaches_the_webhook_and_mainnet_needs_the_keys_elsewhere()
    {
        OperatorsMachine.Need("systemd-analyze", "docker-compose", "caddy", "prometheus", "prometheus-alertmanager");
        TaskCompletionSource<string> alert = new();
        await using WebApplication node = await StartNodeAsync(alert);
        (int port, int secure) = (new Uri(node.Urls.First()).Port, SiloPorts.FindFree());
        foreach (string name in (string[])["PRECONF_L1", "PRECONF_L1_BEACON", "PRECONF_ALERTS"])
        {
            _machine.Variables[name] = $"http://127.0.0.1:{port}/hook";
        }

        _machine.Variables["TITLE"] = Title;
        await _machine.RunAsync($"cloud init --name shop --title \"$TITLE\" --owner {TestAccount.Of(2).Address} "
            + $"--blobs ../archive --port {port} --domain localhost:{secure}");
        SaveMainnetRollup();
        Assert.Contains("enough for", await _machine.RunAsync("cloud services systemd", 2), StringComparison.Ordinal);
        await _machine.RunAsync("mkdir ../away && mv parties/*second-prover-* ../away");
        Assert.Contains("several", await _machine.RunAsync("cloud services systemd", 2), StringComparison.Ordinal);
        await _machine.RunAsync("mv parties/prover-* ../away");
        string refusal = await _machine.RunAsync("PRECONF_ALERTS= cloud services shell", 2);
        Assert.Contains("no alert reaches anybody", refusal, StringComparison.Ordinal);
        await _machine.RunAsync("cloud services compose");
        Dictionary<string, Launch> containers = await _machine.ReadContainersAsync();
        Assert.Equal(Title, containers["node"].Variables["Gateway__Status__Name"]);
        await _machine.RunAsync("cloud services systemd");
        Assert.True(File.Exists(Path.Combine(_machine.Services, "preconf-shop-standby-prover-1.service")));
        Dictionary<string, Launch> units = await _machine.ReadUnitsAsync("shop");
        Assert.Equal(containers.Keys.Order(), units.Keys.Order());
        Assert.All(units, unit => Assert.Equal(containers[unit.Key].Arguments, unit.Value.Arguments));
        Assert.Equal("1", units["node"].Variables["Gateway__Limits__TrustedProxies"]);
        Assert.DoesNotContain("standby-prover-1", units.Keys);

        // On its own machine a party gets a unit too, also the standby.
        await _machine.RunAsync("cd ../away/standby-second-prover-1 && cloud services systemd "
            + "&& systemd-analyze verify services/*.service");

        Array.ForEach(["prometheus", "alertmanager"], name => _machine.Start(units[name]));
        await AskProxyAsync(_machine.Start(units["proxy"]), secure);
        string delivered = await alert.Task.WaitAsync(TimeSpan.FromMinutes(5), _token);
        Assert.Contains("ProofDisputed", delivered, StringComparison.Ordinal);
        await _machine.StopAsync();
    }

    private static bool IsFree(int port)
    {
        try
        {
            using TcpListener probe = new(IPAddress.Loopback, port);
            probe.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private async Task<WebApplication> StartNodeAsync(TaskCompletionSource<string> alert)
    {
        int port = Enumerable.Range(0, 100).Select(static _ => SiloPorts.FindFree())
            .First(static free => IsFree(free + 1) && IsFree(free + 2));
        WebApplication node = Loopback.CreateServer(port);
        node.MapGet("/metrics", static () => "preconf_alarms_active{alarm=\"proof-vetoed\"} 1\n");
        node.MapGet("/rpc", static (HttpRequest request) => $"{request.Headers["X-Forwarded-For"]}");
        node.MapPost("/hook", async (HttpRequest request) =>
        {
            using StreamReader body = new(request.Body);
            alert.TrySetResult(await body.ReadToEndAsync(_token));
        });
        await node.StartAsync(_token);
        return node;
    }

    /// <summary>Writing services needs no L1, only the folder of a deployment.</summary>
    private void SaveMainnetRollup()
    {
        Address any = TestAccount.Of(3).Address;
        GenesisConfig genesis = RollupProvisioner.GenesisOf(
            new RollupPlan { WithPredeploys = false }, any, any, DateTimeOffset.UnixEpoch.AddDays(365));
        string data = Directory.CreateDirectory(Path.Combine(_machine.Folder, "data")).FullName;
        new RollupDeployment(1, 1, default, any, any, 30, default, genesis).Save(data);
    }

    private async Task AskProxyAsync(RunningProgram proxy, int port)
    {
        // For localhost, Caddy is its own authority.
        string root = Path.Combine(_machine.Services, "proxy/caddy/pki/authorities/local/root.crt");
        string[] curl = ["--silent", "--ipv4", "--noproxy", "*", "--cacert", root, "--write-out", " %{http_code}"];
        await HostApi.UntilAsync(
            async () => proxy.HasEnded || (await GetAsync("rpc")).EndsWith("200", StringComparison.Ordinal),
            TimeSpan.FromSeconds(0.5));
        Assert.False(proxy.HasEnded, proxy.Errors);
        Assert.Equal("127.0.0.1 200", await GetAsync("rpc"));
        Assert.Equal(" 404", await GetAsync("metrics"));

        async Task<string> GetAsync(string path) => (await new Launch(
            "curl", [.. curl, "--header", "X-Forwarded-For: 192.0.2.1", $"https://localhost:{port}/{path}"])
            .RunAsync(_token)).Output;
    }
}
