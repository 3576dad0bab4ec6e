using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Genesis;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1;
using Cloud.Settlement.Watching;
using Cloud.Silo.Rollups;

namespace Cloud.Replica.Chains;

/// <summary>A rollup's chain as L1 and blobs alone give it.</summary>
public static class RebuiltRollup
{
    /// <summary>Makes a follower.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="client">L1.</param>
    /// <param name="blobs">Where blobs are read.</param>
    /// <param name="world">Where the state is kept: what a follower left there, or a new one with the state of block 0 (<see cref="OpenWorld"/>).</param>
    /// <param name="senders">Senders that are known already.</param>
    /// <param name="time">The clock.</param>
    /// <param name="genesisHash">What the first checkpoint names as its parent.</param>
    /// <returns>The follower, which has read nothing yet.</returns>
    public static Follower Follow(RollupDeployment deployment, IL1Client client, IBlobSource blobs, WorldState world, SenderCache senders, TimeProvider time, Hash256 genesisHash = default)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        GenesisConfig genesis = deployment.Genesis;
        return new Follower(
            new RollupWatcher(client, new WatcherOptions { Rollup = genesis.Rollup, GenesisHash = genesisHash, DeploymentBlock = deployment.DeploymentBlock }),
            new CheckpointReader(client, blobs, new SigningDomains(genesis.Context), (uint)genesis.Committee.SlotsPerEpoch),
            world,
            new BlockRules(genesis, ConsensusTimetable.Create(genesis.Timing).OrThrow()),
            new ChunkVerifier(senders, time, 1),
            new FollowerOptions
            {
                Genesis = GenesisBlock.HeaderOf(genesis, deployment.GenesisStateRoot),
                MaxChunks = genesis.Timing.MaxChunksPerSlot,
                Transactions = new TransactionRules { ChainId = genesis.Chain.ChainId, AllowDeposits = true },
            },
            time);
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
}
