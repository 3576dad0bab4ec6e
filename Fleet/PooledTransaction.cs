namespace Cloud.Fleet;

/// <summary>A transaction that was still in the mempool when its rollup was removed.</summary>
/// <param name="Raw">The signed transaction.</param>
/// <param name="Anchor">The 32 bytes of the block or state that it was made against; null for none.</param>
/// <param name="Conditions">Its encoded conditions; null for none.</param>
internal sealed record PooledTransaction(byte[] Raw, byte[]? Anchor, byte[]? Conditions = null);
