namespace Cloud.Protocol.Locks;

/// <summary>A place in the order of what may be locked: by slot, then by place in the slot.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Chunks">Chunks of the slot up to there, from 1; 0 for genesis alone.</param>
public readonly record struct LockRank(ulong Slot, uint Chunks) : IComparable<LockRank>
{
    /// <inheritdoc/>
    public int CompareTo(LockRank other) => Slot != other.Slot ? Slot.CompareTo(other.Slot) : Chunks.CompareTo(other.Chunks);

    /// <summary>Whether the left rank is lower.</summary>
    public static bool operator <(LockRank left, LockRank right) => left.CompareTo(right) < 0;

    /// <summary>Whether the left rank is higher.</summary>
    public static bool operator >(LockRank left, LockRank right) => left.CompareTo(right) > 0;

    /// <summary>Whether the left rank is not higher.</summary>
    public static bool operator <=(LockRank left, LockRank right) => left.CompareTo(right) <= 0;

    /// <summary>Whether the left rank is not lower.</summary>
    public static bool operator >=(LockRank left, LockRank right) => left.CompareTo(right) >= 0;
}
