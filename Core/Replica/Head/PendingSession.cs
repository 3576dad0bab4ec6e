using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.Protocol.Flashblocks;
using Cloud.Replica.Blocks;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Head;

/// <summary>A chunk whose flashblocks come in: those that fit, those that are executed, and the session that executes them.</summary>
internal sealed class PendingSession(Flashblock first) : IDisposable
{
    // Readers of events are seldom more flashblocks behind.
    private const int RecentBlocks = 8;

    private readonly Queue<PendingBlock> _recent = [];

    // It has no timer, so there is nothing to release.
    private readonly CancellationTokenSource _dropped = new();
    private Func<PendingBlock>? _newest;

    internal ulong Slot { get; } = first.Payload.Slot;

    internal uint Chunk { get; } = first.Payload.Chunk;

    internal ulong Number { get; } = first.Payload.BlockNumber;

    internal FlashblockBase Base { get; } = first.Payload.Base!;

    internal Hash256 ParentHash => Base.ParentHash;

    /// <summary>The hashes of the deposits that it begins with.</summary>
    internal ImmutableArray<Hash256> Deposits { get; } = L1Inbox.DepositsOf(first);

    /// <summary>The running hash of the inbox up to them; null as long as that is not known here.</summary>
    internal Hash256? InHash { get; set; }

    /// <summary>Flashblocks that fit and wait to be executed.</summary>
    internal Queue<Flashblock> Queue { get; } = [];

    internal ChunkVerification? Verification { get; set; }

    internal bool IsExecuting { get; set; }

    /// <summary>Execution gave something else than a flashblock says: nothing more of the chunk is shown.</summary>
    internal bool IsBroken { get; set; }

    internal bool IsDropped => _dropped.IsCancellationRequested;

    /// <summary>Ends an execution whose result nobody wants any more.</summary>
    internal CancellationToken Dropped => _dropped.Token;

    /// <summary>What checks the builder's result; null unless this process builds the chunk.</summary>
    internal SecondExecution? Second { get; set; }

    /// <summary>What the slot's chunks below it use.</summary>
    internal ChunkLimits UsedBelow { get; set; }

    /// <summary>Bytes of transactions that further flashblocks may add. Set when the verification opens.</summary>
    internal long RawLeft { get; set; }

    /// <summary>What is executed; null before the first flashblock is.</summary>
    internal PendingBlock? Block { get; private set; }

    /// <summary>Adds the next flashblock with what executing it gave.</summary>
    internal PendingBlock Add(
        Flashblock flashblock,
        BlockHeader header,
        ImmutableArray<Transaction> transactions,
        ImmutableArray<Receipt> receipts,
        IStateLayer state,
        StateChanges changes,
        in ChunkLimits used)
    {
        Block = new PendingBlock
        {
            Header = header,
            Hash = flashblock.Payload.Diff.BlockHash,
            Flashblocks = (Block?.Flashblocks ?? []).Add(flashblock),
            Counts = (Block?.Counts ?? []).Add(transactions.Length),
            Transactions = transactions,
            Receipts = receipts,
            State = state,
            Changes = (Block?.Changes ?? []).Add(changes),
            Used = used,
        };
        _recent.Enqueue(Block);
        if (_recent.Count > RecentBlocks)
        {
            _recent.Dequeue().LeanOn(_newest ??= () => Block);
        }

        return Block;
    }

    public void Dispose()
    {
        _dropped.Cancel();
        Second?.End();
        if (!IsExecuting)
        {
            Verification?.Dispose();
            Verification = null;
        }
    }
}
