using Cloud.L1.Keys;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Roles;

/// <summary>A follower with a funded key. It sends evidence, and posts locked checkpoints that L1 lacks.</summary>
internal sealed class WatchtowerRole(IL1Signer key) : FollowerRole
{
    public override (string, Address)[] PayersOf(RollupNodeOptions options) => [("watchtower", key.Address)];

    public override void AddTo(IServiceCollection services, NodeParts node, SiloOptions silo)
    {
        base.AddTo(services, node, silo);
        new NodeDuties(node, silo, key, spare: null).AddWatching(services);
    }
}
