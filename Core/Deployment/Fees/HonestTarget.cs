using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.L1.Transactions;

namespace Cloud.Deployment.Fees;

/// <summary>The <see cref="FeeTarget"/> that an honest proposer declares. Pure.</summary>
/// <param name="genesis">The rollup.</param>
/// <param name="chunksPerSlot">How many chunks a full slot has, from 1.</param>
public sealed class HonestTarget(GenesisConfig genesis, int chunksPerSlot)
{
    // Two slots' blobs are on their way to L1 when all is well. Each two more add one floor, up to 16 in all.
    private const ulong FreeSlots = 2;
    private const ulong SlotsPerFloor = 2;
    private const ulong MaxFloors = 16;

    // L1's prices often halve, and that must not wake a resting chain.
    private const ulong IdleFloors = 4;

    /// <summary>Bytes of a chunk, as they land in blobs, at which the base fee stays.</summary>
    public ulong DataTarget { get; } =
        Math.Max(1, genesis.SlotLimits.DataBytes / (ulong)chunksPerSlot / genesis.Fees.Elasticity);

    /// <summary>The floor with the surcharge for data that L1 has not taken.</summary>
    /// <param name="floor">The floor by L1's prices, in wei.</param>
    /// <param name="fullBlobs">Full blobs of locked checkpoints that are not on L1.</param>
    /// <param name="terms">The terms, whose greatest floor bounds the result.</param>
    /// <returns>Wei.</returns>
    public ulong WithBacklog(ulong floor, ulong fullBlobs, FeeTerms terms)
    {
        ArgumentNullException.ThrowIfNull(terms);
        ulong slot = (ulong)(genesis.SlotLimits.Blobs ?? BlobSidecar.MaxBlobs);
        ulong step = SlotsPerFloor * slot;
        ulong excess = Math.Min(fullBlobs - Math.Min(fullBlobs, FreeSlots * slot), (MaxFloors - 1) * step);
        return terms.Clamp((UInt256)floor * (step + excess) / step);
    }

    /// <summary>Whether a base fee is so far above the floor that an idle chain builds blocks to lower it.</summary>
    /// <remarks>Otherwise a dishonest proposer, who builds all its blocks, would outrun the honest ones.</remarks>
    /// <param name="floor">The floor with its surcharge, in wei.</param>
    /// <param name="baseFee">Base fee of the next block, in wei.</param>
    /// <returns>True above four times the least base fee that blocks can reach.</returns>
    public bool IsFarAbove(ulong floor, in UInt256 baseFee) =>
        baseFee / IdleFloors > UInt256.Max(floor, genesis.Fees.MinBaseFee);

    /// <summary>The target: the larger of the floor and of EIP-1559 applied to data.</summary>
    /// <param name="floor">The floor with its surcharge, in wei.</param>
    /// <param name="baseFee">Base fee of the block that declares the target, in wei.</param>
    /// <param name="parentData">Bytes of its parent, as they land in blobs. Its own are not known yet.</param>
    /// <returns>Wei.</returns>
    public ulong For(ulong floor, in UInt256 baseFee, long parentData) =>
        Math.Max(floor, Follow(baseFee, (ulong)parentData, DataTarget, 1));

    /// <summary>The same, and at least EIP-1559 applied to the parent's slow gas.</summary>
    internal ulong For(ulong floor, in UInt256 baseFee, in ChunkLimits parent)
    {
        ulong limit = parent.SlowGasLimit(genesis.GasLimit);
        return Math.Max(
            For(floor, baseFee, parent.Data),
            Follow(baseFee, Math.Min(parent.SlowGasLoad, limit), limit, genesis.Fees.Elasticity));
    }

    /// <summary>Whether a declared target raises the base fee beyond all that prices and use explain.</summary>
    /// <remarks>
    /// Proposers differ in their view of L1 and of the backlog, so the floor counts with the greatest surcharge, twice.
    /// </remarks>
    /// <param name="target">The declared target, in wei.</param>
    /// <param name="floor">The floor by the highest recent prices, without a surcharge.</param>
    /// <param name="baseFee">Base fee of the block that declares it.</param>
    /// <param name="parent">What the block below uses.</param>
    internal bool Overcharges(ulong target, ulong floor, in UInt256 baseFee, in ChunkLimits parent) =>
        target > baseFee && target / (2 * MaxFloors) > floor && target > For(0, baseFee, parent);

    private ulong Follow(in UInt256 baseFee, ulong used, ulong limit, ulong elasticity) => (ulong)UInt256.Min(
        BaseFee.Next(UInt256.Min(baseFee, ulong.MaxValue), used, limit, elasticity, genesis.Fees.Denominator),
        ulong.MaxValue);
}
