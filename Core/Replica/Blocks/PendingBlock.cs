using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Replica.Blocks;

/// <summary>A chunk under construction as if it ended with its newest flashblock. Immutable.</summary>
/// <remarks>There is one for each flashblock, and events keep it for minutes. With lists of its own each, a chunk would take memory by the square of its flashblocks: see <see cref="LeanOn"/>.</remarks>
public sealed class PendingBlock
{
    private volatile Lists? _lists = new();
    private Func<PendingBlock>? _newest;
    private int _flashblocks;

    /// <summary>The block's header, which the newest flashblock's block hash is the hash of.</summary>
    public required BlockHeader Header { get; init; }

    /// <summary>The block's hash.</summary>
    public required Hash256 Hash { get; init; }

    /// <summary>Its flashblocks from index 0, as they were signed; at least one.</summary>
    public required ImmutableArray<Flashblock> Flashblocks { get => Own.Flashblocks; init => Own.Flashblocks = value; }

    /// <summary>How many transactions the block has after each flashblock.</summary>
    public required ImmutableArray<int> Counts { get => Own.Counts; init => Own.Counts = value; }

    /// <summary>The index of the first transaction of its newest flashblock.</summary>
    internal int FirstNew => Counts.Length > 1 ? Counts[^2] : 0;

    /// <summary>All transactions so far.</summary>
    public required ImmutableArray<Transaction> Transactions { get => Own.Transactions; init => Own.Transactions = value; }

    /// <summary>One for each transaction.</summary>
    public required ImmutableArray<Receipt> Receipts { get => Own.Receipts; init => Own.Receipts = value; }

    /// <summary>The state after the newest flashblock.</summary>
    public required IStateLayer State { get; init; }

    /// <summary>What the flashblocks changed, oldest first.</summary>
    public required ImmutableArray<StateChanges> Changes { get => Own.Changes; init => Own.Changes = value; }

    /// <summary>What the block uses so far.</summary>
    public required ChunkLimits Used { get; init; }

    /// <summary>The slot.</summary>
    public ulong Slot => Flashblocks[0].Payload.Slot;

    /// <summary>Index of the chunk in the slot.</summary>
    public uint Chunk => Flashblocks[0].Payload.Chunk;

    /// <summary>Height.</summary>
    public ulong Number => Header.Number;

    /// <summary>Whether the newest flashblock ends the chunk.</summary>
    public bool IsComplete => Flashblocks[^1].Payload.IsLast;

    private Lists Own => _lists ??= _newest!().Own.Through(_flashblocks);

    /// <summary>Index of the flashblock that holds a transaction.</summary>
    /// <param name="index">Place of the transaction in the block, from 0.</param>
    /// <returns>The flashblock's index in the chunk.</returns>
    public int FlashblockOf(int index)
    {
        int flashblock = 0;
        while (Counts[flashblock] <= index)
        {
            flashblock++;
        }

        return flashblock;
    }

    /// <summary>Lets go of its lists. A reader that comes late gets the same ones, cut from those of a later block.</summary>
    /// <param name="newest">Gives the same chunk with more flashblocks.</param>
    internal void LeanOn(Func<PendingBlock> newest)
    {
        (_newest, _flashblocks) = (newest, Flashblocks.Length);
        _lists = null;
    }

    private sealed class Lists
    {
        internal ImmutableArray<Flashblock> Flashblocks { get; set; }

        internal ImmutableArray<int> Counts { get; set; }

        internal ImmutableArray<Transaction> Transactions { get; set; }

        internal ImmutableArray<Receipt> Receipts { get; set; }

        internal ImmutableArray<StateChanges> Changes { get; set; }

        internal Lists Through(int flashblocks) => new()
        {
            Flashblocks = Flashblocks[..flashblocks],
            Counts = Counts[..flashblocks],
            Transactions = Transactions[..Counts[flashblocks - 1]],
            Receipts = Receipts[..Counts[flashblocks - 1]],
            Changes = Changes[..flashblocks],
        };
    }
}
