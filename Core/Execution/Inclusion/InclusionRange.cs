using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Inclusion;

/// <summary>The blocks that one submission asks for. Bounds are inclusive, and timestamps in Unix seconds.</summary>
internal readonly record struct InclusionRange(ulong MinBlock, ulong MaxBlock, ulong MinTimestamp, ulong MaxTimestamp)
{
    /// <summary>Says why neither a block nor any later one is in any of the ranges; null if one can be.</summary>
    public static string? FindEnd(ImmutableArray<InclusionRange> ranges, ulong number, ulong timestamp) =>
        ranges.Any(range => range.FindEnd(number, timestamp) is null) ? null : ranges[^1].FindEnd(number, timestamp);

    /// <summary>Reads <see cref="ToKnown"/>; null for a value that is no range.</summary>
    public static InclusionRange? FromKnown(KnownValue known) =>
        known is { Part: KnownPart.Nonce, Value.IsZero: true, Slot: { IsZero: false } bounds }
            && known.Address == Address.Zero ? new InclusionRange(bounds.U0, bounds.U1, bounds.U2, bounds.U3) : null;

    /// <summary>The range as a known value that always holds: the nonce of the zero address is zero.</summary>
    /// <remarks>
    /// A nonce has no slot, so that field is free. A release that knows only one range still reads such conditions
    /// from a journal or a peer, and keeps to the first range.
    /// </remarks>
    public KnownValue ToKnown() =>
        new(Address.Zero, KnownPart.Nonce, UInt256.Zero, new UInt256(MinBlock, MaxBlock, MinTimestamp, MaxTimestamp));

    public bool Contains(ulong number, ulong timestamp) =>
        number >= MinBlock && number <= MaxBlock && timestamp >= MinTimestamp && timestamp <= MaxTimestamp;

    /// <summary>Says why neither a block nor any later one is in the range; null if one can be.</summary>
    public string? FindEnd(ulong number, ulong timestamp) =>
        MinBlock > MaxBlock ? $"the first block {MinBlock} is after the last block {MaxBlock}"
        : MinTimestamp > MaxTimestamp ? $"the first timestamp {MinTimestamp} is after the last one, {MaxTimestamp}"
        : number > MaxBlock ? $"block {number} is after the last block {MaxBlock}"
        : timestamp > MaxTimestamp ? $"timestamp {timestamp} is after the last timestamp {MaxTimestamp}"
        : null;

    /// <summary>Says why a block is before the range; null if it is not.</summary>
    public string? FindDelay(ulong number, ulong timestamp) =>
        number < MinBlock ? $"block {number} is before the first block {MinBlock}"
        : timestamp < MinTimestamp ? $"timestamp {timestamp} is before the first timestamp {MinTimestamp}"
        : null;
}
