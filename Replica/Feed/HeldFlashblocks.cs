using Cloud.Protocol.Flashblocks;
using Position = (ulong Slot, uint Chunk, uint Index);

namespace Cloud.Replica.Feed;

/// <summary>Flashblocks that wait for earlier ones, bounded in count and bytes. Not safe for several threads.</summary>
/// <remarks>
/// A proposer can sign flashblocks that never fit. So those of a slot that is over make room for a later slot's.
/// Apart from that the furthest flashblock makes room, because it is needed last.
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
        Position position = PositionOf(flashblock.Payload);
        long size = SizeOf(flashblock.Payload);
        while (ExceededLimit(size) is { } limit)
        {
            if (FindVictim(position, buildingSlot) is not { } victim)
            {
                return new FeedOutcome.LimitReached(limit);
            }

            Remove(victim);
        }

        _held.Add(position, flashblock);
        _bytes += size;
        return null;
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

    private FlashblockPayload? FindVictim(Position incoming, ulong buildingSlot) =>
        All.FirstOrDefault()?.Payload is { } oldest && oldest.Slot < Math.Min(buildingSlot, incoming.Slot) ? oldest
        : All.LastOrDefault()?.Payload is { } furthest && PositionOf(furthest).CompareTo(incoming) > 0 ? furthest
        : null;
}
