using Cloud.Consensus.Ports;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Roles;

/// <summary>A process without keys that executes and serves the chain of its peers.</summary>
internal class FollowerRole : NodeRole
{
    public sealed override bool DependsOnPeers => true;

    public override void AddTo(IServiceCollection services, NodeParts node, SiloOptions silo) =>
        services.AddSingleton<IPublisher, NoPublisher>();
}
