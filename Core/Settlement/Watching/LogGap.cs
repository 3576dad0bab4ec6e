namespace Cloud.Settlement.Watching;

/// <summary>What a log that began at a snapshot still lacks.</summary>
/// <param name="Below">It lacks the L1 blocks below this height; 0 for none.</param>
/// <param name="Checkpoint">Number of the contract's last checkpoint before that block.</param>
internal sealed record LogGap(ulong Below, ulong Checkpoint);
