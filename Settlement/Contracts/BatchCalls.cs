using Cloud.Protocol.Locks;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Contracts;

/// <summary>The calldata that posts several checkpoints together, from contract version 3 on.</summary>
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
        return new AbiTuple()
            .Add(parentBlobsHash)
            .AddBytes(batch.Earlier.Span)
            .AddBytes(RollupCalls.DataOfCall(batch.Last.Header.Encode(), batch.Last.DepositCount, locked.Committee))
            .Add(locked.Encode())
            .EncodeCall(ContractArtifact.Rollup.Selector("proposeBatch").Span);
    }

    /// <summary>The parent that calldata gives a checkpoint inside a batch; null where it does not list it.</summary>
    internal static Hash256? FindParent(ReadOnlySpan<byte> calldata, CheckpointRecord record)
    {
        Span<byte> entry = stackalloc byte[LockedBatch.EntryLength];
        LockedBatch.WriteEntry(entry, record.Slot, record.DepositCount, record.PayloadHash);
        int at = calldata.IndexOf(entry);
        return at < Hash256.Length ? (Hash256?)null : new Hash256(calldata[(at - Hash256.Length)..at]);
    }
}
