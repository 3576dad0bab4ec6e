using System.Collections.Immutable;
using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Locks;

/// <summary>What a member has promised: one row, durable before anything that follows from it is sent.</summary>
/// <param name="Slot">The slot that it is in; it signs for no earlier one.</param>
/// <param name="Lock">The point that it voted to lock last.</param>
/// <param name="High">The highest certified point that it knows.</param>
/// <param name="Attested">What it attested in the slot, in order.</param>
public sealed record LockState(ulong Slot, LockPoint Lock, LockPoint High, ImmutableArray<Hash256> Attested)
{
    /// <summary>A member that has promised nothing.</summary>
    public static LockState Initial { get; } = new(0, default, default, []);
}
