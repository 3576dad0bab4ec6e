using Cloud.Deployment.Fees;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;

namespace Cloud.Replica.Blocks;

/// <summary>Judges a proposer's fee target by this node's prices of L1. Without prices it accepts any.</summary>
internal sealed class TargetJudge(BlockRules rules, int chunksPerSlot, FeePolicy policy)
{
    /// <param name="extraData">Of the block that declares the target.</param>
    /// <param name="parent">The block below.</param>
    /// <param name="used">What that one uses.</param>
    internal bool Overcharges(Bytes extraData, BlockHeader parent, in ChunkLimits used) =>
        FeeTarget.Decode(extraData) is { } target && rules.BaseFeeAfter(parent) is var baseFee && target > baseFee
        && policy.Highest is { } prices
        && new HonestTarget(rules.LimitsOf(parent), chunksPerSlot)
            .Overcharges(target, policy.Terms().FloorAt(prices), baseFee, used);
}
