using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;

namespace Cloud.Execution.Building;

/// <summary>What a chunk's block must look like, given the block below: the rollup's rules, for whoever builds or re-executes.</summary>
public interface IBlockRules
{
    /// <summary>The block's fields that do not depend on its transactions, without deposits.</summary>
    /// <param name="parent">Header of the block below.</param>
    /// <param name="parentHash">Its hash.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="index">Index of the chunk in the slot.</param>
    /// <param name="feeRecipient">Who gets the tips: the proposer's choice.</param>
    /// <param name="hashes">Hashes of earlier blocks; null for none.</param>
    /// <param name="extraData">The proposer's choice. The context has it only if the rollup allows it.</param>
    /// <returns>The context for builder and verifier.</returns>
    ChunkContext ContextOf(
        BlockHeader parent,
        in Hash256 parentHash,
        ulong slot,
        uint index,
        in Address feeRecipient,
        IBlockHashes? hashes,
        Bytes extraData = default);

    /// <summary>The rules with a slot's limits, which a fork may have changed.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>The rules to ask for <see cref="LimitsAfter"/>.</returns>
    IBlockRules In(ulong slot) => this;

    /// <summary>What a chunk may use at most.</summary>
    /// <param name="usedInSlot">What the slot's chunks before it use.</param>
    /// <returns>The limits.</returns>
    ChunkLimits LimitsAfter(in ChunkLimits usedInSlot);

    /// <summary>Says why this process does not know the rules of a slot, and so must not judge it.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="cancellationToken">Ends the wait for L1.</param>
    /// <returns>Cause and remedy; null where it knows them.</returns>
    Task<string?> FindObstacleAsync(ulong slot, CancellationToken cancellationToken = default) =>
        Task.FromResult<string?>(null);
}
