using Cloud.Protocol.Committees;
using Cloud.Protocol.Validation;

namespace Cloud.Consensus.Ports;

/// <summary>The committees of slots.</summary>
internal interface ICommittees
{
    /// <summary>The committee of a slot; null if it is not known yet.</summary>
    ValueTask<Committee?> OfSlot(ulong slot);

    /// <summary>Whether the slot's epoch is known to have passed without a committee.</summary>
    ValueTask<bool> IsSkipped(ulong slot);

    /// <summary>The committee of a slot if it is cached.</summary>
    SlotCommittee Known(ulong slot);
}
