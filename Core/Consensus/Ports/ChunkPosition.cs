namespace Cloud.Consensus.Ports;

/// <summary>Where a chunk is.</summary>
internal sealed record ChunkPosition(ulong Slot, uint Index);
