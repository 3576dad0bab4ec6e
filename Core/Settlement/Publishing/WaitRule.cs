using Cloud.Deployment.Fees;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Locks;

namespace Cloud.Settlement.Publishing;

/// <summary>How long checkpoints may stay off L1 to save money. Times are L1's, in Unix seconds.</summary>
/// <param name="Clock">The contract's time.</param>
/// <param name="MaxDelay">Seconds that a locked checkpoint may wait; 0 posts at once.</param>
/// <param name="LockTimeout">Seconds after its slot's start for which a checkpoint may wait for its lock.</param>
public sealed record WaitRule(RollupClock Clock, ulong MaxDelay, ulong LockTimeout)
{
    /// <summary>The longest wait, of the backlog's bound. The rest is for the posting, and for a slow L1.</summary>
    public const double ShareOfBound = BacklogRules.WaitingShare;

    /// <summary>The least gas that a sender pays for a byte of packed data, on average (EIP-7623).</summary>
    private const ulong GasPerByte = 38;

    /// <summary>Slots that a locked checkpoint may wait, rounded up.</summary>
    public ulong MaxDelaySlots => (MaxDelay + Clock.SlotDuration - 1) / Clock.SlotDuration;

    /// <summary>Whether checkpoints have paid for their posting, and no block's data costs more than it paid.</summary>
    /// <param name="earned">Their base fees.</param>
    /// <param name="gas">Gas of the transactions that would post them.</param>
    /// <param name="blobs">Blobs of these transactions.</param>
    /// <param name="market">What L1 charges.</param>
    internal static bool HasPaid(Earnings earned, ulong gas, int blobs, in MarketFees market)
    {
        UInt256 cost = ((market.BaseFee + market.Tip) * gas)
            + (market.BlobBaseFee * (BlobSidecar.GasPerBlob * (ulong)blobs));
        UInt256 byteOnL1 = new L1Prices(market.BaseFee, market.BlobBaseFee).PerByte;

        // Not the average: after a spike, dear blocks would carry the data from before it to L1 at a loss.
        return earned.Wei >= cost && (earned.LeastBaseFee is not { } least || least * GasPerByte >= byteOnL1);
    }

    /// <summary>Whether a locked checkpoint has waited enough. Its building began a slot before its own.</summary>
    internal bool IsOverdue(ulong slot, ulong time) => time + Clock.SlotDuration >= Clock.StartOf(slot) + MaxDelay;

    /// <summary>Whether a checkpoint without a lock must stop waiting for one, to make its window.</summary>
    internal bool IsLockOverdue(ulong slot, ulong time) => time >= Clock.StartOf(slot) + LockTimeout;
}
