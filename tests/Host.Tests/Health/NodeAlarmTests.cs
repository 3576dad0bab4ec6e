using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Deployment.Folders;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway;
using Cloud.Gateway.Health;
using Cloud.Gateway.Http;
using Cloud.Gateway.Operators;
using Cloud.Harness;
using Cloud.Testing;
using Cloud.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests.Health;

/// <summary>Alarms of a whole node, as an operator meets them.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class NodeAlarmTests
{
    [Fact]
    public async Task Keys_without_ether_and_the_epoch_without_a_committee_that_follows_are_named_with_their_remedy()
    {
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromMinutes(4));
        CancellationToken token = limit.Token;
        await using PreconfCloud cloud = await Realistic.StartAsync(new(), token);
        using HttpClient http = new() { BaseAddress = cloud.Address };
        Assert.Empty(cloud.Host.Alarms.Active);
        await cloud.Services.GetRequiredService<IHostedValidators>()
            .RegisterAsync(new HostedRegistration("customer", null, null, null, null), token);
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(cloud.DataFolder, RollupKeys.FileName), 0);
        await cloud.L1!.GiveAsync(keys.Prover.Address, default, token);
        await cloud.L1.GiveAsync(keys.Keeper.Address, default, token);

        // Past the epochs whose committees are drawn. Each further jump is one more slot for the alarms' rules.
        while (!IsActive("no-committee") || !IsActive("chain-stalled"))
        {
            await Realistic.AdvanceStoppedAsync(cloud, TimeSpan.FromMinutes(2), token);
            await Task.Delay(TimeSpan.FromSeconds(1), token);
        }

        using (HttpResponseMessage ready = await http.GetAsync("/health/ready", token))
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
            Assert.Contains("no committee", await ready.Content.ReadAsStringAsync(token), StringComparison.Ordinal);
        }

        string[] wanted = [$"Send ETH to {keys.Prover.Address} on L1.", "the keeper's key has ETH"];
        while (await RemediesAsync(cloud.Address.ToString()) is var said && !wanted.All(said.Contains))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), token);
        }

        string metrics = await http.GetStringAsync("/metrics", token);
        Assert.Contains("preconf_key_balance{role=\"prover\"} 0\n", metrics, StringComparison.Ordinal);
        Assert.Contains("preconf_key_balance{role=\"payer\"} ", metrics, StringComparison.Ordinal);
        Assert.Contains("{alarm=\"no-committee\",status=\"unavailable\"} 1", metrics, StringComparison.Ordinal);
        Assert.Contains("preconf_tasks_failed_total{task=\"build\"} ", metrics, StringComparison.Ordinal);
        Assert.Contains("preconf_evm_exceptions_total{} 0", metrics, StringComparison.Ordinal);
        string rules = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "infra/monitoring/alerts.yaml"), token);
        Assert.All(
            Regex.Matches(rules.Split("name: preconf-cloud-node")[1], @"\bpreconf_[a-z_]+"),
            name => Assert.Contains($"# TYPE {name.Value} ", metrics, StringComparison.Ordinal));

        Assert.True(EtherAmount.TryParse("10", out UInt256 funds));
        await cloud.L1.GiveAsync(keys.Prover.Address, funds, token);
        await cloud.L1.GiveAsync(keys.Keeper.Address, funds, token);
        while (IsActive("key-underfunded") || IsActive("no-committee"))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), token);
        }

        bool IsActive(string name) => cloud.Host.Alarms.Active.Any(alarm => alarm.Kind.Name == name);
    }

    [Fact]
    public async Task The_doctor_gives_the_remedy_of_a_process_without_a_status_api_such_as_a_silo()
    {
        AlarmRegistry alarms = new(TimeProvider.System);
        alarms.Raise(new AlarmKind("test-fatal", AlarmSeverity.NotReady, "Restart it."), "It broke.");
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(alarms).AddMetricsExport().AddAlarms();
        await using WebApplication silo = builder.Build();
        silo.MapHealth();
        await silo.StartAsync(TestContext.Current.CancellationToken);
        Assert.Contains("Restart it.", await RemediesAsync(silo.Urls.First()), StringComparison.Ordinal);
    }

    private static async Task<string> RemediesAsync(string url)
    {
        string cli = Path.Combine(AppContext.BaseDirectory, "cloud.dll");
        string[] arguments = [cli, "doctor", "--json", "--url", url];
        (_, string output, _) =
            await Command.RunAsync(Path.GetTempPath(), new Dictionary<string, string?>(), "dotnet", arguments);
        return string.Join('\n', JsonElement.Parse(output).GetProperty("findings").EnumerateArray()
            .Select(finding => finding.GetProperty("remedy").GetString()));
    }
}
