using System.Collections.Immutable;
using Cloud.Deployment.Fees;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;

namespace Cloud.Deployment.Governance;

/// <summary>A rollup's treasury as of one L1 block (contracts/src/Treasury.sol). Amounts are wei.</summary>
/// <param name="Address">The contract.</param>
/// <param name="Recipient">Who gets what is above the reserve.</param>
/// <param name="Terms">What honest proposers put into the base fee.</param>
/// <param name="Balance">What it holds, without the shares of validators and provers.</param>
/// <param name="Reserve">What the payees lack, and one daily limit of each.</param>
/// <param name="Payees">The keys that it refills.</param>
public sealed record TreasuryState(
    Address Address,
    Address Recipient,
    FeeTerms Terms,
    UInt256 Balance,
    UInt256 Reserve,
    ImmutableArray<TreasuryState.Key> Payees)
{
    /// <summary>What all payees lack to their targets.</summary>
    public UInt256 Lack => Payees.Aggregate(UInt256.Zero, static (sum, key) => sum + key.Lack);

    /// <summary>What a distribution would pay now, if nobody refused a payment.</summary>
    public UInt256 Payable =>
        UInt256.Min(Balance, Payees.Aggregate(UInt256.Zero, static (sum, key) => sum + key.Due))
        + (Balance - UInt256.Min(Balance, Reserve));

    /// <summary>Whether a payee has less than half of its target.</summary>
    public bool IsAnyKeyLow => Payees.Any(static key => key.Balance < key.Lack);

    /// <summary>Null where the contract gives no status.</summary>
    internal static async Task<TreasuryState?> ReadAsync(PinnedViews views, Address treasury) =>
        await views.TryReadAsync(treasury, TreasuryAbi.Status).ConfigureAwait(false) is { } status
            ? new(
                treasury,
                status.Recipient,
                TreasuryCalls.FromAbi(status.Terms),
                status.Balance,
                status.Reserve,
                [.. status.Payees.Select(static one =>
                    new Key(TreasuryCalls.FromAbi(one.Payee), one.Balance, one.Due))])
            : null;

    /// <summary>A payee as it stands.</summary>
    /// <param name="Payee">What governance has set.</param>
    /// <param name="Balance">What it holds on L1.</param>
    /// <param name="Due">What a refill would pay it now, if the treasury had enough.</param>
    public sealed record Key(TreasuryPayee Payee, UInt256 Balance, UInt256 Due)
    {
        /// <summary>What it lacks to its target.</summary>
        public UInt256 Lack => Payee.Target - UInt256.Min(Payee.Target, Balance);
    }
}
