namespace Cloud.L1.Contracts;

/// <summary>Two proven checkpoints in a row. The chain has none for the slots between them.</summary>
/// <param name="Number">The number of the lower one.</param>
/// <param name="Below">The lower one.</param>
/// <param name="Above">The next one.</param>
public sealed record ProvenGap(ulong Number, CheckpointRecord Below, CheckpointRecord Above);
