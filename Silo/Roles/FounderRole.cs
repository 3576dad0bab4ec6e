using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Roles;

/// <summary>The installation that deployed the rollup. It has every duty on L1, at all times.</summary>
internal sealed class FounderRole(RollupKeys keys) : SigningRole(keys)
{
    public override ImmutableArray<Address> ExpectedOf(RollupDeployment deployment) => deployment.FoundersValidators;

    protected override void AddDuties(IServiceCollection services, NodeParts node, NodeDuties duties)
    {
        duties.AddFeeCollection(services);
        duties.AddRepayments(services, static (keeper, treasury, head, token) =>
            keeper.PlanForAllAsync(treasury.Payees.Select(static key => key.Payee.Account), head, token));
        duties.AddPoster(services);
        duties.AddRollCall(services, ExpectedOf(node.Deployment));
        duties.AddUpkeep(services, hasTurn: static _ => true);
    }
}
