namespace Cloud.Protocol.Messages;

/// <summary>The kinds of messages; the first item of every canonical encoding. Numbers are never reused.</summary>
public enum MessageKind : byte
{
    /// <summary>A <see cref="Flashblocks.Flashblock"/>.</summary>
    Flashblock = 1,

    /// <summary>A <see cref="Messages.ChunkProposal"/>.</summary>
    ChunkProposal = 2,

    /// <summary>A <see cref="Messages.CheckpointProposal"/>.</summary>
    CheckpointProposal = 3,

    /// <summary>A <see cref="Messages.ChunkAttestation"/>.</summary>
    ChunkAttestation = 4,

    /// <summary>A <see cref="Messages.CheckpointAttestation"/>.</summary>
    CheckpointAttestation = 5,

    /// <summary>A <see cref="Messages.ChunkCertificate"/>.</summary>
    ChunkCertificate = 6,

    /// <summary>A <see cref="Messages.CheckpointCertificate"/>.</summary>
    CheckpointCertificate = 7,

    /// <summary>An <see cref="Messages.Evidence"/>.</summary>
    Evidence = 8,

    /// <summary>What a proposer signs before a checkpoint is posted: this header, in these blobs. Only L1 reads it.</summary>
    CheckpointPublication = 9,

    /// <summary>What a committee member signs of a chunk under construction. Only the signature travels.</summary>
    FlashblockAttestation = 10,

    /// <summary>A <see cref="Messages.FlashblockCertificate"/>.</summary>
    FlashblockCertificate = 11,

    /// <summary>A <see cref="Cloud.Protocol.Messages.LockCertificate"/>.</summary>
    LockCertificate = 12,

    /// <summary>A member's word that it has entered a slot.</summary>
    SlotEntry = 13,

    /// <summary>A <see cref="Batches.Batch"/>.</summary>
    Batch = 14,

    /// <summary>A <see cref="Batches.BatchProposal"/>.</summary>
    BatchProposal = 15,

    /// <summary>A <see cref="Batches.BatchCertificate"/>.</summary>
    BatchCertificate = 16,

    /// <summary>A <see cref="Batches.ListedFlashblock"/>.</summary>
    ListedFlashblock = 17,

    /// <summary>A <see cref="Batches.BlsKey"/>.</summary>
    BlsKey = 18,

    /// <summary>What a member signs with its lock vote to name the blobs. It travels inside that vote.</summary>
    LockedData = 19,

    /// <summary>A member's vote or commit, with the proposal.</summary>
    Ballot = 20,

    /// <summary>A quorum's votes or commits, with the proposal.</summary>
    ViewCertificate = 21,

    /// <summary>A member's word that it commits nothing in a range of views.</summary>
    Skip = 22,

    /// <summary>What a member signs in place of a skip for views that it cannot know. It travels as a skip.</summary>
    StandIn = 23,

    /// <summary>A <see cref="Messages.PeerNote"/>.</summary>
    PeerNote = 40,
}
