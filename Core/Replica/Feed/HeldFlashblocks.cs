using Cloud.Protocol.Flashblocks;
using Position = (ulong Slot, uint Chunk, uint Index);

namespace Cloud.Replica.Feed;

/// <summary>Flashblocks that wait for earlier ones, bounded in count and bytes. Not safe for several threads.</summary>
/// <remarks>
/// A proposer can sign flashblocks that never fit, so those of past slots make room for all others. Within each of
/// the two groups the furthest flashblock makes room, because it is needed last.
/// </remarks>
internal sealed class HeldFlashblocks(FeedOptions options)
{
    // Bytes of memory beside a transaction's encoding, roughly. Without them empty transactions would be free.
    private const int TransactionOverhead = 64;

    private readonly SortedDictionary<Position, Flashblock> _held = [];
    private long _bytes;

    internal int Count => _held.Count;

    /// <summary>In the order of their positions.</summary>
    internal IEnumerable<Flashblock> All => _held.Values;

    /// <summary>The one that waits at a payload's position.</summary>
    internal Flashblock? At(FlashblockPayload payload) => _held.GetValueOrDefault(PositionOf(payload));

    /// <summary>Keeps a flashblock whose position is free.</summary>
    /// <param name="flashblock">The flashblock.</param>
    /// <param name="buildingSlot">The slot under construction; those before it are over.</param>
    /// <returns>The limit that leaves no room for it; null if it is kept.</returns>
    internal FeedOutcome.LimitReached? Add(Flashblock flashblock, ulong buildingSlot)
    {
        long size = SizeOf(flashblock.Payload);
        while (ExceededLimit(size) is { } limit)
        {
            if (All.MaxBy(Rank) is not { } victim || Rank(victim).CompareTo(Rank(flashblock)) < 0)
            {
                return new FeedOutcome.LimitReached(limit);
            }

            Remove(victim.Payload);
        }

        _held.Add(PositionOf(flashblock.Payload), flashblock);
        _bytes += size;
        return null;

        (bool IsPast, Position) Rank(Flashblock one) => (one.Payload.Slot < buildingSlot, PositionOf(one.Payload));
    }

    /// <summary>Drops the one that waits at a payload's position.</summary>
    internal void Remove(FlashblockPayload payload)
    {
        if (_held.Remove(PositionOf(payload), out Flashblock? removed))
        {
            _bytes -= SizeOf(removed.Payload);
        }
    }

    internal void RemoveWhere(Func<FlashblockPayload, bool> isDropped) =>
        Array.ForEach([.. All.Select(static held => held.Payload).Where(isDropped)], Remove);

    private static Position PositionOf(FlashblockPayload payload) => (payload.Slot, payload.Chunk, payload.Index);

    private static long SizeOf(FlashblockPayload payload) =>
        payload.Diff.Transactions.Sum(static transaction => (long)transaction.Length + TransactionOverhead);

    private string? ExceededLimit(long size) =>
        _held.Count >= options.MaxHeldFlashblocks ? nameof(FeedOptions.MaxHeldFlashblocks)
        : _bytes + size > options.MaxHeldFlashblockBytes ? nameof(FeedOptions.MaxHeldFlashblockBytes)
        : null;
}
