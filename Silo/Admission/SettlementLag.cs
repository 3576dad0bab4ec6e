namespace Cloud.Silo.Admission;

/// <summary>What waits behind the builder at one moment.</summary>
internal readonly record struct SettlementLag
{
    /// <summary>Full blobs without their KZG proofs, and how long the oldest has waited.</summary>
    public (int Blobs, TimeSpan Wait) Proofs { get; init; }

    /// <summary>Locked checkpoints that are not on L1.</summary>
    public int Unposted { get; init; }

    /// <summary>Their blobs.</summary>
    public int UnpostedBlobs { get; init; }

    /// <summary>The number of the newest checkpoint on L1.</summary>
    public ulong Posted { get; init; }

    /// <summary>The number of the newest one that this process's prover has executed; null without a prover.</summary>
    public ulong? Followed { get; init; }

    /// <summary>L2 blocks on L1 that the prover has not executed.</summary>
    public ulong UnfollowedBlocks { get; init; }

    /// <summary>The newest locked block.</summary>
    public ulong Locked { get; init; }

    /// <summary>The newest block that enough second provers have verified; null if they do not report.</summary>
    public ulong? Verified { get; init; }
}
