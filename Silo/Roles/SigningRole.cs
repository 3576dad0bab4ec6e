using Cloud.Deployment.Folders;
using Cloud.Replica.Feed;
using Cloud.Silo.Keys;
using Cloud.Silo.Operating;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Roles;

/// <summary>What founder and member share: validators, a publisher, a keeper and a prover.</summary>
internal abstract class SigningRole(RollupKeys keys) : NodeRole
{
    public sealed override bool Signs => true;

    public sealed override FeedOptions Feed => new();

    protected RollupKeys Keys => keys;

    public sealed override NodeKeys KeysOf(RollupDeployment deployment) =>
        new(ValidatorsOf(deployment.Genesis, keys.Signers, keys.Keeper), keys.Publisher, keys.Prover);

    public sealed override (string, Address)[] PayersOf(RollupNodeOptions options) =>
    [
        ("publisher", keys.Publisher.Address),
        ("keeper", keys.Keeper.Address),
        ("prover", (options.Prover ?? keys.Prover).Address),
    ];

    public sealed override void AddTo(IServiceCollection services, NodeParts node, SiloOptions silo)
    {
        if (node.Options.DoesL1Duties)
        {
            AddDuties(services, node, new NodeDuties(node, silo, keys.Keeper, spare: keys.Prover));
        }
    }

    public sealed override void AddOperating(
        IServiceCollection services, OperatingServices operating, RollupDeployment deployment, SiloOptions silo)
    {
        if (silo.IsClustered)
        {
            // The deployment does not name its keeper, but the prover is from the same key file.
            ValidatorKeyCipher cipher = new(keys.Keeper, keys.Prover.Address == deployment.Prover);
            operating.AddClustered(services, cipher, RoleChoice.ServesUsers(silo));
        }
        else
        {
            operating.AddAlone(services);
        }
    }

    protected abstract void AddDuties(IServiceCollection services, NodeParts node, NodeDuties duties);
}
