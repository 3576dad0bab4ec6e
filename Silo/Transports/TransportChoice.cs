using Cloud.Consensus.Cluster;
using Cloud.Consensus.Ports;
using Cloud.Grains.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cloud.Silo.Transports;

/// <summary>The transport of a process, with the options that go with it. Nothing else tells modes apart.</summary>
internal sealed class TransportChoice
{
    // Streams lose what a silo had when it died.
    private static readonly TimeSpan DefaultResend = TimeSpan.FromSeconds(3);

    private readonly PipelineOptions _options;
    private readonly Action<IServiceCollection> _add;

    private TransportChoice(PipelineOptions options, Action<IServiceCollection> add) =>
        (_options, _add) = (options, add);

    /// <summary>One process holds the whole committee.</summary>
    internal static TransportChoice Local(PipelineOptions options) =>
        new(options, static services => services.AddSingleton<ITransport, LocalTransport>());

    /// <summary>The silos of one operator share grain storage, and take over each other's validators.</summary>
    internal static TransportChoice Clustered(PipelineOptions options) => new(
        options.ResendTransactionsAfter > TimeSpan.Zero
            ? options
            : options with { ResendTransactionsAfter = DefaultResend },
        AddSpreadingCluster);

    /// <summary>The transport that the mode flags of the options ask for. Only this method reads them.</summary>
    internal static TransportChoice Of(PipelineOptions options) => options switch
    {
        { IsAlone: true, HasOtherSilos: false } => Local(options),
        { SpreadsValidators: true } => new(options, AddSpreadingCluster),
        _ => new(options, AddCluster),
    };

    /// <summary>Adds the <see cref="ITransport"/> and the <see cref="PipelineOptions"/>.</summary>
    internal void AddTo(IServiceCollection services) => _add(services.AddSingleton(_options));

    private static void AddCluster(IServiceCollection services)
    {
        services.TryAddSingleton<IDeathNotices, OrleansDeathNotices>();
        services.AddSingleton<ITransport, ClusteredTransport>();
    }

    private static void AddSpreadingCluster(IServiceCollection services) =>
        AddCluster(services.AddSingleton<ValidatorSpread>());
}
