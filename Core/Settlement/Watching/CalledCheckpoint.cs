using System.Collections.Immutable;

namespace Cloud.Settlement.Watching;

/// <summary>A locked checkpoint that somebody has called for on L1. The proposers of some slots have to post it, or pay.</summary>
/// <param name="PayloadHash">The checkpoint.</param>
/// <param name="Slot">Its slot.</param>
/// <param name="FirstSlot">The first slot whose proposer has to post it.</param>
/// <param name="LastSlot">The last one.</param>
/// <param name="Paid">Who has paid for it.</param>
public sealed record CalledCheckpoint(Hash256 PayloadHash, ulong Slot, ulong FirstSlot, ulong LastSlot, ImmutableList<Address> Paid);
