using Cloud.Execution.Building;
using Cloud.Protocol.Batches;

namespace Cloud.Replica.Batches;

/// <summary>The room that batches need in a chunk, by what they declare.</summary>
internal static class ChunkRoom
{
    internal static ChunkLimits SizeOf(BatchHeader batch) => new(batch.Load!.Gas, (int)batch.Load.Count, batch.Length);

    internal static bool Holds(ChunkLimits room, BatchHeader batch) => SizeOf(batch).Minus(room) == default;

    /// <summary>A chunk's share, plus room for the largest batch that is due and exceeds the share.</summary>
    /// <remarks>In busy slots no share ever grows to it, and later batches wait behind it.</remarks>
    /// <param name="share">The chunk's share of the slot.</param>
    /// <param name="rest">The most that the chunk may use.</param>
    /// <param name="ordered">The slot's batches that the chain has not passed. A part of one may be executed.</param>
    /// <param name="listable">The batches that a list may name, the oldest first.</param>
    internal static ChunkLimits Widen(
        ChunkLimits share, ChunkLimits rest, IEnumerable<BatchHeader> ordered, IEnumerable<BatchHeader> listable)
    {
        ChunkLimits largest = listable.DistinctBy(static batch => batch.Producer).Where(batch => Holds(rest, batch))
            .Concat(ordered).Where(batch => !Holds(share, batch)).Select(SizeOf)
            .Aggregate(default(ChunkLimits), static (most, size) => Sum(most, size.Minus(most)));
        return Sum(share, ChunkLimits.Min(largest, rest.Minus(share)));
    }

    private static ChunkLimits Sum(ChunkLimits left, ChunkLimits right) =>
        new(left.Gas + right.Gas, left.Transactions + right.Transactions, left.Data + right.Data);
}
