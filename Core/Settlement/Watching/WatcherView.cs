using System.Collections.Immutable;
using Cloud.L1.Client;

namespace Cloud.Settlement.Watching;

/// <summary>L1 as a watcher saw it last: one consistent picture for everything that is decided by it.</summary>
/// <param name="State">The contract as of the newest block.</param>
/// <param name="Blocks">The newest blocks, oldest first, at least one.</param>
/// <param name="FinalizedNumber">Height of the newest final block.</param>
public sealed record WatcherView(RollupState State, ImmutableArray<L1Block> Blocks, ulong FinalizedNumber)
{
    /// <summary>The newest block.</summary>
    public L1Block Head => Blocks[^1];

    /// <inheritdoc cref="L1Depth.FirmBlock"/>
    internal ulong FirmNumber => L1Depth.FirmBlock(FinalizedNumber, Head.Number);

    /// <summary>The contract before each watched block that a reorganisation can still remove.</summary>
    internal IEnumerable<RollupState> RecentStates =>
        Watched.Where(block => block.Header.Number > FirmNumber).Select(static block => block.Before);

    private ImmutableArray<WatchedBlock> Watched { get; init; } = [];

    /// <summary>The hash of a block on the chain.</summary>
    /// <param name="number">Its height.</param>
    /// <returns>The hash; null where the block is not among the newest ones.</returns>
    public Hash256? HashAt(ulong number) =>
        number >= Blocks[0].Number && number <= Head.Number ? Blocks[(int)(number - Blocks[0].Number)].Hash : null;

    /// <summary>The view of the newest blocks, oldest first, at least one.</summary>
    internal static WatcherView Of(ImmutableArray<WatchedBlock> blocks, ulong finalizedNumber) =>
        new(blocks[^1].After, [.. blocks.Select(static block => block.Header)], finalizedNumber) { Watched = blocks };

    /// <summary>The contract as of the newest block that is final, or so many blocks deep.</summary>
    internal RollupState SettledState(ulong depth) =>
        Watched.LastOrDefault(block => block.Header.Number <= FinalizedNumber
            || block.Header.Number + depth <= Head.Number)?.After ?? Watched[0].Before;
}
