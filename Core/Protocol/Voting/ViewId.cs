namespace Cloud.Protocol.Voting;

/// <summary>One round of the agreement: the place of one chunk. The slot's proposer leads it.</summary>
internal readonly record struct ViewId(ulong Slot, uint Index) : IComparable<ViewId>
{
    public int CompareTo(ViewId other) => (Slot, Index).CompareTo((other.Slot, other.Index));

    public override string ToString() => $"view {Index} of slot {Slot}";

    public static bool operator <(ViewId left, ViewId right) => left.CompareTo(right) < 0;

    public static bool operator >(ViewId left, ViewId right) => left.CompareTo(right) > 0;

    public static bool operator <=(ViewId left, ViewId right) => left.CompareTo(right) <= 0;

    public static bool operator >=(ViewId left, ViewId right) => left.CompareTo(right) >= 0;

    internal static ViewId Max(ViewId left, ViewId right) => left > right ? left : right;
}
