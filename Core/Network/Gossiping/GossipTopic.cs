namespace Cloud.Network.Gossiping;

/// <summary>
/// The first byte of a gossiped message. From <see cref="BatchRequest"/> on it is also a note's topic.
/// </summary>
internal enum GossipTopic : byte
{
    Flashblock = 1,
    Chunk = 2,

    FlashblockVote = 4,
    ChunkVote = 5,

    /// <summary>A <c>CheckpointAttestation</c> of any kind, lock votes included.</summary>
    CheckpointVote = 6,
    ChunkCertificate = 7,
    CheckpointCertificate = 8,
    Lock = 9,
    Evidence = 10,
    CertifiedBatch = 11,

    /// <summary>A member's vote or commit.</summary>
    Ballot = 12,

    ViewCertificate = 13,

    /// <summary>A member's skip or stand-in.</summary>
    Skip = 14,

    BatchOffer = 15,
    BatchReceipt = 16,

    BatchRequest = 19,
    BatchAnswer = 20,
}
