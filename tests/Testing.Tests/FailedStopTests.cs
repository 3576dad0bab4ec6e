using System.Text.Json.Nodes;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cloud.Testing.Tests;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class FailedStopTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("failed-stop").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_node_that_fails_to_stop_frees_its_folder_and_names_its_L1_at_once_after_the_next_start()
    {
        PreconfCloudOptions options = new() { DataFolder = _folder, Plan = Realistic.Plan, Accounts = 1 };
        PreconfCloud first = await Realistic.StartAsync(
            options with { Configure = static host => host.Services.AddHostedService<FullDisk>() }, Cancel);
        await Assert.ThrowsAsync<IOException>(() => first.DisposeAsync().AsTask());

        await using PreconfCloud second = await Realistic.StartAsync(options, Cancel);

        using HttpClient http = new() { BaseAddress = second.Address };
        JsonNode? network = await http.GetFromJsonAsync<JsonNode>("api/v1/network", Cancel);
        Assert.Equal(AnvilProcess.ChainId, (ulong?)network?["l1ChainId"]);
    }

    private sealed class FullDisk : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => throw new IOException("No space left on device");
    }
}
