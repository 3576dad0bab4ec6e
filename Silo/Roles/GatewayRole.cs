using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Silo.Keys;
using Cloud.Silo.Operating;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Roles;

/// <summary>A process of a cluster that serves users, and holds no key.</summary>
/// <param name="hasGenesisValidators">Whether its cluster hosts the rollup's first validators.</param>
internal sealed class GatewayRole(bool hasGenesisValidators) : NodeRole
{
    public override NodeKeys KeysOf(RollupDeployment deployment) => new(
        new SiloValidatorKeys([], null, deployment.Genesis.Batches?.BlsKeys ?? [])
        {
            Assumed = hasGenesisValidators ? deployment.FoundersValidators : null,
        });

    public override ImmutableArray<Address> ExpectedOf(RollupDeployment deployment) =>
        hasGenesisValidators ? deployment.FoundersValidators : [];

    public override void AddOperating(
        IServiceCollection services, OperatingServices operating, RollupDeployment deployment, SiloOptions silo) =>
        operating.AddClustered(services, cipher: null, isGateway: true);
}
