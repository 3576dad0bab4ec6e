using Cloud.Grains.Publishing;
using Cloud.Grains.State;
using Cloud.Settlement.Publishing;
using Cloud.Silo.Pipeline;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cloud.Simulation.Doubles;

/// <summary>Adds what posts checkpoints on a simulated L1.</summary>
public static class SimulatedPublisherExtensions
{
    /// <summary>Adds a queue in the silo's grain storage, and what posts from there while the publisher's grain is awake in the silo.</summary>
    /// <param name="silo">The silo, with the pipeline.</param>
    /// <param name="rollup">The rollup's contract.</param>
    /// <param name="l1">L1.</param>
    /// <param name="isOnlyProcess">Whether it posts wherever the grain is, as a process without a cluster does.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder AddSimulatedPublisher(
        this ISiloBuilder silo,
        Address rollup,
        Func<IServiceProvider, SimulatedL1Adapter> l1,
        bool isOnlyProcess = false)
    {
        ArgumentNullException.ThrowIfNull(silo);
        silo.Services.AddSingleton(services => new PublicationQueue(
            new SimulatedPublicationStore(services.GetRequiredKeyedService<IGrainStorage>(GrainStates.Storage), rollup), new PublisherOptions { ChainId = 1, Rollup = rollup }));
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services => new SimulatedPublisher(
            services.GetRequiredService<PublicationQueue>(),
            () => isOnlyProcess || services.GetRequiredService<PublisherPresence>().IsHere,
            l1(services),
            services.GetRequiredService<TimeProvider>(),
            () => services.GetRequiredService<SiloNode>().Replica));
        return silo;
    }
}
