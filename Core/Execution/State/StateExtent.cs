using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Cloud.Execution.State;

/// <summary>Which blocks a state's folder has.</summary>
/// <param name="Head">The newest and the oldest one.</param>
/// <param name="Segments">The first block of each segment of the history. The first one has the oldest block.</param>
internal sealed record StateExtent(StateHead Head, ImmutableArray<ulong> Segments)
{
    // A read of an old block seeks in each later segment, and a segment frees its room only as a whole.
    private const int SegmentsOfHistory = 8;
    private const int ShortestSegment = 256;

    /// <summary>Of a state whose history is one segment.</summary>
    public StateExtent(StateHead head)
        : this(head, [head.OldestBlock])
    {
    }

    /// <returns>Null for no record.</returns>
    public static StateExtent? Read(byte[]? stored) => stored is null ? null : new(
        StateHead.Read(stored.AsSpan(0, StateHead.Length)),
        [.. MemoryMarshal.Cast<byte, ulong>(stored.AsSpan(StateHead.Length))]);

    public byte[] ToStored() => [.. Head.ToStored(), .. MemoryMarshal.AsBytes(Segments.AsSpan())];

    public ulong SegmentOf(ulong block) => Segments.Last(start => start <= block);

    /// <summary>The segments that have a change after a block, oldest first.</summary>
    public IEnumerable<ulong> SegmentsAfter(ulong block) =>
        block < Head.BlockNumber ? Segments.Skip(Segments.IndexOf(SegmentOf(block + 1))) : [];

    /// <summary>The extent after a commit of further blocks.</summary>
    /// <param name="head">The last one.</param>
    /// <param name="historyBlocks">How many blocks below it stay readable.</param>
    public StateExtent AdvancedTo(StateHead head, int historyBlocks)
    {
        // Layers in memory read the former head until they are told of the commit.
        ulong expired = head.BlockNumber - Math.Min(head.BlockNumber, (ulong)historyBlocks);
        ulong oldest = Math.Clamp(expired, Head.OldestBlock, Head.BlockNumber);
        ulong next = Head.BlockNumber + 1;
        bool isFull = next - Segments[^1] >= (ulong)Math.Max(ShortestSegment, historyBlocks / SegmentsOfHistory);
        ImmutableArray<ulong> kept = Segments[Segments.IndexOf(SegmentOf(oldest))..];
        return new(head with { OldestBlock = oldest }, isFull ? kept.Add(next) : kept);
    }

    /// <summary>The extent after the blocks above one were undone.</summary>
    public StateExtent RewoundTo(StateHead head) => new(head, Segments.RemoveAll(start => start > head.BlockNumber));
}
