using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Duties;
using Cloud.Gateway.Status;
using Cloud.Grains.Chunks;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Validators;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Rollups;
using Cloud.Silo.Admission;
using Cloud.Silo.Books;
using Cloud.Silo.Clustering;
using Cloud.Silo.Governance;
using Cloud.Silo.Health;
using Cloud.Silo.Pipeline;
using Cloud.Silo.Providers;
using Cloud.Silo.Repair;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Cloud.Silo.Tenants;
using Cloud.Silo.Transports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace Cloud.Silo.Hosting;

/// <summary>Adds the services that every role has to a host, and then lets the role add its own.</summary>
/// <remarks>Services start in the order of these calls, and stop in reverse.</remarks>
internal sealed class NodeServices(NodeParts node, NodeRole role, SiloOptions silo)
{
    private readonly ContractCommittees _committees = new(node.DrawDepth);

    private GenesisConfig Genesis => node.Deployment.Genesis;

    public void AddTo(IHostApplicationBuilder builder)
    {
        AddChain(builder.Services);
        builder.UseOrleans(AddSilo);
        AddWatches(builder.Services);
        role.AddTo(builder.Services, node, silo);
    }

    private void AddChain(IServiceCollection services)
    {
        services.AddSingleton(node.Replica);
        services.AddSingleton(new HeldChunks(node.Replica.Memory.OpenHistory()));
        services.AddSingleton(node.Alarms);
        if (node.Publisher is not null)
        {
            services.AddSingleton(node.Publisher);
            services.AddSingleton(node.Publisher.Queue);
            services.AddSingleton(node.Urgency);
        }

        services.AddSingleton(node.Client);
        services.AddSingleton(services => node.OpenL1(services, _committees));
        services.AddSingleton(services => new ReplicaLocks(
            node.Replica,
            services.GetRequiredService<RollupGrains>(),
            services.GetRequiredService<RollupL1>(),
            node.Clock,
            node.Publisher?.Queue,
            node.Blobs,
            node.Deployment.Contract));
        services.AddSingleton<ILatePublications>(static services => services.GetRequiredService<ReplicaLocks>());
        services.AddSingleton<ICertificateSource, TallyCertificates>();
        node.Posting.AddPackerTo(services);

        // L1 is followed before the silo starts, and until it has stopped.
        services.AddDuties<RollupL1Service>();
        services.AddDuties(services => new HistoryBackfill(
            node.Deployment,
            services.GetRequiredService<RollupL1>().Watcher,
            NodeSnapshots.LogsOf(node.Options.Archive?.Store, node.Options.Peering?.Clients ?? []),
            node.Blobs,
            node.Replica.Disk!,
            Path.Combine(node.Replica.Options.DataFolder, "backfill"),
            node.Alarms,
            node.Time,
            services.GetRequiredService<ILogger<HistoryBackfill>>()));
        services.AddDuties(services => new HistoryHorizon(
            node.Deployment,
            node.Replica,
            node.Replica.Disk!,
            services.GetRequiredService<RollupL1>().Watcher,
            node.Time));
        services.AddSingleton(new StatusFolder(Path.Combine(node.Options.DataFolder, "status")));
        if (node.Options.Archive is { } archive)
        {
            services.AddSingleton(archive).AddSingleton<ILockArchive>(archive);
            services.AddLoops(_ => archive.Loops(node.Replica));
            _ = archive.Lease is { } lease ? services.AddSingleton(lease) : services;
        }

        ProofQueue proofs = new();
        services.AddDuties(services => ActivatorUtilities.CreateInstance<AdmissionService>(
            services,
            proofs,
            () => services.GetService<L1Duties>()?.Followed,
            () => services.GetService<ReportBook>()?.Verified,
            node.Time));
        if (node.Publisher is not null && node.Deployment.Genesis.SlotLimits.Blobs is not null)
        {
            services.AddDuties(services => new EarlyProofsService(
                node.Replica, proofs, node.IsPublisher(services), node.Time));
        }
    }

    private void AddSilo(ISiloBuilder host)
    {
        host.AddPreconfCloud(silo);
        if (silo.IsClustered)
        {
            host.Configure<Orleans.Configuration.SiloOptions>(names => names.SiloName = SiloName.For(Genesis.Rollup));
            host.UseSiloMetadata(KeyHolders.MetadataOf(role.Signs ? node.Keys.Validators : null));
            host.Services.AddSingleton<KeyHolders>();
        }

        TransportChoice transport = ChooseTransport();
        host.AddPipeline(
            node.Settings,
            _committees,
            node.Keys,
            (all, _) =>
            {
                node.Keys.Cluster = all.GetService<KeyHolders>();
                return Task.FromResult(node.Replica);
            },
            static services => services.GetRequiredService<RollupL1>(),
            node.Options.Peering is { } peers
                ? transport.WithPeers(peers.OptionsOf(node.Deployment, node.Client))
                : transport);
    }

    private void AddWatches(IServiceCollection services)
    {
        if (silo.IsClustered)
        {
            services.AddDuties(
                all => ActivatorUtilities.CreateInstance<UnhostedValidators>(all, role.ExpectedOf(node.Deployment)));
        }

        services.AddTenants(node.Options.DataFolder, silo.IsClustered);
        KeyBalances balances = new(role.PayersOf(node.Options), node.Client, node.Alarms);
        OwnAccounts own = new(
            IsFounder: !node.Deployment.IsAdopted,
            role.PayingKeysOf(node.Options),
            recipient => recipient == node.Options.Pipeline.FeeRecipient || node.Keys.Known.Contains(recipient));
        services.AddBooks(node.Sent, balances, own, node.IsPublisher);
        services.AddDuties(all => OpenWatch(all, balances));
        services.AddSingleton(node.Replica.Rules.Governance!).AddDuties<GovernanceService>();
        node.Proving.AddWatchTo(services, node.Clock, node.Replica, silo);
    }

    private TransportChoice ChooseTransport()
    {
        RollupNodeOptions own = node.Options;
        PipelineOptions options = own.Pipeline with
        {
            LongestRest = own.LongestRest,
            SignFrom = Math.Max(own.Pipeline.SignFrom, RollupBackup.SignFrom(own.DataFolder)),
            RepairedBefore = new RepairLog(own.DataFolder).ReplicaRepairedAt is { } repaired
                ? node.Replica.Timetable.Consensus.FirstUnsignedSlotAt(repaired)
                : 0,
        };
        if (own.SharesStorage)
        {
            options = options with { MayStandBy = role.Signs && !RoleChoice.ServesUsers(silo) };
            return TransportChoice.Clustered(options.WithPatience(silo.ProbeInterval * SiloOptions.PatienceInProbes));
        }

        // Alone, nobody has to be missed. Where the chain may rest, and many of its kind are in the process, a few
        // polls in each slot are enough.
        options = RollupStagger.Of(Genesis, own).Apply(options, Genesis.Timing);
        return TransportChoice.Local(
            own.LongestRest > TimeSpan.Zero ? options with { Heartbeat = Genesis.Timing.Slot / 8 } : options);
    }

    private NodeWatch OpenWatch(IServiceProvider services, KeyBalances balances)
    {
        Func<bool> isPublisher = node.IsPublisher(services);
        Func<ulong?> runway = () => isPublisher() ? node.Publisher?.Keys.Min(static key => key.Runway) : null;
        WatchedNode watched = new(node.Replica, node.Alarms, node.Keys, node.Posting.Wait, FindWait);
        return ActivatorUtilities.CreateInstance<NodeWatch>(services, watched, node.Clock, balances, runway);

        string? FindWait() => services.GetRequiredService<AgreementPulse>() is { Now: { } now } pulse
            ? VotingWaits.Describe(now, pulse.UnknownBefore)
            : null;
    }
}
