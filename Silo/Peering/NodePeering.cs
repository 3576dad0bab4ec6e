using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Duties.Memory;
using Cloud.Gateway.Eth;
using Cloud.Gateway.Health;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Network.Links;
using Cloud.Network.Sockets;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Joining;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Peering;

/// <summary>Sets up a node's links to other installations, and what it reads from them over HTTP.</summary>
/// <param name="settings">Settings without a fault.</param>
/// <param name="named">The URLs of <c>--join</c> or <c>--follow</c>.</param>
/// <param name="connect">See <see cref="PeerUrl.Connect"/>.</param>
internal sealed class NodePeering(
    PeerSettings settings,
    IEnumerable<Uri> named,
    Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? connect = null) : IDisposable
{
    /// <summary>The peers that the node dials.</summary>
    internal ImmutableArray<PeerClient> Clients { get; } =
    [
        .. named.Concat(settings.ReadUrls()).Select(url => new PeerUrl(url!) { Connect = connect })
            .DistinctBy(static url => url.Name)
            .Select(static url => new PeerClient(url, TimeProvider.System)),
    ];

    /// <summary>The setting for the time that the network takes; null for none.</summary>
    internal TimeSpan? Propagation => settings.Propagation;

    public void Dispose()
    {
        foreach (PeerClient client in Clients)
        {
            client.Dispose();
        }
    }

    internal IBlobSource BlobsAfter(IBlobSource beacon) => new PeerBlobSource(beacon, Clients);

    internal PeerOptions OptionsOf(RollupDeployment deployment, IL1Client l1) => new()
    {
        Genesis = PeerDescription.GenesisHashOf(deployment),
        Dials = !Clients.IsEmpty,
        MaxFollowers = settings.MaxFollowers,
        IsRegistered = async (key, cancellationToken) =>
            await RegisteredValidator.ReadAsync(l1, deployment.Genesis.Rollup, key, cancellationToken)
                .OrDefaultAsync().ConfigureAwait(false) is { Status: not RegistrationStatus.None },
    };

    /// <summary>Call it after the silo is added, so that the dialer starts after it and stops before it.</summary>
    internal void AddTo(IServiceCollection services, bool isFollower)
    {
        services.AddSingleton(all => ActivatorUtilities.CreateInstance<NodeStanding>(all, isFollower));
        services.AddSingleton<INodeStanding>(static all => all.GetRequiredService<NodeStanding>());
        services.AddSingleton(
            static all => new PeerMemory((all.GetService<MemoryBudget>() ?? MemoryBudget.Process)[MemoryPart.Peers]));
        services.AddHealthChecks().AddCheck<PeerHealthCheck>("peers", tags: [HealthEndpoints.ReadyTag]);
        if (!Clients.IsEmpty)
        {
            IReadOnlyList<PeerUrl> urls = [.. Clients.Select(static client => client.Url)];
            services.AddDuties(all => ActivatorUtilities.CreateInstance<PeerDialer>(all, urls));
        }
    }

    /// <summary>Maps <c>/peer</c> on a gateway.</summary>
    internal void Map(WebApplication gateway, RollupDeployment deployment, BlobArchive blobs, RestTime rest)
    {
        if (settings.Accepts)
        {
            PeerDoor door = ActivatorUtilities.CreateInstance<PeerDoor>(gateway.Services);
            PeerEndpoint endpoint = ActivatorUtilities.CreateInstance<PeerEndpoint>(gateway.Services, settings, door);
            gateway.MapGet("/peer", endpoint.HandleAsync);
            ActivatorUtilities.CreateInstance<PeerFiles>(gateway.Services, deployment, blobs, door, rest).Map(gateway);
        }
    }
}
