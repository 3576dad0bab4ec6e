using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Vault;

/// <summary>The fees that have not reached the treasury yet.</summary>
/// <param name="Balance">Wei in the vault on the L2.</param>
/// <param name="NextAt">Unix seconds from which it allows a withdrawal; 0 before the first one.</param>
/// <param name="Open">Its withdrawals that L1 has not paid, oldest first.</param>
public sealed record VaultState(UInt256 Balance, ulong NextAt, ImmutableArray<VaultState.Transfer> Open)
{
    /// <summary>Wei in the open withdrawals.</summary>
    public UInt256 InTransit => Open.Aggregate(UInt256.Zero, static (sum, open) => sum + open.Withdrawal.Value);

    /// <summary>A withdrawal on its way to the treasury.</summary>
    /// <param name="Index">Its place in the vault's list.</param>
    /// <param name="Withdrawal">The withdrawal.</param>
    /// <param name="Stage">What the portal says of it.</param>
    public sealed record Transfer(ulong Index, Withdrawal Withdrawal, WithdrawalStage Stage);
}
