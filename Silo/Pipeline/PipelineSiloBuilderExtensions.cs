using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Node;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Publishing;
using Cloud.Grains.State;
using Cloud.Grains.Validators;
using Cloud.Replica.Work;
using Cloud.Settlement.Rollups;
using Cloud.Silo.Adapters;
using Cloud.Silo.Clustering;
using Cloud.Silo.Transports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orleans.Placement;

namespace Cloud.Silo.Pipeline;

/// <summary>Adds the slot pipeline to a silo.</summary>
internal static class PipelineSiloBuilderExtensions
{
    /// <summary>
    /// Adds what the pipeline's grains need. Storage <see cref="GrainStates.Storage"/> and streams
    /// <see cref="FeedStreams.Provider"/> come from the caller.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="rollup">The rollup.</param>
    /// <param name="committees">Where committees come from.</param>
    /// <param name="keys">The validators' keys that this process may use.</param>
    /// <param name="replica">Gives the process's replica.</param>
    /// <param name="l1">
    /// L1. What is to be published goes into the host's <see cref="Settlement.Publishing.PublicationQueue"/>.
    /// </param>
    /// <param name="transport">How it reaches other silos, and what it decides by itself.</param>
    internal static ISiloBuilder AddPipeline(
        this ISiloBuilder silo,
        RollupSettings rollup,
        ICommitteeSource committees,
        IValidatorKeys keys,
        ReplicaOpener replica,
        Func<IServiceProvider, IL1> l1,
        TransportChoice transport)
    {
        IServiceCollection services = silo.Services;
        services.AddSingleton(rollup);
        services.AddSingleton(static services =>
            services.GetRequiredService<RollupSettings>().GrainsOf(services.GetRequiredService<IGrainFactory>()));
        services.AddSingleton(committees);
        services.AddSingleton(keys);
        services.AddSingleton(replica);
        services.AddSingleton(l1);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<IWorkRunner>(static _ => new ThreadPoolWorkRunner());
        services.TryAddSingleton<AlarmRegistry>();
        services.TryAddSingleton<Spans>();
        services.AddSingleton(CreateDutyRunner);
        services.AddSingleton<IReexecution, SiloReexecution>();
        services.TryAddSingleton<PublisherPresence>();
        services.AddPlacementFilter<KeyFilter, KeyFilterDirector>(ServiceLifetime.Transient);
        AddAdapters(services);
        transport.AddTo(services);
        services.AddSingleton(static services => new SiloTurns(services.GetRequiredService<DutyRunner>()));
        services.AddSingleton(static services => new DutyScope(
            services.GetRequiredService<DutyRunner>(),
            services.GetRequiredService<TimeProvider>(),
            LoggerOf(services),
            services.GetRequiredService<SiloTurns>().Stopped));
        services.AddCommitteeDuties(transport.Options);
        if (rollup.Batches is not null)
        {
#if BATCHES
            Cloud.Batches.BatchDuties.AddTo(services, rollup.Batches);
#else
            throw new NotSupportedException("The rollup has certified batches, and this build has left them out.");
#endif
        }

        services.AddSingleton(static services => new SiloNode(services));
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(
            static provider => provider.GetRequiredService<SiloNode>());
        return silo;
    }

    internal static DutyRunner CreateDutyRunner(IServiceProvider services) => new(
        services.GetRequiredService<TimeProvider>(),
        services.GetRequiredService<PipelineOptions>().BackOff,
        new DutyFailures(
            services.GetRequiredService<AlarmRegistry>(),
            SiloMeter.Of(services),
            GrainCalls.IsRoutine,
            services.GetRequiredService<ILogger<DutyRunner>>()),
        services.GetRequiredService<Spans>());

    /// <summary>The ports of Consensus, as calls to grains.</summary>
    private static void AddAdapters(IServiceCollection services)
    {
        services.TryAddSingleton<CommitteeCache>();
        services.AddSingleton<ICommittees>(static services => services.GetRequiredService<CommitteeCache>());
        services.AddSingleton<IValidators, GrainValidators>();
        services.AddSingleton<IBatchMembers, OwnBatchMembers>();
        services.AddSingleton<IChunkTallies, GrainChunkTallies>();
        services.AddSingleton<GrainSlotTallies>();
        services.AddSingleton<ISlotTallies>(static services => services.GetRequiredService<GrainSlotTallies>());
        services.AddSingleton<IArchive, GrainArchive>();
        services.AddSingleton<IPublisher, GrainPublisher>();
        services.AddSingleton<ISlasher>(
            static services => ActivatorUtilities.CreateInstance<GrainSlasher>(services, LoggerOf(services)));
    }

    private static ILogger<SiloNode> LoggerOf(IServiceProvider services) =>
        services.GetRequiredService<ILogger<SiloNode>>();
}
