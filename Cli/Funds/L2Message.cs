using Cloud.Ethereum.Primitives;

namespace Cloud.Cli.Funds;

/// <summary>An L2 transaction that goes through the inbox on L1.</summary>
/// <param name="Purpose">What it is, such as <c>the deposit</c>.</param>
/// <param name="To">Whom it calls on the L2.</param>
/// <param name="Value">Wei that it sends there.</param>
/// <param name="Data">Its calldata.</param>
/// <param name="IsDeposit">Whether the value comes from L1; otherwise it comes from the account's L2 balance.</param>
/// <param name="Gas">Its gas limit; null for what it needs.</param>
internal sealed record L2Message(string Purpose, Address To, UInt256 Value, Bytes Data, bool IsDeposit, ulong? Gas)
{
    /// <summary>
    /// Whether a balance below its value is only a warning: it runs slots later, when funds may have come.
    /// </summary>
    public bool MayLackFunds { get; init; }
}
