using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;

namespace Cloud.L1.Sending;

/// <summary>Something that the lane cannot solve by itself.</summary>
public abstract record LaneAlarm
{
    private LaneAlarm()
    {
    }

    /// <summary>What is wrong, and what to do.</summary>
    public abstract string Message { get; }

    /// <summary>Fees are above the ceiling; the transaction waits as it is.</summary>
    /// <param name="Slot">The publication's slot.</param>
    /// <param name="Market">What L1 charges.</param>
    public sealed record FeeCeiling(ulong Slot, MarketFees Market) : LaneAlarm
    {
        /// <summary>The highest tip in wei, if that is the ceiling in the way of a replacement; else null.</summary>
        public UInt256? MaxTip { get; init; }

        /// <inheritdoc/>
        public override string Message => MaxTip is { } tip
            ? $"A replacement for slot {Slot} needs a tip above {EtherAmount.Gwei(tip)}. "
                + "Raise Silo:MaxTipGwei, or wait."
            : $"Posting slot {Slot} costs more than allowed: L1's base fee is {EtherAmount.Gwei(Market.BaseFee)}, "
                + $"and its blob base fee {EtherAmount.Gwei(Market.BlobBaseFee)}. "
                + "Raise Silo:CheckpointMaxGwei or Silo:CheckpointMaxBlobGwei, or wait.";
    }

    /// <summary>A transaction pays the base fees, no block takes it, and no higher bid is possible.</summary>
    /// <param name="Publisher">The key.</param>
    /// <param name="Nonce">The transaction's nonce, which is the key's next one.</param>
    public sealed record NotMined(Address Publisher, ulong Nonce) : LaneAlarm
    {
        /// <inheritdoc/>
        public override string Message =>
            $"No block takes nonce {Nonce} of {Publisher}, although it pays the base fees, and the fee caps or the "
            + "balance allow no higher bid. If L1's blocks have room, no endpoint passes it on: put another first in "
            + "--l1. If they are full, send ETH to the key, or raise Silo:MaxTipGwei, Silo:CheckpointMaxGwei and "
            + "Silo:CheckpointMaxBlobGwei.";
    }

    /// <summary>The key cannot pay for the next publication.</summary>
    /// <param name="Publisher">The key.</param>
    /// <param name="Balance">Its balance in wei.</param>
    /// <param name="Needed">What is needed in wei.</param>
    public sealed record Unfunded(Address Publisher, UInt256 Balance, UInt256 Needed) : LaneAlarm
    {
        /// <inheritdoc/>
        public override string Message =>
            $"Publisher {Publisher} has {EtherAmount.Text(Balance)} and needs {EtherAmount.Text(Needed)}. "
            + "Send ETH to it, or name another key with Silo:Keys:Publisher.";
    }

    /// <summary>The key has transactions without blobs in the pool.</summary>
    /// <param name="Publisher">The key.</param>
    public sealed record WrongKind(Address Publisher) : LaneAlarm
    {
        /// <inheritdoc/>
        public override string Message => $"Mempools reject blobs of {Publisher} while it has transactions without blobs. Use the key for nothing else; publishing resumes once those are mined.";
    }

    /// <summary>A pool refuses for a reason that does not pass by itself.</summary>
    /// <param name="Slot">The publication's slot.</param>
    /// <param name="Reason">The node's words.</param>
    public sealed record Refused(ulong Slot, string Reason) : LaneAlarm
    {
        /// <inheritdoc/>
        public override string Message => $"L1 rejects the transaction for slot {Slot}: {Reason}.";
    }

    /// <summary>The key's balance does not last.</summary>
    /// <param name="Publisher">The key.</param>
    /// <param name="Balance">Its balance in wei.</param>
    /// <param name="Runway">Publications that it pays for at today's prices.</param>
    public sealed record LowRunway(Address Publisher, UInt256 Balance, ulong Runway) : LaneAlarm
    {
        /// <inheritdoc/>
        public override string Message =>
            $"Publisher {Publisher} has {EtherAmount.Text(Balance)}, enough for {Runway} publications at today's "
            + "prices. Send ETH to it soon.";
    }

    /// <summary>A key does not sign.</summary>
    /// <param name="Publisher">The key.</param>
    /// <param name="Reason">Why, and what to do.</param>
    public sealed record NotSigned(Address Publisher, string Reason) : LaneAlarm
    {
        /// <inheritdoc/>
        public override string Message => $"Publisher {Publisher} did not sign: {Reason}";
    }

    /// <summary>What a publication is made of is gone; what is in flight of it goes on by itself.</summary>
    /// <param name="Slot">The publication's slot.</param>
    public sealed record PayloadMissing(ulong Slot) : LaneAlarm
    {
        /// <inheritdoc/>
        public override string Message => $"The blobs of slot {Slot} are missing in the publisher's store. Check its folder; the slot is abandoned at its deadline.";
    }
}
