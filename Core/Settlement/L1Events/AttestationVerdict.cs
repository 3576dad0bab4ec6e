namespace Cloud.Settlement.L1Events;

/// <summary>What a follower found out about a checkpoint's attestations and data. L1 checks neither when it is posted.</summary>
public enum AttestationVerdict
{
    /// <summary>A quorum of the committee signed this header.</summary>
    Valid,

    /// <summary>Fewer than a quorum.</summary>
    Insufficient,

    /// <summary>A signature is not the member's, or the frame that holds them is malformed.</summary>
    Incorrect,

    /// <summary>A quorum signed the header, but the blobs do not hold its chunks: it can never be proven.</summary>
    Unreadable,
}
