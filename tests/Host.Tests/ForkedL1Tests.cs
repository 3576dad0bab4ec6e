using System.Text.Json;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Silo;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests;

/// <summary>The main job on an L1 that forks while it runs. <c>FORK_RUN=full</c> gives it its full size.</summary>
[Trait("Category", "EndToEnd")]
public sealed class ForkedL1Tests(ITestOutputHelper output) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("forked-l1-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => HostProcess.DeleteFolder(_folder);

    [Fact]
    [Trait("Category", "Long")]
    public async Task All_is_posted_and_proven_through_Amsterdam_and_an_unknown_fork_which_raises_an_alarm()
    {
        bool isFull = Environment.GetEnvironmentVariable("FORK_RUN") == "full";
        (int seconds, string tps, string committee) = isFull ? (120, "200", "48") : (12, "10", "2");
        string report = Path.Combine(_folder, "report.json");
        await using LocalL1 l1 = await LocalL1.StartWithAsync(
            Path.Combine(_folder, "l1"), TimeProvider.System.GetUtcNow(), new L1Habits { Forks = [] }, Cancel);
        l1.StopSaving();
        await l1.RunAsync(TimeSpan.FromSeconds(1), Cancel);
        using HostProcess host = new(
            Path.Combine(_folder, "data"),
            SiloPorts.FindFree(),
            [
                "--l1", l1.Address.ToString(), "--l1-block", "1s", "--slot", "12s", "--chunk", "2s", "--report", report,
                "--duration", $"{seconds}s", "--tps", tps, "--committee", committee,
            ]);
        await host.StartedAsync();
        Task<(int ExitCode, string Errors)> ended = host.EndedAsync(TimeSpan.FromMinutes(isFull ? 20 : 8));

        foreach (L1Fork fork in (L1Fork[])[L1Fork.Amsterdam, L1Fork.Unknown])
        {
            ulong height = await l1.ForkAsync((ulong)seconds / 3, Cancel);
            while ((await l1.Client.GetBlockAsync(BlockTag.Of(height), Cancel))?.Fork != fork)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, Cancel);
            }
        }

        using HttpClient http = new() { BaseAddress = host.Address };
        string health;
        do
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, Cancel);
            using HttpResponseMessage answer = await http.GetAsync(new Uri("health/ready", UriKind.Relative), Cancel);
            health = await answer.Content.ReadAsStringAsync(Cancel);
        }
        while (!health.Contains("l1-header-unknown", StringComparison.Ordinal));

        Assert.Contains("futureRoot1", health, StringComparison.Ordinal);
        Assert.Contains("Upgrade", health, StringComparison.Ordinal);
        (int exitCode, string errors) = await ended;
        Assert.True(exitCode == 0, errors);
        string text = await File.ReadAllTextAsync(report, Cancel);
        output.WriteLine(text);
        using JsonDocument result = JsonDocument.Parse(text);
        Assert.Equal(
            0, result.RootElement.GetProperty("lost").GetInt32() + result.RootElement.GetProperty("broken").GetInt32());
        Assert.Equal(JsonValueKind.Object, result.RootElement.GetProperty("provenMs").ValueKind);
    }
}
