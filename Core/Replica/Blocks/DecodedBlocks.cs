using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Blocks;

namespace Cloud.Replica.Blocks;

/// <summary>Reads settled blocks, which never change, and keeps the last few until the next collection. Safe for several threads.</summary>
/// <remarks>A block is decoded as a whole, and asked for once for each of its receipts: without this the time to read them grows with the square of their number.</remarks>
internal sealed class DecodedBlocks(BlockStore store)
{
    private readonly WeakReference<Block>?[] _blocks = new WeakReference<Block>?[64];
    private readonly ConditionalWeakTable<Block, StrongBox<ImmutableArray<Receipt>>> _receipts = [];

    internal Block? Find(ulong number)
    {
        ref WeakReference<Block>? place = ref _blocks[number % (ulong)_blocks.Length];
        if (place is { } kept && kept.TryGetTarget(out Block? known) && known.Header.Number == number && number >= store.Oldest)
        {
            return known;
        }

        Block? block = store.TryGetBlock(number);
        place = block is null ? null : new WeakReference<Block>(block);
        return block;
    }

    internal ImmutableArray<Receipt> FindReceipts(ulong number) =>
        Find(number) is { } block ? _receipts.GetOrAdd(block, static (block, store) => new(store.TryGetReceipts(block.Header.Number)), store).Value : default;
}
