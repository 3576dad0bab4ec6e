using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.L1.Client;
using Cloud.Settlement.Keeping;
using Cloud.Silo.Peering;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Roles;

/// <summary>An installation with validators in another operator's rollup. It takes turns for the upkeep.</summary>
internal sealed class MemberRole(RollupKeys keys) : SigningRole(keys)
{
    public override Task CheckKeysAsync(
        PeerStart start, RollupDeployment? found, IL1Client? l1, CancellationToken cancellationToken) =>
        start.CheckValidatorsAsync(Keys, found!.Genesis.Rollup, l1, cancellationToken);

    protected override void AddDuties(IServiceCollection services, NodeParts node, NodeDuties duties)
    {
        UpkeepTurn turn = new(node.Clock, (uint)node.Deployment.Genesis.Timing.L1Slot.TotalSeconds);
        duties.AddRepayments(services, (keeper, _, head, token) =>
            keeper.PlanForOwnAsync(node.Keys.Signers, PayingKeysOf(node.Options), head, token));
        duties.AddPoster(services);
        duties.AddRollCall(services, expected: []);
        duties.AddUpkeep(services, view =>
            turn.IsOf(node.Keys.Known, view.Head.Timestamp, epoch => view.State.Committees.GetValueOrDefault(epoch)));
    }
}
