using Cloud.Consensus.Cluster;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Network.Links;
using Cloud.Silo.Logs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cloud.Silo.Transports;

/// <summary>The transport of a process, with the options that go with it. Nothing else tells modes apart.</summary>
internal sealed class TransportChoice
{
    // Streams lose what a silo had when it died.
    private static readonly TimeSpan DefaultResend = TimeSpan.FromSeconds(3);

    private readonly Action<IServiceCollection> _add;
    private readonly PeerOptions? _peers;

    private TransportChoice(PipelineOptions options, Action<IServiceCollection> add, PeerOptions? peers = null) =>
        (Options, _add, _peers) = (options, add, peers);

    internal PipelineOptions Options { get; }

    /// <summary>One process holds all validators of the installation.</summary>
    internal static TransportChoice Local(PipelineOptions options) =>
        new(options, static services => services.AddSingleton<LocalTransport>());

    /// <summary>The silos of one operator share grain storage, and take over each other's validators.</summary>
    internal static TransportChoice Clustered(PipelineOptions options) => new(
        options.ResendTransactionsAfter > TimeSpan.Zero
            ? options
            : options with { ResendTransactionsAfter = DefaultResend },
        AddSpreadingCluster);

    /// <summary>A cluster that moves no validator and keeps its options, so that a test decides about both.</summary>
    internal static TransportChoice Unbalanced(PipelineOptions options) => new(options, AddCluster);

    /// <summary>The same, as one installation among others. It adds an <see cref="IPeerRouter"/> for links.</summary>
    internal TransportChoice WithPeers(PeerOptions peers) => new(Options, _add, peers);

    /// <summary>Adds the <see cref="TransportPorts"/> and the <see cref="PipelineOptions"/>, after the ports.</summary>
    internal void AddTo(IServiceCollection services)
    {
        _add(services.AddSingleton(Options));
        if (_peers is null)
        {
            services.AddSingleton(OwnPortsOf);
            return;
        }

        services.AddPeers(_peers);
        services.AddSingleton(static all => PeerServices.Wrap(OwnPortsOf(all), all));
    }

    private static TransportPorts OwnPortsOf(IServiceProvider all) => all.GetService<LocalTransport>() is { } local
        ? TransportPorts.Of(local)
        : TransportPorts.Of(all.GetRequiredService<ClusteredTransport>());

    private static void AddCluster(IServiceCollection services)
    {
        services.TryAddSingleton<IDeathNotices, OrleansDeathNotices>();
        services.TryAddSingleton<ILogStore, GrainLogStore>();
        services.AddSingleton<ClusteredTransport>();
    }

    private static void AddSpreadingCluster(IServiceCollection services) =>
        AddCluster(services.AddSingleton<ValidatorSpread>());
}
