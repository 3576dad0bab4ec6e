using Cloud.Simulation.Tests.Contracts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.TestingHost;

[assembly: AssemblyFixture(typeof(OrleansCluster))]

namespace Cloud.Simulation.Tests.Contracts;

/// <summary>One silo of Orleans, started when the first contract needs it.</summary>
public class OrleansCluster : IAsyncDisposable
{
    private readonly Lazy<Task<InProcessTestCluster>> _cluster;

    /// <summary>Prepares the cluster.</summary>
    public OrleansCluster() => _cluster = new Lazy<Task<InProcessTestCluster>>(DeployAsync);

    /// <summary>The clock of the grains, where the test moves it; null for the real one.</summary>
    internal virtual FakeTimeProvider? Time => null;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_cluster.IsValueCreated)
        {
            await (await _cluster.Value).DisposeAsync();
        }

        GC.SuppressFinalize(this);
    }

    internal async Task<IClusterClient> GetClientAsync() => (await _cluster.Value).Client;

    private async Task<InProcessTestCluster> DeployAsync()
    {
        InProcessTestClusterBuilder builder = new(1);
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSilo((_, silo) =>
        {
            silo.AddMemoryGrainStorageAsDefault().AddMemoryGrainStorage("PubSubStore").AddMemoryStreams(ContractWorld.Streams);
            if (Time is not null)
            {
                silo.Services.AddSingleton<TimeProvider>(Time);
                silo.Services.UseTimeProviderForBackgroundAreas(TimeProvider.System);
            }
        });
        InProcessTestCluster cluster = builder.Build();
        await cluster.DeployAsync();
        return cluster;
    }
}
