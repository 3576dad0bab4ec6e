using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Transactions;

namespace Cloud.L1.Sending;

/// <summary>How much to pay and how long to wait. The section Publishing of the configuration.</summary>
public sealed record PublishingPolicy
{
    /// <summary>Wei above which nodes reject a transaction (--rpc.txfeecap). Reth counts blob gas in it too.</summary>
    internal static readonly UInt256 MostFee = 1_000_000_000_000_000_000UL;

    /// <summary>Least tip in wei, from 1. The default is the least that geth builds blocks with.</summary>
    public UInt256 MinTip { get; init; } = 1_000_000UL;

    /// <summary>Highest tip in wei of any bid, also of a replacement or a cancel.</summary>
    public UInt256 MaxTip { get; init; } = 10_000_000_000UL;

    /// <summary>Least blob fee cap in wei.</summary>
    public UInt256 MinBlobFeeCap { get; init; } = 1_000_000_000UL;

    /// <summary>
    /// Most that a unit of gas may cost in wei. Above it a transaction is held and sent again unchanged.
    /// </summary>
    public UInt256 MaxFeeCap { get; init; } = 2_000_000_000_000UL;

    /// <summary>Most that a unit of blob gas may cost in wei.</summary>
    public UInt256 MaxBlobFeeCap { get; init; } = 3_000_000_000_000UL;

    /// <summary>
    /// Transactions of a lane that wait to be mined at the same time, 1 to 16 (geth's limit of an account).
    /// </summary>
    public int MaxInFlight { get; init; } = 2;

    /// <summary>
    /// L1 blocks without inclusion after which a transaction is looked at again: sent again, or replaced where it pays
    /// too little.
    /// </summary>
    public ulong RetryBlocks { get; init; } = 1;

    /// <summary>
    /// L1 blocks for which a nonce must be seen as used by a transaction that is not ours before the publication is
    /// given up and queued again.
    /// </summary>
    public ulong LostBlocks { get; init; } = 3;

    /// <summary>Seconds of an L1 slot: the next block is at least so much later than the newest one.</summary>
    public ulong L1BlockTime { get; init; } = 12;

    /// <summary>
    /// What a second of delay of a checkpoint is worth, in wei: posting waits for lower prices only where it saves
    /// more.
    /// </summary>
    public UInt256 DelayCost { get; init; } = 1_000_000_000_000UL;

    /// <summary>Most L1 blocks that posting waits for lower prices; 0 posts at once.</summary>
    public ulong MaxWaitBlocks { get; init; } = 8;

    /// <summary>
    /// L1 blocks before the deadline that are never waited into: room for a replacement and a missed block.
    /// </summary>
    public ulong MarginBlocks { get; init; } = 2;

    /// <summary>A first bid: room for the base fee to double.</summary>
    /// <param name="market">What L1 charges.</param>
    /// <returns>The bid, not above the ceilings.</returns>
    public FeeBid Suggest(in MarketFees market)
    {
        UInt256 tip = TipFor(market);
        return Clamp(new FeeBid(tip, tip + (market.BaseFee * 2UL), Max(market.BlobBaseFee * 2UL, MinBlobFeeCap)));
    }

    /// <summary>A bid that pools take in the place of the highest one so far.</summary>
    /// <param name="highest">The highest of each price so far.</param>
    /// <param name="market">What L1 charges.</param>
    /// <returns>At least twice of each price, and what the market wants; null where that is above a ceiling.</returns>
    public FeeBid? Replace(in FeeBid highest, in MarketFees market)
    {
        FeeBid bid = highest.Doubled().Max(Suggest(market));
        return Clamp(bid) == bid && bid.Covers(market, MinTip) ? bid : null;
    }

    /// <summary>A bid with each price lowered to its ceiling.</summary>
    internal FeeBid Clamp(in FeeBid bid)
    {
        UInt256 feeCap = Min(bid.FeeCap, MaxFeeCap);
        return new FeeBid(Min(Min(bid.Tip, MaxTip), feeCap), feeCap, Min(bid.BlobFeeCap, MaxBlobFeeCap));
    }

    /// <summary>The bounds of a bid that nothing forces: its tip leaves room for a replacement or a cancel.</summary>
    internal PublishingPolicy Unforced(PublicationJob job) => this with { MaxTip = Max(MinTip, Raisable(job, MaxTip)) };

    /// <summary>Whether no bid within the caps can take this one's place in a pool.</summary>
    internal bool IsLast(PublicationJob job, in FeeBid bid) =>
        IsLastTip(job, bid) || bid.FeeCap > Raisable(job, MaxFeeCap)
        || (job.Blobs > 0 && bid.BlobFeeCap > Raisable(job, MaxBlobFeeCap));

    /// <summary>Whether that is so because of its tip.</summary>
    internal bool IsLastTip(PublicationJob job, in FeeBid bid) => bid.Tip > Raisable(job, MaxTip);

    /// <summary>Whether the next block comes too late for a job.</summary>
    internal bool HasExpired(PublicationJob job, L1Block head) => head.Timestamp + L1BlockTime >= job.Deadline;

    /// <summary>The market's tip within the bounds.</summary>
    internal UInt256 TipFor(in MarketFees market) => Max(Min(market.Tip, MaxTip), MinTip);

    /// <summary>
    /// A replacement for a transaction without blobs: a tenth more is enough where the ceiling is near.
    /// </summary>
    internal FeeBid? ReplaceWithoutBlobs(in FeeBid highest, in MarketFees market)
    {
        FeeBid bid = Clamp(highest.Doubled().Max(Suggest(market))) with { BlobFeeCap = highest.BlobFeeCap };
        bool isEnough = bid.Tip * 10UL > highest.Tip * 11UL && bid.FeeCap * 10UL > highest.FeeCap * 11UL;
        return isEnough && bid.Covers(market, MinTip) ? bid : null;
    }

    /// <summary>Lowers the ceilings to what nodes accept for a job, as long as the next block's fees fit.</summary>
    internal PublishingPolicy For(PublicationJob job, in MarketFees market)
    {
        (ulong gas, ulong blobGas) = (Math.Max(job.GasLimit, 1), (ulong)job.Blobs * BlobSidecar.GasPerBlob);
        UInt256 price = TipFor(market) + (market.BaseFee * 9UL / 8UL);
        UInt256 blobPrice = Min(market.BlobBaseFee, MaxBlobFeeCap) * 9UL / 8UL;
        UInt256 needed = (price * gas) + (blobPrice * blobGas);
        if (blobGas == 0 || needed > MostFee)
        {
            return this with { MaxFeeCap = Min(MaxFeeCap, Max(MostFee / gas, price)) };
        }

        // Gas and blob gas each get half of what the next block leaves.
        UInt256 spare = (MostFee - needed) / 2UL;
        return this with
        {
            MaxFeeCap = Min(MaxFeeCap, price + (spare / gas)),
            MaxBlobFeeCap = Min(MaxBlobFeeCap, blobPrice + (spare / blobGas)),
        };
    }

    /// <summary>The highest price that can be outbid within a cap: twice with blobs, else a tenth more.</summary>
    private static UInt256 Raisable(PublicationJob job, in UInt256 cap) =>
        job.Blobs > 0 ? cap / 2UL : cap - Min(cap, (cap / 11UL) + UInt256.One);

    private static UInt256 Max(in UInt256 left, in UInt256 right) => left > right ? left : right;

    private static UInt256 Min(in UInt256 left, in UInt256 right) => left < right ? left : right;
}
