using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.Protocol.Locks;

namespace Cloud.L1.Contracts;

/// <summary>The calldata that posts several checkpoints together.</summary>
public static class BatchCalls
{
    /// <summary>Posts a batch; the transaction carries its blobs.</summary>
    /// <param name="parentBlobsHash"><see cref="CheckpointRecord.BlobsHash"/> of the pending tip.</param>
    /// <param name="batch">The batch.</param>
    /// <param name="locked">A quorum's signatures of <see cref="LockedBatch.MessageOf"/>.</param>
    /// <returns>Calldata.</returns>
    public static Bytes ProposeBatch(in Hash256 parentBlobsHash, LockedBatch batch, CheckpointLock locked)
    {
        ArgumentNullException.ThrowIfNull(batch);
        ArgumentNullException.ThrowIfNull(locked);
        return RollupAbi.ProposeBatch(
            parentBlobsHash,
            batch.Earlier,
            RollupCalls.DataOfCall(batch.Last.Header.Encode(), batch.Last.DepositCount, locked.Committee),
            locked.ToAbi());
    }

    /// <summary>The parents that calldata gives a checkpoint inside a batch; none where it does not list it.</summary>
    /// <remarks>Whoever sends the batch can add bytes that look like the list, so there may be several.</remarks>
    internal static List<Hash256> FindParents(ReadOnlySpan<byte> calldata, CheckpointRecord record)
    {
        Span<byte> entry = stackalloc byte[LockedBatch.EntryLength];
        LockedBatch.WriteEntry(entry, record.Slot, record.DepositCount, record.PayloadHash);
        List<Hash256> parents = [];
        for (int at = calldata.LastIndexOf(entry); at >= Hash256.Length; at = calldata.LastIndexOf(entry))
        {
            parents.Add(new Hash256(calldata[(at - Hash256.Length)..at]));
            calldata = calldata[..(at + entry.Length - 1)];
        }

        return parents;
    }
}
