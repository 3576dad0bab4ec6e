using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Duties.Alarms;
using Cloud.Duties.Memory;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Transactions;
using Cloud.Legacy;
using Cloud.Migrations;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Publishing;
using Cloud.Silo.Keys;
using Cloud.Silo.Publishing;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Microsoft.Extensions.Hosting;

namespace Cloud.Silo.Hosting;

/// <summary>Everything of a rollup that a process with a silo runs: replica, committee, publisher, keeper, prover and follower, on durable storage. It outlives the host that it is added to.</summary>
public sealed class RollupNode : IAsyncDisposable
{
    /// <summary>Folder of the chain in the data folder.</summary>
    internal const string ReplicaFolder = "replica";

    private const string ForksFile = "forks";

    private RollupNode(NodeRole role, NodeParts parts) => (Role, Parts) = (role, parts);

    /// <summary>The process's replica.</summary>
    public ReplicaNode Replica => Parts.Replica;

    /// <summary>The rollup's alarms in this process. The host's services have them too.</summary>
    public AlarmRegistry Alarms => Parts.Alarms;

    /// <summary>Addresses of the validators whose keys this process, or its cluster, holds.</summary>
    public ImmutableArray<Address> Validators => Parts.Keys.Known;

    /// <summary>Blobs of posted checkpoints.</summary>
    public BlobArchive Blobs => Parts.Blobs;

    internal NodeRole Role { get; }

    internal NodeParts Parts { get; }

    /// <summary>Opens what the data folder holds, or starts with an empty one.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="keys">Its keys; null for a process that only follows, such as a gateway of a cluster.</param>
    /// <param name="client">L1.</param>
    /// <param name="options">What this process decides by itself.</param>
    /// <param name="time">The clock.</param>
    /// <returns>The node, to be disposed after the host.</returns>
    /// <exception cref="StorageException">The folder is in use, damaged, full, or of another rollup.</exception>
    public static Task<RollupNode> OpenAsync(RollupDeployment deployment, RollupKeys? keys, IL1Client client, RollupNodeOptions options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        new FolderMigration(options.DataFolder).Run();
        return OpenAsAsync(RoleChoice.OfFounder(keys), deployment, client, options, time);
    }

    /// <summary>Takes one more validator's key, which signs from the next slot on in which the validator has duties.</summary>
    /// <param name="validator">The key.</param>
    public void Add(IL1Signer validator) => Parts.Keys.Add(validator);

    /// <summary>Adds the node to a host: the silo, the pipeline in it, and what runs beside it.</summary>
    /// <param name="builder">The host. Its clock has to be the node's.</param>
    /// <param name="silo">Options of the silo.</param>
    public void AddTo(IHostApplicationBuilder builder, SiloOptions silo)
    {
        ArgumentNullException.ThrowIfNull(builder);
        new NodeServices(Parts, Role, silo).AddTo(builder);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Parts.DisposeAsync();

    /// <summary>Opens the node for a role.</summary>
    internal static async Task<RollupNode> OpenAsAsync(
        NodeRole role, RollupDeployment deployment, IL1Client client, RollupNodeOptions options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        ArgumentNullException.ThrowIfNull(options);
        OlderContracts.Register();
        options = options with { Alarms = options.Alarms ?? new AlarmRegistry(time) };
        string folder = options.DataFolder;

        // The first proofs of a process take seconds where the machine is busy, and the first checkpoint has a deadline.
        Task ready = options.OmitsBlobProofs
            ? Task.CompletedTask
            : Task.Run(static () => BlobSidecarBuilder.Build([new byte[BlobSidecar.BlobLength]], parallelism: 1));
        GenesisConfig genesis = deployment.Genesis;

        // After a failure the journal is replayed with the stored forks, and new blocks wait for the next reading.
        GovernanceWatch governance = new(client, genesis.Rollup, genesis.Chain, Path.Combine(folder, ForksFile))
        {
            KeepsFixedUntil = genesis.Backlog is not null,
        };
        L1Failure? unread = null;
        if (options.StartsWithoutL1)
        {
            governance.Recall();
        }
        else
        {
            unread = await governance.RefreshAsync().ConfigureAwait(false);
        }

        if (deployment.Contract.IsGoverned && !governance.KnowsForks
            && Directory.Exists(Path.Combine(folder, ReplicaFolder)))
        {
            throw new RollupStartException(
                $"The file {Path.Combine(folder, ForksFile)} is missing or damaged, and L1 does not give the forks. "
                    + (unread?.Message ?? "No endpoint answers."),
                "Start again when L1 answers. The node then writes the file anew.");
        }

        ReplicaNode replica = await ReplicaNode.OpenAsync(
            genesis,
            new ReplicaOptions
            {
                DataFolder = Path.Combine(folder, ReplicaFolder),
                TermPath = Path.Combine(folder, "term"),
                Budgets = RollupStagger.Of(genesis, options).Apply(options.BudgetsFor(genesis.Timing)),
                LongestRest = options.LongestRest,
                BlockHistory = options.BlockHistory,
                State = new WorldStateOptions { HistoryBlocks = options.StateHistory },
                HoldsHistory = true,
                RequiresJournal = true,
                Pool = new PoolOptions { MaxBacklog = RollupCapacity.BacklogOf(genesis) },
                Feed = role.Feed,
                ForcedAfter = genesis.Backlog is null && deployment.Contract.HasPortal && !options.StartsWithoutL1
                    ? await new L1Check(client).ForcedAfterAsync(genesis.Rollup).ConfigureAwait(false)
                    : null,
                Chain = new ReplicaOptions().Chain with
                {
                    Late = deployment.Late,
                    AwaitsParent = deployment.Contract.AwaitsParent,
                },
            },
            new()
            {
                Time = time,
                Alarms = options.Alarms,
                Governance = governance,
                Builder = options.Builder,
                Memory = MemoryBudget.Process,
            })
            .ConfigureAwait(false);
        IPublicationStore? publications = null;
        try
        {
            NodeKeys keys = role.KeysOf(deployment);
            publications = keys.Publisher is null ? null
                : options.SharesStorage ? new GrainPublicationStore(genesis.Rollup)
                : LmdbPublicationStore.Open(Path.Combine(folder, "publications"));
            await ready.ConfigureAwait(false);
            return new RollupNode(role, new NodeParts(deployment, keys, client, options, time, replica, publications));
        }
        catch
        {
            (publications as IDisposable)?.Dispose();
            await replica.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
