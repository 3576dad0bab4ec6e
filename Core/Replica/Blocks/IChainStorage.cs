using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.State;

namespace Cloud.Replica.Blocks;

/// <summary>Where settled blocks and the world state are kept: on disk, or in memory for simulations. Safe for use by several threads.</summary>
/// <remarks>Builder and verifier are the same over every storage; what a simulation saves is the trie, the disk and the flushes.</remarks>
public interface IChainStorage : IDisposable
{
    /// <summary>The newest stored block; null before <see cref="Initialize"/>.</summary>
    BlockHeader? Head { get; }

    /// <summary>The block from which on none is pruned.</summary>
    ulong Oldest { get; }

    /// <summary>How many blocks, from block 0 on, are still to be restored after a start from a snapshot.</summary>
    ulong MissingBlocks => 0;

    /// <summary>The oldest block whose state can be read.</summary>
    ulong OldestState => Oldest;

    /// <summary>Reads a stored block's header, also where the block is pruned.</summary>
    /// <param name="number">Its number.</param>
    /// <returns>The header; null where it is not stored.</returns>
    BlockHeader? TryGetHeader(ulong number) => TryGetBlock(number)?.Header;

    /// <summary>Puts the genesis state in, where there is no block yet.</summary>
    /// <param name="genesis">The rollup.</param>
    /// <returns>Block 0.</returns>
    /// <exception cref="Cloud.Storage.StorageException">Nothing was written.</exception>
    BlockHeader Initialize(GenesisConfig genesis);

    /// <summary>The state after the newest stored block: what the next block is executed on.</summary>
    /// <returns>The layer.</returns>
    IStateLayer OpenHead();

    /// <summary>Makes the state after an executed block the one that the next block is executed on.</summary>
    /// <param name="state">The state after the block, as builder or verifier give it.</param>
    /// <param name="number">The block.</param>
    /// <returns>The layer for block <paramref name="number"/> + 1; null where its fork was discarded.</returns>
    IStateLayer? Seal(IStateLayer state, ulong number);

    /// <summary>Moves the stored chain forward. Blocks that are stored already are left out.</summary>
    /// <param name="blocks">The next blocks in order, each on top of the one before.</param>
    /// <exception cref="Cloud.Storage.StorageException">Some of the first ones may be stored; the same call may be made again.</exception>
    void Store(IReadOnlyList<ExecutedBlock> blocks);

    /// <summary>Moves the stored chain forward, possibly beyond what L1 has settled.</summary>
    /// <param name="blocks">The next blocks in order, each on top of the one before.</param>
    /// <param name="settled">The newest settled block. No later one may be pruned.</param>
    void Store(IReadOnlyList<ExecutedBlock> blocks, ulong settled) => Store(blocks);

    /// <summary>Reads a stored block.</summary>
    /// <param name="number">Its number.</param>
    /// <returns>The block; null where it is not stored.</returns>
    Block? TryGetBlock(ulong number);

    /// <summary>Reads a stored block's receipts.</summary>
    /// <param name="number">Its number.</param>
    /// <returns>One for each transaction; the default where the block is not stored.</returns>
    ImmutableArray<Receipt> TryGetReceipts(ulong number);

    /// <summary>Finds a stored block, also one that is pruned.</summary>
    /// <param name="hash">Its hash.</param>
    /// <param name="number">Its number; 0 where the result is false.</param>
    /// <returns>Whether it is stored.</returns>
    bool TryFindBlock(in Hash256 hash, out ulong number);

    /// <summary>Finds a stored transaction, also one whose block is pruned.</summary>
    /// <param name="hash">Its hash.</param>
    /// <param name="place">Where it is; the default where the result is false.</param>
    /// <returns>Whether it is in a stored block.</returns>
    bool TryFindTransaction(in Hash256 hash, out TransactionPlace place);

    /// <summary>Searches stored blocks for logs.</summary>
    /// <param name="filter">Which logs.</param>
    /// <param name="from">First block.</param>
    /// <param name="to">Last block.</param>
    /// <param name="limit">Most logs to return.</param>
    /// <param name="cancellationToken">Stops the search.</param>
    /// <returns>The logs, or that there are too many.</returns>
    LogSearch FindLogs(LogFilter filter, ulong from, ulong to, int limit, CancellationToken cancellationToken);

    /// <summary>A view of the state after a stored block.</summary>
    /// <param name="number">The block.</param>
    /// <param name="state">The view; null where the result is false. It throws <see cref="StateUnavailableException"/> once the block leaves the history.</param>
    /// <returns>False where the block is not stored, or is older than the history.</returns>
    bool TryGetState(ulong number, out IStateReader? state);

    /// <summary>Proves an account against a state root.</summary>
    /// <param name="state">A state of this storage's.</param>
    /// <param name="address">Which account.</param>
    /// <param name="slots">Which slots, before hashing.</param>
    /// <param name="token">Ends the proof of an old block.</param>
    /// <returns>The proof; null where this state can be proven no longer.</returns>
    AccountProof? TryProve(
        IStateReader state, in Address address, ReadOnlySpan<UInt256> slots, CancellationToken token);
}
