using Cloud.L1.Bindings;
using Cloud.L1.Keys;
using Cloud.Protocol.Primitives;
using Cloud.Silo.Rollups;

namespace Cloud.Cli.Funds;

/// <summary>Checks of a validator's registration that come before its key is stored.</summary>
internal static class StakeChecks
{
    /// <summary>Checks that the chain runs, that the payer has the stake, and that the stake can come back.</summary>
    /// <param name="rollup">The rollup.</param>
    /// <param name="payer">Who pays.</param>
    /// <param name="withdrawer">Who is to get the stake back; null for the payer, on a development chain.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<Refusal?> CheckAsync(
        RollupOnL1 rollup, IL1Signer payer, Address? withdrawer, TimeProvider time, CancellationToken cancellationToken)
    {
        // The payer's key is on the node's machine now, and a withdrawer can never be changed.
        if (withdrawer is null && !RollupPlan.IsDevelopmentChain(rollup.L1ChainId))
        {
            return new Refusal(
                "on a public L1 you must name who gets the stake back",
                "nothing was sent; give --withdrawer an account of yours whose key is not on the node's machine");
        }

        UInt256 stake = await rollup.L1.ReadAsync(rollup.Address, RollupAbi.RequiredStake, cancellationToken)
            .ConfigureAwait(false);
        if ((await rollup.CheckRunsAsync(cancellationToken).ConfigureAwait(false)
            ?? await new Wallet(rollup.L1, payer, time).CheckFundsAsync("the stake", stake, cancellationToken)
                .ConfigureAwait(false)) is { } refusal)
        {
            return refusal;
        }

        // The portal accepts ether from the rollup, but it cannot begin an exit and never passes a stake on.
        Address to = withdrawer ?? payer.Address;
        string? failure = to == rollup.Portal
            ? "it is the rollup's portal"
            : (await Receivers.SimulatePaymentAsync(rollup.L1, rollup.Address, to, stake, cancellationToken)
                .ConfigureAwait(false)).Failure;
        return failure is null ? null : new Refusal(
            $"the withdrawer {to} could never get the stake back on L1: {failure}",
            "nothing was sent; name an account that accepts ether with --withdrawer");
    }
}
