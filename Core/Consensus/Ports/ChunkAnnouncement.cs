namespace Cloud.Consensus.Ports;

/// <summary>Says that a chunk exists, so that a silo which lacks it can pull it.</summary>
internal sealed record ChunkAnnouncement(ulong Slot, uint Index, Hash256 ChunkHash, Hash256 BlockHash);
