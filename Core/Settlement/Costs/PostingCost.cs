using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Costs;

/// <summary>The cost of posting one checkpoint or a batch, with the transactions that carry further blobs.</summary>
/// <param name="Whole">The cost.</param>
/// <param name="Checkpoints">The numbers of the checkpoints, at least one.</param>
/// <param name="Blobs">The versioned hashes of all blobs.</param>
public sealed record PostingCost(L1Cost Whole, ImmutableArray<ulong> Checkpoints, ImmutableArray<Hash256> Blobs)
{
    /// <summary>A checkpoint's equal share. The last one also bears the remainder, so the shares add up.</summary>
    /// <param name="checkpoint">One of <see cref="Checkpoints"/>.</param>
    /// <returns>The share.</returns>
    public L1Cost ShareOf(ulong checkpoint)
    {
        ulong count = (ulong)Checkpoints.Length;
        return new L1Cost(
            (ulong)Share(Whole.Gas), Share(Whole.GasWei), (ulong)Share(Whole.BlobGas), Share(Whole.BlobWei));

        UInt256 Share(UInt256 whole) => (whole / count) + (checkpoint == Checkpoints[^1] ? whole % count : default);
    }
}
