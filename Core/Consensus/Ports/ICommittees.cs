using Cloud.Protocol.Committees;
using Cloud.Protocol.Validation;

namespace Cloud.Consensus.Ports;

/// <summary>The committees of slots.</summary>
internal interface ICommittees
{
    /// <summary>The committee of a slot; null if it is not known yet.</summary>
    ValueTask<Committee?> OfSlot(ulong slot);

    /// <summary>How many epochs in a row, from the slot's on, are known to have passed without a committee.</summary>
    ValueTask<ulong> CountSkipped(ulong slot);

    /// <summary>The committee of a slot if it is cached.</summary>
    SlotCommittee Known(ulong slot);
}
