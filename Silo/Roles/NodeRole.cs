using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.L1.Client;
using Cloud.L1.Keys;
using Cloud.Replica.Feed;
using Cloud.Silo.Keys;
using Cloud.Silo.Operating;
using Cloud.Silo.Peering;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Roles;

/// <summary>What a role adds to the services that every node has. The defaults are for a node without keys.</summary>
internal abstract class NodeRole
{
    /// <summary>Whether it has validators' keys, or can be given some.</summary>
    public virtual bool Signs => false;

    /// <summary>Whether it has the chain only from its peers, and so is not ready without them.</summary>
    public virtual bool DependsOnPeers => false;

    /// <summary>
    /// It waits longer for flashblocks that a dying silo sent to others only: its readers want all, and no quorum waits
    /// for it.
    /// </summary>
    public virtual FeedOptions Feed => new() { SealedPatience = TimeSpan.FromSeconds(2) };

    public virtual NodeKeys KeysOf(RollupDeployment deployment) => new(ValidatorsOf(deployment.Genesis, [], null));

    /// <summary>The validators that its installation must host, even if no process has their keys.</summary>
    public virtual ImmutableArray<Address> ExpectedOf(RollupDeployment deployment) => [];

    /// <summary>The keys whose balances are watched, by name.</summary>
    public virtual (string, Address)[] PayersOf(RollupNodeOptions options) => [];

    /// <summary>The addresses of those keys, each once.</summary>
    public ImmutableArray<Address> PayingKeysOf(RollupNodeOptions options) =>
        [.. PayersOf(options).Select(static payer => payer.Item2).Distinct()];

    /// <summary>Refuses a start with keys that the rollup does not know.</summary>
    /// <param name="start">Makes the checks.</param>
    /// <param name="found">The data folder's rollup; null before a deployment.</param>
    /// <param name="l1">L1; null while it does not answer.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    public virtual Task CheckKeysAsync(
        PeerStart start, RollupDeployment? found, IL1Client? l1, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    /// <summary>Adds its own services, which start after the shared ones and stop before them.</summary>
    public virtual void AddTo(IServiceCollection services, NodeParts node, SiloOptions silo)
    {
    }

    /// <summary>Adds what stands behind its operator API.</summary>
    public virtual void AddOperating(
        IServiceCollection services, OperatingServices operating, RollupDeployment deployment, SiloOptions silo)
    {
    }

    protected static SiloValidatorKeys ValidatorsOf(
        GenesisConfig genesis, IEnumerable<IL1Signer> signers, IL1Signer? local) =>
        new(signers, local, genesis.Batches?.BlsKeys ?? []);
}
