using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Execution.Ordering;

/// <summary>A flashblock as an external builder proposes it. A result that is null is not claimed.</summary>
/// <param name="PayloadId">The builder's name for the chunk.</param>
/// <param name="Index">From 0, without gaps.</param>
/// <param name="Base">The block's fixed fields, in frame 0.</param>
/// <param name="Transactions">The encoded transactions that it adds.</param>
public sealed record BuilderFrame(
    ulong PayloadId, ulong Index, FlashblockBase? Base, ImmutableArray<Bytes> Transactions)
{
    /// <summary>The state root after the frame.</summary>
    public Hash256? StateRoot { get; init; }

    /// <summary>The root of all receipts so far.</summary>
    public Hash256? ReceiptsRoot { get; init; }

    /// <summary>The bloom filter of all logs so far.</summary>
    public Bloom? LogsBloom { get; init; }

    /// <summary>The gas of all transactions so far.</summary>
    public ulong? GasUsed { get; init; }

    /// <summary>The hash of the block if it ended here.</summary>
    public Hash256? BlockHash { get; init; }

    internal bool HasClaims =>
        (StateRoot ?? ReceiptsRoot ?? BlockHash) is not null || GasUsed is not null || LogsBloom is not null;

    /// <summary>Names the first claim that differs from what was computed.</summary>
    internal string? FindDifference(BlockHeader header, Hash256 hash) =>
        StateRoot is { } state && state != header.StateRoot ? "state_root"
        : ReceiptsRoot is { } receipts && receipts != header.ReceiptsRoot ? "receipts_root"
        : LogsBloom is { } bloom && !bloom.Equals(header.LogsBloom) ? "logs_bloom"
        : GasUsed is { } gas && gas != header.GasUsed ? "gas_used"
        : BlockHash is { } claimed && claimed != hash ? "block_hash"
        : null;
}
