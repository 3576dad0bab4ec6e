using Cloud.Execution.State;

namespace Cloud.Deployment.Genesis;

/// <summary>The state of block 0 on disk.</summary>
public static class GenesisWorld
{
    /// <summary>Writes the state of block 0 into a new world state.</summary>
    /// <param name="world">A new one.</param>
    /// <param name="genesis">The rollup.</param>
    /// <returns>Its root.</returns>
    public static Hash256 Fill(WorldState world, GenesisConfig genesis)
    {
        StateLayer layer = world.Flattened.TryExtend(GenesisBlock.ChangesOf(genesis), 0) ?? throw new InvalidOperationException("A new world state has another fork.");
        world.TryFlatten(layer, GenesisBlock.HeaderOf(genesis, layer.StateRoot).ComputeHash());
        return layer.StateRoot;
    }

    /// <summary>The hash of block 0, which the rollup has on L1 as <c>genesisHash</c>.</summary>
    /// <param name="genesis">The rollup.</param>
    /// <returns>The hash.</returns>
    public static Hash256 HashOf(GenesisConfig genesis) => GenesisBlock.HeaderOf(genesis, RootOf(genesis)).ComputeHash();

    /// <summary>The state root of block 0.</summary>
    /// <param name="genesis">The rollup.</param>
    /// <returns>The root.</returns>
    public static Hash256 RootOf(GenesisConfig genesis) => StateRoot.Of(GenesisBlock.ChangesOf(genesis));
}
