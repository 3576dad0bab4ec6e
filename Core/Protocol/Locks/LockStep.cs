namespace Cloud.Protocol.Locks;

/// <summary>A checkpoint of a <see cref="LockGround"/>. No rule reads it.</summary>
/// <param name="Point">Its slot and the hash of its header.</param>
/// <param name="IsCertified">Whether a quorum is known to have attested it, or it is on L1.</param>
public readonly record struct LockStep(LockPoint Point, bool IsCertified)
{
    /// <summary>Whether it is a prefix on L1 that a lock can still replace.</summary>
    public bool IsReplaceable { get; init; }

    /// <summary>Its place among locks. What can be replaced is below the lock of its own slot.</summary>
    public LockPoint AmongLocks => IsReplaceable ? Point with { Rank = new LockRank(Point.Rank.Slot, 0) } : Point;
}
