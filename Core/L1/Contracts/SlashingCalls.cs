using Cloud.L1.Abi;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.L1.Contracts;

/// <summary>Calldata about withholding and false entries.</summary>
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
        return Call("callForCheckpoint", new AbiTuple()
            .Add(parentBlobsHash)
            .Add(data.Blobs.Hash)
            .AddBytes(RollupCalls.DataOfCall(locked.Checkpoint.Encode(), depositCount, committee))
            .Add(CheckpointLock.Of(locked, committee).Encode()));
    }

    /// <summary>Slashes the proposer that has put its own checkpoint in the place of a called one.</summary>
    /// <param name="checkpoint">The payload hash of the called checkpoint.</param>
    /// <param name="lockedData">That proposer's signature of the called checkpoint's blobs.</param>
    /// <returns>Calldata.</returns>
    public static Bytes SlashWithholding(Hash256 checkpoint, CompactSignature lockedData) =>
        Call("slashWithholding", new AbiTuple().Add(checkpoint).Add(lockedData.R).Add(lockedData.Vs));

    /// <summary>Slashes a validator whose entry denies its lock vote for a checkpoint that the chain skipped.</summary>
    /// <param name="slot">The checkpoint's slot.</param>
    /// <param name="checkpoint">Its payload hash.</param>
    /// <param name="vote">The lock vote.</param>
    /// <param name="entry">The entry of a later slot.</param>
    /// <param name="gap">The proven checkpoints around the slot.</param>
    /// <returns>Calldata.</returns>
    public static Bytes SlashFalseEntry(
        ulong slot, Hash256 checkpoint, CompactSignature vote, SignedEntry entry, ProvenGap gap)
    {
        ArgumentNullException.ThrowIfNull(entry);
        ArgumentNullException.ThrowIfNull(gap);
        CompactSignature signature = CompactSignature.From(entry.Signature);
        Bytes evidence = new AbiTuple()
            .Add(slot).Add(RollupCalls.Encode(new EquivocatingMessage(checkpoint, vote)))
            .Add(entry.Slot).Add(entry.UnlockedFrom).Add(signature.R).Add(signature.Vs)
            .Add(new AbiTuple().Add(gap.Number).Add(gap.Below.Encode()).Add(gap.Above.Encode()))
            .EncodeCall(ContractArtifact.FaultJudge.Selector("slashFalseEntry").Span);
        return Call("slash", new AbiTuple().AddBytes(evidence.Span));
    }

    private static Bytes Call(string function, AbiTuple arguments) =>
        arguments.EncodeCall(ContractArtifact.Rollup.Selector(function).Span);
}
