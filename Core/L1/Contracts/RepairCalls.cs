using System.Collections.Immutable;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Contracts;

/// <summary>Calldata for a checkpoint whose blobs lack its data, from contract version 4.</summary>
internal static class RepairCalls
{
    /// <summary>Posts the data of a checkpoint again.</summary>
    /// <param name="number">The checkpoint.</param>
    /// <param name="parts">Versioned hashes of the blobs that were posted ahead, by transaction.</param>
    internal static Bytes Mend(ulong number, IEnumerable<ImmutableArray<Hash256>> parts)
    {
        AbiTuple lists = new();
        foreach (ImmutableArray<Hash256> part in parts)
        {
            lists.AddBytes([.. part.SelectMany(static hash => hash.ToArray())]);
        }

        return new AbiTuple().Add(number).AddArray(lists).EncodeCall(ContractArtifact.Rollup.Selector("mend").Span);
    }

    /// <summary>Removes a checkpoint to which the provers have objected on L1, and all that follow it.</summary>
    /// <param name="number">The checkpoint.</param>
    /// <param name="wrong">Its record, or that of the last checkpoint of its batch.</param>
    /// <param name="parent">The record below it.</param>
    /// <param name="rival">The lock of another checkpoint on that parent. It must name its blobs.</param>
    /// <param name="committee">The committee of that slot.</param>
    internal static Bytes Drop(
        ulong number, CheckpointRecord wrong, CheckpointRecord parent, LockCertificate rival, Committee committee) =>
        new AbiTuple()
            .Add(number)
            .Add(rival.Data!.Blobs.Hash)
            .AddBytes(RollupCalls.DataOfCall(rival.Checkpoint.Encode(), depositCount: 0, committee))
            .Add((CheckpointLock.Of(rival, committee) with { Replaced = new(rival.Checkpoint, wrong, parent) })
                .Encode())
            .AddBytes([])
            .EncodeCall(ContractArtifact.Rollup.Selector("drop").Span);
}
