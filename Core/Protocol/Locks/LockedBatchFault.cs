namespace Cloud.Protocol.Locks;

/// <summary>Why a member does not sign a <see cref="LockedBatch"/>. The numbers travel between silos.</summary>
public enum LockedBatchFault
{
    /// <summary>It has signed.</summary>
    None = 0,

    /// <summary>The rollup posts no batches: its locks name no blobs, or do not bind.</summary>
    NoBatches = 1,

    /// <summary>The process does not sign for this member.</summary>
    NoKey = 2,

    /// <summary>The member's node does not have these as consecutive locked checkpoints that L1 lacks.</summary>
    NotLocked = 3,

    /// <summary>The node lacks a checkpoint's data, or has not seen the messages from L1 that one consumes.</summary>
    DataMissing = 4,

    /// <summary>They are too many, or do not fit the blobs of one transaction.</summary>
    TooLarge = 5,

    /// <summary>The node packs them into other blobs, as with another compressor.</summary>
    OtherBlobs = 6,

    /// <summary>The node could not store the blobs.</summary>
    NotStored = 7,

    /// <summary>The member's signer failed, or gave a wrong signature.</summary>
    SignerFailed = 8,

    /// <summary>The member did not answer in time.</summary>
    NoAnswer = 9,

    /// <summary>The poster did not ask: it knows no seat of its own in this slot that has a request left.</summary>
    PosterMayNotAsk = 10,
}
