using Cloud.Ethereum.Blocks;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Recovery;

/// <summary>The block that a transaction was promised, in the eight bytes that the log of promises has.</summary>
/// <remarks>
/// A number alone does not name a block: when a chunk is lost, one of a later slot gets its number. So the top 24
/// bits hold a stamp of the block's time, which repeats after 194 days. The two bits below them hold the rank that the
/// block had reached. Format 4 wrote neither.
/// The status <c>ordered</c> promises a slot and no block. It has the number 0, and the stamp of the slot's end.
/// </remarks>
internal readonly record struct PromisedBlock(ulong Bits)
{
    private const int NumberBits = 38;
    private const int StampShift = 40;

    // Below these are preconfirmed, 0, and proposed, 1. L1 gives the higher statuses back.
    private const ulong Attested = 2;
    private const ulong Locked = 3;

    // Zero is no stamp, and the highest value belongs to Released.
    private const ulong Stamps = (1 << 24) - 2;

    /// <summary>The transaction is in the mempool.</summary>
    internal static PromisedBlock Accepted => default;

    /// <summary>The transaction was dropped.</summary>
    internal static PromisedBlock Released => new(ulong.MaxValue);

    internal ulong Number => Bits & ((1UL << NumberBits) - 1);

    private ulong Rank => (Bits >> NumberBits) & Locked;

    private ulong Stamp => Bits >> StampShift;

    /// <summary>A block that is settled or parked.</summary>
    internal static PromisedBlock Of(BlockHeader header) => Of(header.Number, header.Timestamp, Locked);

    /// <param name="number">The block's number.</param>
    /// <param name="time">Its timestamp in seconds; null for the mempool, whose number is 0.</param>
    /// <param name="status">The transaction's status.</param>
    internal static PromisedBlock Of(ulong number, ulong? time, TransactionStatus status) =>
        Of(number, time, status switch
        {
            TransactionStatus.Proposed => 1,
            TransactionStatus.Attested => Attested,
            _ => TransactionStatuses.SealedPlaceOf(status) is null ? 0 : Locked,
        });

    /// <summary>Whether the stamp is of this timestamp; null without a stamp.</summary>
    internal bool? IsOf(ulong? time) => Stamp == 0 ? null : Stamp == StampOf(time);

    /// <summary>Whether the promise holds for a transaction that is in another one's block.</summary>
    internal bool IsKeptBy(PromisedBlock actual) => IsPlacedBy(actual) && actual.Rank >= Rank;

    /// <summary>Whether only the signatures of the block are missing for that.</summary>
    internal bool LacksOnlyRankIn(PromisedBlock actual) => IsPlacedBy(actual) && actual.Rank < Rank;

    private static PromisedBlock Of(ulong number, ulong? time, ulong rank) =>
        new(number | (rank << NumberBits) | (StampOf(time) << StampShift));

    private static ulong StampOf(ulong? time) => (time % Stamps) + 1 ?? 0;

    private bool IsPlacedBy(PromisedBlock actual) => Number > 0
        ? Number == actual.Number && (Stamp == actual.Stamp || Stamp == 0)
        : this == Accepted || (actual.Stamp != 0 && (Stamp + Stamps - actual.Stamp) % Stamps < Stamps / 2);
}
