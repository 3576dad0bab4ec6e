using Cloud.Ethereum.Primitives;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema LatePublication.</summary>
/// <param name="Slot">Slot of the locked checkpoint that has to come next on L1; null where none is missing.</param>
/// <param name="Checkpoint">Its hash.</param>
/// <param name="Publication">What posting it takes.</param>
/// <param name="LastSlot">Slot of the newest locked checkpoint that L1 lacks and could take; null for none.</param>
internal sealed record LatePublicationDocument(ulong? Slot, Hash256? Checkpoint, Bytes? Publication, ulong? LastSlot);
