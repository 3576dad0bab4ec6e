using Cloud.Builder;
using Cloud.Deployment.Folders;
using Cloud.Silo.Keys;
using Cloud.Silo.Peering;
using Cloud.Silo.Rollups;

namespace Cloud.Silo.Roles;

/// <summary>The one place that reads a process's role. All others get a <see cref="NodeRole"/> or a value.</summary>
/// <param name="participation">How its installation takes part in the rollup.</param>
/// <param name="silo">Says what the process does in its installation's cluster.</param>
internal sealed class RoleChoice(Participation participation, SiloOptions silo)
{
    /// <summary>Whether it looks for the keys that the settings name.</summary>
    /// <remarks>In a cluster inside one process the gateway deploys the rollup, and needs them for that.</remarks>
    public bool FindsNamedKeys => HostsGrains(silo) || silo.AddProviders is not null;

    /// <summary>Whether its start can wait for L1.</summary>
    /// <remarks>A gateway follows L1 only once it has a silo. Inside one process those start after it.</remarks>
    public bool CanSyncAtStart => HostsGrains(silo) || silo.AddProviders is null;

    /// <summary>Whether its installation has deployed the rollup.</summary>
    public bool IsFounder => participation == Participation.Founder;

    private bool IsFollower => participation == Participation.Follower;

    /// <summary>Whether validators, the publisher and the rollup's other grains can run in a process.</summary>
    public static bool HostsGrains(SiloOptions silo) => silo.Role != SiloRole.Gateway;

    /// <summary>Whether a process has a gateway. Otherwise it only answers health checks and gives metrics.</summary>
    public static bool ServesUsers(SiloOptions silo) => silo.Role != SiloRole.Silo;

    /// <summary>Whether an installation gets its rollup from a peer.</summary>
    public static bool NeedsPeer(Participation participation) => participation != Participation.Founder;

    /// <summary>What a process says once it has started; null for nothing.</summary>
    public static string? Describe(Participation participation) => participation switch
    {
        Participation.Member => "running as a member of the committee",
        Participation.Follower => "running as a follower",
        _ => null,
    };

    /// <summary>The role of a process of the installation that deployed the rollup.</summary>
    public static NodeRole OfFounder(RollupKeys? keys) =>
        keys is null ? new GatewayRole(hasGenesisValidators: true) : new FounderRole(keys);

    /// <summary>Chooses the role, and opens the data folder's keys only if it has any.</summary>
    public NodeRole Choose(Lazy<RollupKeys> keys, HostKeys named) => participation switch
    {
        Participation.Founder => OfFounder(HostsGrains(silo) ? keys.Value : null),
        Participation.Follower => named.Watchtower is { } key ? new WatchtowerRole(key) : new FollowerRole(),
        _ => HostsGrains(silo) ? new MemberRole(keys.Value) : new GatewayRole(hasGenesisValidators: false),
    };

    /// <summary>Only a founder gets new validators' keys: those of a member come with their stake.</summary>
    public int CountNewValidators(RollupPlan plan) => participation == Participation.Founder ? plan.CommitteeSize : 0;

    /// <summary>Finds the rollup in the data folder or at a peer; null for a founder that has to deploy one.</summary>
    /// <exception cref="RollupStartException">The options, the folder, the peers and L1 do not fit.</exception>
    public async Task<RollupDeployment?> FindRollupAsync(
        PeerStart start, RollupDeployment? found, HostKeys named, CancellationToken token) => participation switch
        {
            Participation.Founder => start.CheckOwn(found),
            Participation.Follower => await start.FollowAsync(found, token).ConfigureAwait(false),
            _ => await start.JoinAsync(found, needsKeyFile: HostsGrains(silo) && !named.NamesValidators, token)
                .ConfigureAwait(false),
        };

    /// <summary>Says why the role cannot have such a builder; null if it can.</summary>
    public string? FindFault(BuilderSettings builder) => builder.FindFault(IsFollower);

    /// <exception cref="RollupStartException">The role cannot have such keys.</exception>
    public void Check(KeySettings named)
    {
        if (named.Watchtower.Length > 0 && !IsFollower)
        {
            throw new RollupStartException(
                $"{KeySettings.Section}:{nameof(KeySettings.Watchtower)} is for a follower, and this node is none.",
                "Start a watchtower with --follow URL, or remove the setting: a member's keeper has the same duties.");
        }
    }

    /// <exception cref="RollupStartException">The role cannot have the grain storage of the settings.</exception>
    public void CheckStorage()
    {
        if (IsFollower && silo.IsClustered)
        {
            throw new RollupStartException(
                $"A follower is one process without a database, and Silo:GrainStorage is {silo.GrainStorage}.",
                "Remove that setting and Silo:StorageConnection, and start as many followers as you need.");
        }
    }
}
