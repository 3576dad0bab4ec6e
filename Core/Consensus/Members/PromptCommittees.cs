using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Validation;

namespace Cloud.Consensus.Members;

/// <summary>Lookups for the agreement, which asks again with each heartbeat. A late answer counts as unknown.</summary>
/// <remarks>One lost call would otherwise keep a process from voting until Orleans gives up, after 30 s.</remarks>
internal sealed class PromptCommittees(ICommittees inner, Requests requests) : ICommittees
{
    public ValueTask<Committee?> OfSlot(ulong slot) => inner.Known(slot) is SlotCommittee.Known known
        ? new(known.Committee)
        : new(requests.Ask(inner.OfSlot(slot).AsTask()));

    public ValueTask<ulong> CountSkipped(ulong slot) => inner.CountSkipped(slot);

    public SlotCommittee Known(ulong slot) => inner.Known(slot);
}
