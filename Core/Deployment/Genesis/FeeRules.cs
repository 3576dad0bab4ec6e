using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;

namespace Cloud.Deployment.Genesis;

/// <summary>How the base fee moves (EIP-1559). Consensus values.</summary>
/// <param name="InitialBaseFee">Base fee of block 0 in wei.</param>
/// <param name="MinBaseFee">The base fee never falls below it, in wei.</param>
/// <param name="Elasticity">The gas limit divided by this is the target, from 1.</param>
/// <param name="Denominator">The base fee moves by at most one part in this many per block, from 1.</param>
public sealed record FeeRules(UInt256 InitialBaseFee, UInt256 MinBaseFee, ulong Elasticity, ulong Denominator)
{
    /// <summary>One gwei at first, never below 1,000 wei, Ethereum's elasticity, and the denominator that rollups with short blocks use.</summary>
    public static FeeRules Default { get; } = new(1_000_000_000, 1_000, BaseFee.DefaultElasticity, 50);

    /// <summary>Where new rollups collect their base fees: the address of the OP stack's vault.</summary>
    public static Address VaultAddress { get; } = Address.Parse("0x4200000000000000000000000000000000000019");

    /// <summary>
    /// Whether proposers declare a <see cref="FeeTarget"/>. Then the base fee rises by at most one part in
    /// <see cref="Denominator"/> per block, and stays below 2^64 wei.
    /// </summary>
    public bool HasTarget { get; init; }

    /// <summary>Who gets the base fees; null where they are burned.</summary>
    public Address? Vault { get; init; }

    /// <summary>The rules of a new rollup.</summary>
    /// <param name="initialBaseFee">Base fee of block 0 in wei.</param>
    /// <returns>With a target and a vault. Three rises stay below the 20 % that viem adds to the base fee.</returns>
    public static FeeRules ForNewRollup(ulong initialBaseFee) => Default with
    {
        InitialBaseFee = UInt256.Max(initialBaseFee, Default.MinBaseFee),
        Denominator = 16,
        HasTarget = true,
        Vault = VaultAddress,
    };

    /// <summary>Base fee of the block on top of another one.</summary>
    /// <param name="parent">Header of the block below; also a simulated one with any values.</param>
    /// <returns>In wei.</returns>
    public UInt256 BaseFeeAfter(BlockHeader parent)
    {
        ArgumentNullException.ThrowIfNull(parent);
        UInt256 before = HasTarget ? UInt256.Min(parent.BaseFeePerGas, ulong.MaxValue) : parent.BaseFeePerGas;
        ulong gasLimit = Math.Max(parent.GasLimit, Elasticity);
        UInt256 byGas =
            UInt256.Max(BaseFee.Next(before, parent.GasUsed, gasLimit, Elasticity, Denominator), MinBaseFee);
        if (!HasTarget)
        {
            return byGas;
        }

        UInt256 highest = UInt256.Min(before + UInt256.Max(before / Denominator, UInt256.One), ulong.MaxValue);
        return UInt256.Min(UInt256.Max(byGas, FeeTarget.Decode(parent.ExtraData) ?? 0), highest);
    }

    /// <summary>Whether a chunk may have this extraData: none, or a target where the rollup has targets.</summary>
    /// <param name="extraData">What its proposer declares.</param>
    /// <returns>False where the chunk is invalid.</returns>
    public bool Allows(Bytes extraData) => extraData.IsEmpty || (HasTarget && FeeTarget.Decode(extraData) is not null);
}
