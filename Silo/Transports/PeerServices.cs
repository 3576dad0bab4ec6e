using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Duties.Memory;
using Cloud.Grains.Interfaces;
using Cloud.Network.Links;
using Cloud.Network.Node;
using Cloud.Network.Ports;
using Cloud.Silo.Adapters;
using Cloud.Silo.Clustering;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Transports;

/// <summary>Puts the protocol between installations in front of a silo's transport and ports.</summary>
internal static class PeerServices
{
    /// <summary>Replaces the ports that were added before. The host adds an <see cref="IBlobShelf"/>.</summary>
    internal static void AddPeers(this IServiceCollection services, PeerOptions options)
    {
        services.AddSingleton(all => Create(all, options));
        services.AddSingleton<IPeerRouter>(static all => NetworkOf(all).Router);
        services.AddSingleton<IEvidenceListener>(static all => NetworkOf(all).Gossip);
        services.AddSingleton<IChunkTallies>(static all => NetworkOf(all).ChunkTallies);
        services.AddSingleton<ISlotTallies>(static all => NetworkOf(all).SlotTallies);
        services.AddSingleton<IArchive>(static all => NetworkOf(all).Archive);
        services.AddSingleton<IBatchMembers>(static all => NetworkOf(all).BatchMembers);
    }

    /// <summary>Replaces the two ports that peers change.</summary>
    internal static TransportPorts Wrap(TransportPorts own, IServiceProvider all)
    {
        PeerTransport peers = new(
            own,
            (own.Gossip as ClusteredTransport)?.Silos,
            all.GetRequiredService<FeedReceiver>,
            NetworkOf(all),
            all.GetRequiredService<LocalReplica>(),
            all.GetRequiredService<DutyRunner>(),
            all.GetRequiredService<TimeProvider>());
        return own with { Gossip = peers, Sync = peers };
    }

    private static PeerNetwork NetworkOf(IServiceProvider all) => all.GetRequiredService<PeerNetwork>();

    private static PeerNetwork Create(IServiceProvider all, PeerOptions options)
    {
        RollupGrains grains = all.GetRequiredService<RollupGrains>();
        OwnPorts own = new(
            all.GetRequiredService<IValidators>(),
            new GrainChunkTallies(grains),
            all.GetRequiredService<GrainSlotTallies>(),
            ActivatorUtilities.CreateInstance<GrainArchive>(all),
            all.GetRequiredService<ISlasher>(),
            ActivatorUtilities.CreateInstance<GrainBatchSigners>(all),
            all.GetRequiredService<IBlobShelf>());
        return new PeerNetwork(
            options,
            own,
            all.GetRequiredService<RollupSettings>(),
            all.GetRequiredService<PipelineOptions>(),
            all.GetRequiredService<LocalReplica>(),
            all.GetRequiredService<IValidatorKeys>(),
            all.GetRequiredService<Residents>(),
            all.GetRequiredService<ICommittees>(),
            all.GetRequiredService<SiloTurns>(),
            all.GetRequiredService<AlarmRegistry>(),
            SiloMeter.Of(all),
            all.GetService<MemoryBudget>(),
            all.GetRequiredService<DutyScope>() with { Logger = all.GetRequiredService<ILogger<PeerNetwork>>() });
    }
}
