using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Sending;

namespace Cloud.Fleet;

/// <summary>How the budget of a new rollup is divided: first the stakes, then gas, and the rest for its keys.</summary>
/// <param name="KeyFunds">Wei for each of the publisher, the keeper and the prover.</param>
/// <param name="FeeCap">Most wei for a unit of gas. Above it the creation waits.</param>
/// <param name="Needed">Wei that the payer must have at the start.</param>
internal sealed record CreationBudget(UInt256 KeyFunds, UInt256 FeeCap, UInt256 Needed)
{
    /// <summary>How many keys of a node get ETH.</summary>
    internal const ulong Keys = 3;

    private const ulong Gwei = 1_000_000_000;

    /// <summary>A key that starts with less than this much gas is soon reported as underfunded.</summary>
    private const ulong LeastKeyGas = 40_000_000;

    /// <summary>The smallest budget that <see cref="Divide"/> accepts, in wei.</summary>
    /// <param name="quote">The cost of the deployment without any ETH for the keys.</param>
    internal static UInt256 Least(DeploymentQuote quote) =>
        quote.Value + GasReserve(quote) + ((quote.GasPrice + Gwei) * LeastKeyGas * Keys);

    /// <summary>Divides a budget; null where it is too small.</summary>
    /// <param name="budget">Wei.</param>
    /// <param name="quote">The cost of the deployment without any ETH for the keys.</param>
    /// <param name="mostKeyFunds">Wei above which a key gets nothing more.</param>
    internal static CreationBudget? Divide(UInt256 budget, DeploymentQuote quote, UInt256 mostKeyFunds)
    {
        if (budget < Least(quote))
        {
            return null;
        }

        UInt256 keyFunds = Min(mostKeyFunds, (budget - quote.Value - GasReserve(quote)) / Keys);
        UInt256 value = quote.Value + (keyFunds * Keys);
        UInt256 feeCap = Min(new PublishingPolicy().MaxFeeCap, (budget - value) / MostGas(quote));
        return new CreationBudget(keyFunds, feeCap, value + GasReserve(quote));
    }

    /// <summary>The quote's gas comes from a table, so it gets a margin of one half.</summary>
    private static ulong MostGas(DeploymentQuote quote) => quote.Gas + (quote.Gas / 2);

    /// <summary>The deployment takes minutes, in which the price may rise.</summary>
    private static UInt256 GasReserve(DeploymentQuote quote) => ((quote.GasPrice * 4UL) + Gwei) * MostGas(quote);

    private static UInt256 Min(UInt256 left, UInt256 right) => left < right ? left : right;
}
