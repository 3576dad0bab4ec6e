using System.Collections.Immutable;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Deployment;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Roles;

/// <summary>The installation that deployed the rollup. It has every duty on L1, at all times.</summary>
internal sealed class FounderRole(RollupKeys keys) : SigningRole(keys)
{
    public override ImmutableArray<Address> ExpectedOf(GenesisConfig genesis) => genesis.Validators;

    protected override void AddDuties(IServiceCollection services, NodeParts node, NodeDuties duties)
    {
        // The treasury refills the founder's keys, and pays nobody else for this.
        duties.AddFeeCollection(services);
        duties.AddPoster(services);
        duties.AddRollCall(services, ExpectedOf(node.Deployment.Genesis));
        duties.AddUpkeep(services, hasTurn: static _ => true);
    }
}
