using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Contracts;

/// <summary>Calldata for a checkpoint with wrong data or a disputed result.</summary>
internal static class RepairCalls
{
    /// <summary>Posts the data of a checkpoint again.</summary>
    /// <param name="number">The checkpoint.</param>
    /// <param name="parts">Versioned hashes of the blobs that were posted ahead, by transaction.</param>
    internal static Bytes Mend(ulong number, IEnumerable<ImmutableArray<Hash256>> parts) =>
        RollupAbi.Mend(number, parts.Select(static part => RollupCalls.Packed(part)));

    /// <summary>Removes a checkpoint to which the provers have objected on L1, and all that follow it.</summary>
    /// <param name="number">The checkpoint.</param>
    /// <param name="wrong">Its record, or that of the last checkpoint of its batch.</param>
    /// <param name="parent">The record below it.</param>
    /// <param name="rival">The lock of another checkpoint on that parent. It must name its blobs.</param>
    /// <param name="committee">The committee of that slot.</param>
    internal static Bytes Drop(
        ulong number, CheckpointRecord wrong, CheckpointRecord parent, LockCertificate rival, Committee committee) =>
        RollupAbi.Drop(
            number,
            rival.Data!.Blobs.Hash,
            RollupCalls.DataOfCall(rival.Checkpoint.Encode(), depositCount: 0, committee),
            (CheckpointLock.Of(rival, committee) with { Replaced = new(rival.Checkpoint, wrong, parent) }).ToAbi(),
            objection: default);

    /// <summary>Votes to remove a checkpoint for good, to which the provers have objected on L1.</summary>
    /// <param name="number">The checkpoint, or the first one of its batch.</param>
    /// <param name="entry">The checkpoint, or the last one of its batch.</param>
    /// <param name="parent">The checkpoint below the number.</param>
    /// <param name="committee">That of the entry's slot.</param>
    /// <param name="votes">A bitmap of the signers in 32 bytes, and their compact signatures.</param>
    internal static Bytes RollBack(
        ulong number, CheckpointRecord entry, CheckpointRecord parent, Committee committee, Bytes votes) =>
        RollupAbi.RollBack(
            number, entry.ToAbi(), parent.ToAbi(), new(committee.Seed, committee.Members, votes), objection: default);
}
