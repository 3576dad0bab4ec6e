using System.Collections.Immutable;
using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Locks;

/// <summary>What a proposer wants to have attested: one chunk more.</summary>
/// <param name="Point">The chain with it.</param>
/// <param name="Parent">What it stands on.</param>
/// <param name="Justification">Of a slot's first chunk: the certified point that it stands on. Not looked at for others.</param>
/// <param name="Entries">Of a slot's first chunk: proof that nobody is locked on more. Needed from each epoch between the justification's and the slot's; from the slot's own
/// committee only where the justification is below the member's lock.</param>
public sealed record LockProposal(LockPoint Point, Hash256 Parent, LockPoint Justification, ImmutableArray<SlotEntries> Entries)
{
    /// <summary>The first epoch whose committee can be locked on something that still gets to L1: older ones need not answer.</summary>
    public ulong OpenFrom { get; init; }
}
