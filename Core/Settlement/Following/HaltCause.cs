namespace Cloud.Settlement.Following;

/// <summary>Why a follower has stopped at a checkpoint.</summary>
public enum HaltCause
{
    /// <summary>The checkpoint is false: its attestations, its body or its execution is wrong.</summary>
    Refuted,

    /// <summary>Its transaction or its blobs cannot be had. The follower tries again.</summary>
    DataMissing,

    /// <summary>
    /// What was posted keeps this follower from a result: execution has timed out, or L1 has pruned checkpoints that
    /// its disk cannot undo. A dishonest quorum can bring both about.
    /// </summary>
    Obstructed,

    /// <summary>The fault is this follower's, such as a state folder of another chain.</summary>
    LocalFault,
}
