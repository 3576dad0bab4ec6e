using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cloud.Execution.State.Tries;

/// <summary>What a branch is without the nodes below it. It is stored as it lies in memory.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal struct BranchRecord
{
    /// <summary>A key that begins with the way to the branch, and with its extension.</summary>
    public Hash256 Path;

    public InlineArray16<NodeReference> Children;

    /// <summary>A bit for each child that was a branch when it last changed. The others are ranges.</summary>
    public ushort Branches;

    /// <summary>Index of the nibble by which it branches.</summary>
    public byte Depth;
}
