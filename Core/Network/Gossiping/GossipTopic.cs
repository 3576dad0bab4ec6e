namespace Cloud.Network.Gossiping;

/// <summary>The first byte of a gossiped message. From <see cref="Choice"/> on it is also a note's topic.</summary>
internal enum GossipTopic : byte
{
    Flashblock = 1,
    Chunk = 2,
    Checkpoint = 3,
    FlashblockVote = 4,
    ChunkVote = 5,

    /// <summary>A <c>CheckpointAttestation</c> of any kind, lock votes included.</summary>
    CheckpointVote = 6,
    ChunkCertificate = 7,
    CheckpointCertificate = 8,
    Lock = 9,
    Evidence = 10,
    CertifiedBatch = 11,

    /// <summary>The certificate that goes into the blobs of a lock.</summary>
    Choice = 16,

    /// <summary>The signer has seen no certificate for the slot in time. It binds nobody.</summary>
    Timeout = 17,
    ViewChange = 18,
    BatchRequest = 19,
    BatchAnswer = 20,
}
