using Cloud.Protocol.Flashblocks;

namespace Cloud.Replica.Journaling;

/// <summary>A flashblock within its slot: its position, and the hash of its payload.</summary>
internal readonly record struct FlashblockMark(uint Chunk, uint Index, Hash256 Hash)
{
    /// <summary>After every position.</summary>
    internal static FlashblockMark End => new(uint.MaxValue, uint.MaxValue, default);

    internal static FlashblockMark Of(FlashblockPayload payload) => new(payload.Chunk, payload.Index, payload.Hash);

    internal bool IsAfter(FlashblockMark other) => (Chunk, Index).CompareTo((other.Chunk, other.Index)) > 0;
}
