using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.L1.Client;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;

namespace Cloud.Replica.Blocks;

/// <summary>A rollup's chain as L1 and blobs alone give it.</summary>
public static class RebuiltRollup
{
    /// <summary>Makes a follower.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="client">L1.</param>
    /// <param name="blobs">Where blobs are read.</param>
    /// <param name="world">The state that a follower left, or that of block 0 (<see cref="OpenWorld"/>).</param>
    /// <param name="senders">Senders that are known already.</param>
    /// <param name="time">The clock.</param>
    /// <param name="genesisHash">What the first checkpoint names as its parent.</param>
    /// <returns>The follower, which has read nothing yet.</returns>
    public static Follower Follow(
        RollupDeployment deployment, IL1Client client, IBlobSource blobs, WorldState world, SenderCache senders,
        TimeProvider time, Hash256 genesisHash = default)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        GenesisConfig genesis = deployment.Genesis;
        WatcherOptions watching = WatcherOptionsOf(deployment, genesisHash);
        return new Follower(
            new RollupWatcher(client, watching with { FirstBlock = FollowerOrigin.FirstL1BlockOf(world) }),
            ReaderOf(genesis, client, blobs),
            world,
            RulesOf(genesis, client),
            new ChunkVerifier(senders, time, 1),
            OptionsOf(deployment),
            time);
    }

    /// <summary>Makes a follower that shares a watcher, and resumes at the checkpoint on disk.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="watcher">L1. It stores the place of one follower.</param>
    /// <param name="blobs">Where blobs are read.</param>
    /// <param name="world">Where the state is kept, from <see cref="OpenWorld"/>.</param>
    /// <param name="senders">Senders that are known already.</param>
    /// <param name="time">The clock.</param>
    /// <returns>The follower.</returns>
    public static Follower Follow(
        RollupDeployment deployment,
        StoredWatcher watcher,
        IBlobSource blobs,
        WorldState world,
        SenderCache senders,
        TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        ArgumentNullException.ThrowIfNull(watcher);
        return new Follower(
            watcher,
            ReaderOf(deployment.Genesis, watcher, blobs),
            world,
            RulesOf(deployment.Genesis, watcher.Client),
            new ChunkVerifier(senders, time, 1),
            OptionsOf(deployment),
            time);
    }

    /// <summary>Makes a node's follower, which shares the replica's state and resumes at its bookmark.</summary>
    internal static Follower Follow(
        RollupDeployment deployment,
        StoredWatcher watcher,
        IBlobSource blobs,
        IVerifiedChain replica,
        SenderCache senders,
        TimeProvider time) => new(
            watcher,
            new SharedState(replica, new FollowerBookmarks(watcher)),
            ReaderOf(deployment.Genesis, watcher, blobs),
            RulesOf(deployment.Genesis, watcher.Client),
            new ChunkVerifier(senders, time, 1),
            OptionsOf(deployment),
            time);

    /// <summary>Makes a follower from block 0 that takes L1's events from a watcher's disk.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="watcher">Has the events since the deployment, or is reading them.</param>
    /// <param name="blobs">Where blobs are read.</param>
    /// <param name="world">Where the state is kept, from <see cref="OpenWorld"/>.</param>
    /// <param name="time">The clock.</param>
    /// <returns>The follower.</returns>
    public static Follower FollowHistory(
        RollupDeployment deployment, StoredWatcher watcher, IBlobSource blobs, WorldState world, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        ArgumentNullException.ThrowIfNull(watcher);
        return Follower.OfHistory(
            watcher,
            ReaderOf(deployment.Genesis, watcher, blobs),
            world,
            RulesOf(deployment.Genesis, watcher.Client),
            new ChunkVerifier(new SenderCache(), time, 1),
            OptionsOf(deployment),
            time);
    }

    /// <summary>The settings of a rollup's watcher.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="genesisHash">What the first checkpoint names as its parent.</param>
    /// <returns>The settings.</returns>
    public static WatcherOptions WatcherOptionsOf(RollupDeployment deployment, Hash256 genesisHash = default)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        return new WatcherOptions
        {
            Rollup = deployment.Genesis.Rollup,
            GenesisHash = genesisHash,
            DeploymentBlock = deployment.DeploymentBlock,
            EpochSlots = (ulong)deployment.Genesis.Committee.SlotsPerEpoch,
        };
    }

    /// <summary>The settings of a node's watcher. After a snapshot, it reads L1 only from there on.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="replica">The replica's chain.</param>
    /// <returns>The settings.</returns>
    public static WatcherOptions WatcherOptionsOf(RollupDeployment deployment, DiskChainStorage replica)
    {
        ArgumentNullException.ThrowIfNull(replica);
        return WatcherOptionsOf(deployment) with { FirstBlock = FollowerOrigin.FirstL1BlockOf(replica.World) };
    }

    /// <summary>Opens a follower's state; a new one begins with block 0.</summary>
    /// <param name="folder">Its folder.</param>
    /// <param name="genesis">The rollup.</param>
    /// <returns>The state, to be disposed.</returns>
    public static WorldState OpenWorld(string folder, GenesisConfig genesis)
    {
        WorldState world = WorldState.Open(folder, new WorldStateOptions());
        if (world.IsNew)
        {
            GenesisWorld.Fill(world, genesis);
        }

        return world;
    }

    private static CheckpointReader ReaderOf(GenesisConfig genesis, IL1Client client, IBlobSource blobs) =>
        new(client, blobs, new SigningDomains(genesis.Context), (uint)genesis.Committee.SlotsPerEpoch);

    private static CheckpointReader ReaderOf(GenesisConfig genesis, StoredWatcher watcher, IBlobSource blobs) =>
        new(watcher, blobs, new SigningDomains(genesis.Context), (uint)genesis.Committee.SlotsPerEpoch);

    private static BlockRules RulesOf(GenesisConfig genesis, IL1Client client) =>
        new(genesis, ConsensusTimetable.Create(genesis.Timing).OrThrow())
        {
            Governance = new GovernanceWatch(client, genesis.Rollup, genesis.Chain),
        };

    private static FollowerOptions OptionsOf(RollupDeployment deployment) => new()
    {
        Genesis = GenesisBlock.HeaderOf(deployment.Genesis, deployment.GenesisStateRoot),
        MaxChunks = deployment.Genesis.Timing.MaxChunksPerSlot,
        Transactions = new TransactionRules { ChainId = deployment.Genesis.Chain.ChainId, AllowDeposits = true },

        // An epoch's proof is final long before that many blocks follow it. More would slow a restart.
        MaxUnprovenBlocks = 4096,
    };
}
