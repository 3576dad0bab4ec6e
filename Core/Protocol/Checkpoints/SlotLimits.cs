namespace Cloud.Protocol.Checkpoints;

/// <summary>What the chunks of one slot may use together. Every node must use the same limits.</summary>
/// <param name="Gas">Gas.</param>
/// <param name="DataBytes">Bytes of transactions: as they land in blobs where <see cref="Blobs"/> are named, else as long as they are.</param>
/// <param name="Transactions">Transactions.</param>
public sealed record SlotLimits(ulong Gas, ulong DataBytes, ulong Transactions)
{
    /// <summary>No limits.</summary>
    public static SlotLimits None { get; } = new(ulong.MaxValue, ulong.MaxValue, ulong.MaxValue);

    /// <summary>Blobs that a checkpoint may have. Null on rollups of before they were counted: theirs have the six of one transaction, and data counts as long as it is.</summary>
    public int? Blobs { get; init; }
}
