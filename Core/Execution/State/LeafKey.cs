using System.Runtime.InteropServices;

namespace Cloud.Execution.State;

/// <summary>Names an account or a slot on disk, as its 64 bytes.</summary>
/// <param name="Owner">The hashed address whose slot it is; zero for an account.</param>
/// <param name="Key">The hashed address or slot.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct LeafKey(Hash256 Owner, Hash256 Key) : IComparable<LeafKey>
{
    public const int Length = 2 * Hash256.Length;

    public static ReadOnlySpan<byte> AsSpan(in LeafKey key) => MemoryMarshal.AsBytes(new ReadOnlySpan<LeafKey>(in key));

    public int CompareTo(LeafKey other) => AsSpan(in this).SequenceCompareTo(AsSpan(in other));
}
