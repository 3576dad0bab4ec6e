using System.Numerics;
using Cloud.Deployment.Fees;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Locks;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Provisioning;

/// <summary>What a day of a rollup costs on L1 while prices stand still, and which load pays for it. Pure.</summary>
/// <param name="Floor">The base fee that the default terms give at these prices, in wei.</param>
/// <param name="Quiet">A day on which every checkpoint waits for a batch as long as it may by default.</param>
/// <param name="EverySlot">A day on which every checkpoint is posted alone, in one blob.</param>
/// <param name="BreakEven">Transfers a second from which base fees pay for L1; null where no load does.</param>
public sealed record OperatingCost(ulong Floor, OperatingCost.Day Quiet, OperatingCost.Day EverySlot, double? BreakEven)
{
    private const double SecondsPerDay = 86_400;

    /// <summary>Bytes in a blob of a transfer to a new address.</summary>
    private const ulong TransferBytes = 100;

    /// <summary>Calculates it.</summary>
    /// <param name="plan">The rollup.</param>
    /// <param name="l1ChainId">L1's chain id, which decides the default periods.</param>
    /// <param name="fork">L1's fork, which decides the gas.</param>
    /// <param name="market">L1's prices, with the tip that the keys would pay.</param>
    internal static OperatingCost Of(RollupPlan plan, ulong l1ChainId, L1Fork fork, MarketFees market)
    {
        plan = plan.For(l1ChainId);
        OperatingGas gas = OperatingGas.Of(fork, (ulong)plan.CommitteeSize);
        double slots = SecondsPerDay / plan.Slot.TotalSeconds;
        double epochs = slots / plan.EpochSlots;
        double always = (epochs * gas.SetUp) + (slots * gas.Proven);
        Day everySlot = DayOf(always + (slots * gas.Checkpoint) + (epochs * gas.Proof), blobs: slots);
        Day quiet = everySlot;
        double batched =
            Math.Min(Math.Floor(BacklogRules.DefaultWait(plan.Backlog.Slots)), LockedBatch.MaxCheckpoints);
        if (batched >= 2 && !RollupPlan.IsDevelopmentChain(l1ChainId))
        {
            RollupClock clock = RollupClock.Of(plan.ParametersFrom(DateTimeOffset.UnixEpoch.AddDays(365), default));
            double batches = slots / batched;
            double proofs = Math.Min(batches, epochs / clock.QuietEpochs);
            quiet = DayOf(always + (batches * gas.Batch) + (slots * gas.Batched) + (proofs * gas.Proof), batches);
        }

        // Checkpoints are posted as soon as they have paid for that. So income is left for proofs and committees only
        // when each slot pays for itself, and the quiet day does not decide the break-even.
        L1Prices prices = new(market.BaseFee, market.BlobBaseFee);
        ulong floor = FeeTerms.Default.FloorAt(prices);
        BigInteger gain = ((BigInteger)floor * IntrinsicGas.Base) - ((BigInteger)prices.PerByte * TransferBytes);
        double? breakEven = gain > 0 ? (double)(BigInteger)everySlot.Wei / (double)gain / SecondsPerDay : null;
        return new OperatingCost(floor, quiet, everySlot, breakEven);

        Day DayOf(double used, double blobs)
        {
            (ulong wholeGas, ulong wholeBlobs) = ((ulong)Math.Ceiling(used), (ulong)Math.Ceiling(blobs));
            UInt256 blobWei = UInt256.Min(market.BlobBaseFee, ulong.MaxValue) * (BlobSidecar.GasPerBlob * wholeBlobs);
            return new Day(wholeGas, wholeBlobs, ((market.BaseFee + market.Tip) * wholeGas) + blobWei);
        }
    }

    /// <summary>The transactions of publisher, keeper and prover on one day.</summary>
    /// <param name="Gas">Their gas.</param>
    /// <param name="Blobs">Their blobs.</param>
    /// <param name="Wei">What both cost.</param>
    public sealed record Day(ulong Gas, ulong Blobs, UInt256 Wei);
}
