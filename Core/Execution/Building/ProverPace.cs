using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;

namespace Cloud.Execution.Building;

/// <summary>What a slot's earlier blocks leave to a block whose slow gas includes prover gas.</summary>
/// <remarks>
/// Such a block's limit on slow gas is its gas limit. One transaction can take many times that, so the next blocks pay
/// the excess off. The debt paces proposers and raises the base fee; only the room binds voters.
/// </remarks>
/// <param name="Debt">Slow gas by which the earlier blocks have exceeded their limits.</param>
/// <param name="Room">Slow gas that the slot may still have.</param>
internal sealed record ProverPace(ulong Debt, ulong Room)
{
    /// <summary>The debt that one transaction can cause. Beyond it, the reserve for small calls is closed.</summary>
    public const ulong DeepDebt = ProverGasWeights.Heaviest * TransactionFields.MaxGasLimit;

    /// <summary>At the highest weight: deposits of 8 million gas, and a bundle of 30 million.</summary>
    public const ulong MostOverrun = ProverGasWeights.Heaviest * 38_000_000UL;

    /// <summary>That of a slot's first block. Its deposits always fit.</summary>
    public static ProverPace First(ulong slotGas) => new(0, slotGas + MostOverrun);

    /// <summary>That of the next block in the slot.</summary>
    public ProverPace After(ulong slowGas, ulong gasLimit) =>
        new(Math.Max(Debt + slowGas, gasLimit) - gasLimit, Room - Math.Min(Room, slowGas));
}
