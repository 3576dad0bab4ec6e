using System.Text.Json;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;

namespace Cloud.Host.Tests;

/// <summary>A process that is killed while it runs ahead of L1.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Category", "Long")]
public sealed class BacklogCrashTests : IDisposable
{
    private const ulong ChainId = 7357;

    private readonly string _folder = Directory.CreateTempSubdirectory("backlog-crash-").FullName;
    private readonly HttpClient _http = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task After_kill_9_it_starts_without_L1_builds_on_and_posts_all_when_L1_is_back()
    {
        await using LocalL1 l1 = await Realistic.StartL1Async(
            Path.Combine(_folder, "l1"), TimeProvider.System.GetUtcNow(), Cancel);
        l1.StopSaving();
        await l1.RunAsync(TimeSpan.FromSeconds(1), Cancel);
        await using L1FaultProxy proxy =
            await L1FaultProxy.StartAsync(new L1FaultProxyOptions { Target = l1.Address }, Cancel);
        List<Transaction> sent = [];
        using (HostProcess first = Start(proxy))
        {
            await first.StartedAsync();
            await SendAsync(first, sent, "checkpointed");
            proxy.IsUnavailable = true;
            for (int slot = 0; slot < 5; slot++)
            {
                await SendAsync(first, sent, "locked");
            }

            first.KillNow();
        }

        string forks = Path.Combine(_folder, "data", "forks");
        File.Move(forks, $"{forks}.aside");
        using (HostProcess blind = Start(proxy))
        {
            Assert.Contains("L1 does not give the forks", (await blind.EndedAsync()).Errors, StringComparison.Ordinal);
        }

        File.Move($"{forks}.aside", forks);
        using HostProcess second = Start(proxy);
        await second.StartedAsync();
        foreach (Transaction transaction in sent.Skip(1))
        {
            Assert.Equal("locked", await StateAsync(second, transaction));
        }

        await SendAsync(second, sent, "locked");
        proxy.IsUnavailable = false;
        foreach (Transaction transaction in sent)
        {
            await HostApi.UntilAsync(async () =>
                await StateAsync(second, transaction) is "checkpointed" or "proven" or "finalized");
        }
    }

    private HostProcess Start(L1FaultProxy l1) => new(
        Path.Combine(_folder, "data"),
        SiloPorts.FindFree(),
        new Dictionary<string, string> { ["Silo__MaxPostDelay"] = "18s" },
        [
            "--l1", l1.Address.ToString(), "--l1-block", "1s", "--slot", "6s", "--chunk", "2s", "--committee", "4",
            "--max-backlog", "300s",
        ]);

    private async Task SendAsync(HostProcess host, List<Transaction> sent, string state)
    {
        Transaction transaction = HostApi.Transfer(TestAccount.Of(sent.Count), ChainId);
        await host.AskAsync(_http, "eth_sendRawTransaction", transaction.Raw.ToString());
        sent.Add(transaction);
        await HostApi.UntilAsync(async () => await StateAsync(host, transaction) == state);
    }

    private async Task<string?> StateAsync(HostProcess host, Transaction transaction)
    {
        JsonElement status = await _http.GetFromJsonAsync<JsonElement>(
            new Uri(host.Address, $"/api/v1/transactions/{transaction.Hash}"), Cancel);
        Assert.Equal(0, status.GetProperty("broken").GetArrayLength());
        return status.GetProperty("state").GetString();
    }
}
