using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Blocks;

/// <summary>A block that was executed here, with the state after it.</summary>
public sealed class ExecutedBlock
{
    private (long Kept, long LongLogs)? _bytes;

    /// <summary>The block's header.</summary>
    public required BlockHeader Header { get; init; }

    /// <summary>The block's hash.</summary>
    public required Hash256 Hash { get; init; }

    /// <summary>The chunk; null for genesis and for the block at which memory starts.</summary>
    public ChunkProposal? Proposal { get; init; }

    /// <summary>The transactions in order; empty for the block at which memory starts.</summary>
    public ImmutableArray<Transaction> Transactions { get; init; } = [];

    /// <summary>One for each transaction.</summary>
    public ImmutableArray<Receipt> Receipts { get; init; } = [];

    /// <summary>The state after the block, sealed: what the next block is executed on.</summary>
    public required IStateLayer State { get; init; }

    /// <summary>What the block changed, oldest first; null where that is not known.</summary>
    public ImmutableArray<StateChanges>? Changes { get; init; }

    /// <summary>What the block uses.</summary>
    public ChunkLimits Used { get; init; }

    /// <summary>What the chunks of its slot use up to this one.</summary>
    public ChunkLimits UsedInSlot { get; init; }

    /// <summary>Checks the builder's result; null once that has agreed, or if the verifier gave it.</summary>
    internal SecondExecution? Second { get; set; }

    /// <summary>See <see cref="HeldBytes"/>. Read in turns only.</summary>
    internal (long Kept, long LongLogs) Bytes =>
        _bytes ??= HeldBytes.Of(Transactions.AsSpan(), Receipts.AsSpan(), (Changes ?? []).AsSpan());

    /// <summary>Where its long logs are in the <see cref="LogFile"/>; null while they are in memory.</summary>
    internal long? LogsAt { get; set; }

    /// <summary>Height.</summary>
    public ulong Number => Header.Number;

    /// <summary>The block's name.</summary>
    public BlockId Id => new(Header.Number, Hash);

    /// <summary>The slot; null where <see cref="Proposal"/> is.</summary>
    public ulong? Slot => Proposal?.Header.Slot;
}
