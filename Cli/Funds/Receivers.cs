using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.L1.Client;

namespace Cloud.Cli.Funds;

/// <summary>Checks that a receiver can get funds and use them.</summary>
/// <remarks>The bridge page has the same rules. Both pass tests/vectors/bridge/checks.json.</remarks>
internal static class Receivers
{
    // EIP-7702: such code belongs to an account with a key, which is the same on every chain.
    private static ReadOnlySpan<byte> Delegation => [0xef, 0x01, 0x00];

    /// <summary>Refuses a contract of the source chain that the destination lacks: nobody has its key.</summary>
    /// <remarks>Without a destination to ask, it refuses every contract of the source chain.</remarks>
    public static async Task<Refusal?> CheckExistsAsync(
        Chain source, Chain? destination, Address receiver, CancellationToken cancellationToken)
    {
        Bytes code = await source.CodeAsync(receiver, cancellationToken).ConfigureAwait(false);
        return code.IsEmpty || code.Span.StartsWith(Delegation) ? null
            : destination is null ? new Refusal(
                $"{receiver} is a contract on {source.Name}, and no gateway shows that the L2 has it too",
                $"name a gateway with --url, {BridgeSession.OrSkip}")
            : (await destination.CodeAsync(receiver, cancellationToken).ConfigureAwait(false)).IsEmpty ? new Refusal(
                $"{receiver} is a contract on {source.Name} but not on {destination.Name}, "
                    + "where nobody could spend the funds",
                $"name a receiver on {destination.Name} with --to, {BridgeSession.OrSkip}")
            : null;
    }

    /// <summary>Refuses tokens for the token's own contracts and the chain's, which never pass them on.</summary>
    public static Refusal? CheckTakesTokens(RollupOnL1 rollup, BridgedPair pair, Address receiver) =>
        receiver == pair.OnL1 || receiver == pair.OnL2 || receiver == rollup.Bridge.OnL1
        || receiver == rollup.Bridge.OnL2 || receiver == rollup.Address || receiver == rollup.Portal
            ? new Refusal(
                $"{receiver} is a contract of the token or of the bridge, where the tokens would be lost",
                "nothing was sent; name the recipient with --to")
        : ReservedAddresses.All.Contains(receiver)
            ? new Refusal(
                $"{receiver} is reserved for the chain's own contracts, and the tokens would be lost there",
                "nothing was sent; name the recipient with --to")
        : null;

    /// <summary>Refuses a withdrawal of ether that the portal would never pay.</summary>
    public static Refusal? CheckTakesWithdrawal(RollupOnL1 rollup, Address receiver) =>
        receiver == rollup.Portal || receiver == rollup.Address
            ? new Refusal(
                $"L1 pays no withdrawal to {receiver}, which is a contract of the rollup",
                "nothing was sent; name the recipient with --to")
            : null;

    /// <summary>Simulates a payment of ether by a contract, which need not hold the amount yet.</summary>
    /// <returns>The gas that the payment needs as a transaction, or why the receiver rejects it.</returns>
    public static async Task<(ulong Gas, string? Failure)> SimulatePaymentAsync(
        Chain chain, Address payer, Address receiver, UInt256 wei, CancellationToken cancellationToken)
    {
        if ((await chain.CodeAsync(receiver, cancellationToken).ConfigureAwait(false)).IsEmpty)
        {
            return (Ethereum.Transactions.IntrinsicGas.Base, null);
        }

        // Not every node takes state overrides, so they are used only where they are needed.
        bool isCovered = await chain.BalanceAsync(payer, cancellationToken).ConfigureAwait(false) >= wei;
        return await chain.EstimateAsync(
            new L1Call(receiver, default, payer, wei), isCovered ? null : wei, cancellationToken).ConfigureAwait(false);
    }
}
