namespace Cloud.Replica.ForkChoice;

/// <summary>Why a checkpoint that is on L1 is not part of the chain (building-in-chunks 4.5).</summary>
public enum SkipReason
{
    /// <summary>Fewer attestations than a quorum.</summary>
    InsufficientAttestations,

    /// <summary>A bad attestation.</summary>
    IncorrectAttestations,

    /// <summary>It stands on a checkpoint that is skipped.</summary>
    DescendantOfSkipped,

    /// <summary>Its blobs do not hold the chunks that its header names.</summary>
    UnreadableData,

    /// <summary>An earlier release has posted it as a prefix, and a lock is to replace it.</summary>
    Overruled,
}
