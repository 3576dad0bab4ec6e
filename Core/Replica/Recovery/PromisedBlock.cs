using Cloud.Protocol.Blocks;

namespace Cloud.Replica.Recovery;

/// <summary>The block that a transaction was promised, in the eight bytes that the log of promises has.</summary>
/// <remarks>
/// A number alone does not name a block: when a chunk is lost, one of a later slot gets its number. So the 24 bits
/// above the number's 40 hold a stamp of the block's time, which repeats after 194 days. Format 4 wrote no stamp.
/// The status <c>ordered</c> promises a slot and no block. It has the number 0, and the stamp of the slot's end.
/// </remarks>
internal readonly record struct PromisedBlock(ulong Bits)
{
    private const int NumberBits = 40;

    // Zero is no stamp, and the highest value belongs to Released.
    private const ulong Stamps = (1 << 24) - 2;

    /// <summary>The transaction is in the mempool.</summary>
    internal static PromisedBlock Accepted => default;

    /// <summary>The transaction was dropped.</summary>
    internal static PromisedBlock Released => new(ulong.MaxValue);

    internal ulong Number => Bits & ((1UL << NumberBits) - 1);

    private ulong Stamp => Bits >> NumberBits;

    internal static PromisedBlock Of(BlockHeader header) => Of(header.Number, header.Timestamp);

    /// <param name="number">The block's number.</param>
    /// <param name="time">Its timestamp in seconds; null for the mempool, whose number is 0.</param>
    internal static PromisedBlock Of(ulong number, ulong? time) => new(number | (StampOf(time) << NumberBits));

    /// <summary>Whether the stamp is of this timestamp; null without a stamp.</summary>
    internal bool? IsOf(ulong? time) => Stamp == 0 ? null : Stamp == StampOf(time);

    /// <summary>Whether the promise holds for a transaction that is in another one's block.</summary>
    internal bool IsKeptBy(PromisedBlock actual) => Number > 0
        ? Number == actual.Number && (Stamp == actual.Stamp || Stamp == 0)
        : this == Accepted || (actual.Stamp != 0 && (Stamp + Stamps - actual.Stamp) % Stamps < Stamps / 2);

    private static ulong StampOf(ulong? time) => (time % Stamps) + 1 ?? 0;
}
