using Cloud.Consensus.Ports;

namespace Cloud.Network.Ports;

/// <summary>The installation's own grains and stores, which know nothing of peers.</summary>
internal sealed record OwnPorts(
    IValidators Validators,
    IChunkTallies ChunkTallies,
    ISlotTallies SlotTallies,
    IArchive Archive,
    ISlasher Slasher,
    ILockedBatchSigners BatchSigners,
    IBlobShelf Blobs);
