using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Contracts;

/// <summary>Calldata about withholding.</summary>
public static class SlashingCalls
{
    /// <summary>Reserves the next place for a locked checkpoint that has missed its inclusion window.</summary>
    /// <param name="parentBlobsHash"><see cref="CheckpointRecord.BlobsHash"/> of the pending tip.</param>
    /// <param name="depositCount">Messages of the inbox consumed with the checkpoint and all before it.</param>
    /// <param name="locked">Its lock, which names its blobs.</param>
    /// <param name="committee">The committee of its epoch.</param>
    /// <returns>Calldata.</returns>
    /// <exception cref="ArgumentException">The lock names no blobs.</exception>
    public static Bytes CallForCheckpoint(
        Hash256 parentBlobsHash, ulong depositCount, LockCertificate locked, Committee committee)
    {
        ArgumentNullException.ThrowIfNull(locked);
        ArgumentNullException.ThrowIfNull(committee);
        DataCertificate data = locked.Data ?? throw new ArgumentException("The lock names no blobs.", nameof(locked));
        return RollupAbi.CallForCheckpoint(
            parentBlobsHash,
            data.Blobs.Hash,
            RollupCalls.DataOfCall(locked.Checkpoint.Encode(), depositCount, committee),
            CheckpointLock.Of(locked, committee).ToAbi());
    }

    /// <summary>Slashes the proposer that has put its own checkpoint in the place of a called one.</summary>
    /// <param name="checkpoint">The payload hash of the called checkpoint.</param>
    /// <param name="lockedData">That proposer's signature of the called checkpoint's blobs.</param>
    /// <returns>Calldata.</returns>
    public static Bytes SlashWithholding(Hash256 checkpoint, CompactSignature lockedData) =>
        RollupAbi.SlashWithholding(checkpoint, lockedData.R, lockedData.Vs);
}
