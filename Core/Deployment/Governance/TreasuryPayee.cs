using Cloud.Ethereum.Primitives;

namespace Cloud.Deployment.Governance;

/// <summary>A key that the treasury refills.</summary>
/// <param name="Account">The key's address on L1.</param>
/// <param name="Target">The balance that it is refilled to, in wei.</param>
/// <param name="DailyLimit">Most wei that it gets at once. The allowance grows back within a day.</param>
public sealed record TreasuryPayee(Address Account, UInt256 Target, UInt256 DailyLimit)
{
    /// <summary>The largest target and daily limit that the contract accepts: 10,000 ETH.</summary>
    public static UInt256 MaxAmount { get; } = UInt256.Parse("10000000000000000000000");

    /// <summary>A payee with the default limit, a quarter of its target.</summary>
    public static TreasuryPayee Of(Address account, UInt256 target) => new(account, target, (target + 3UL) / 4UL);
}
