using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Keys;
using Cloud.Silo.Rollups;

namespace Cloud.Cli.Funds;

/// <summary>Checks of a validator's registration that come before its key is stored.</summary>
internal static class StakeChecks
{
    /// <summary>Who gets a stake back if the user names nobody.</summary>
    /// <remarks>
    /// On a public L1 that is not the payer, whose key is on the node's machine. The deploying operator's validators
    /// have the owner, as its first ones do. Nobody else's stake may go to an owner unasked.
    /// </remarks>
    public static async Task<Checked<Address>> ChooseWithdrawerAsync(
        RollupOnL1 rollup, RollupDeployment deployment, Address payer, CancellationToken token)
    {
        if (RollupPlan.IsDevelopmentChain(rollup.L1ChainId))
        {
            return payer;
        }

        GovernanceState? state =
            await new GovernanceReader(rollup.L1.Client, rollup.Address).ReadAsync(token).ConfigureAwait(false);
        return deployment is { IsAdopted: false, Owner: { } owner } && owner == state?.Owner ? owner : new Refusal(
            "on a public L1 you must name who gets the stake back",
            "nothing was sent; give --withdrawer an account of yours whose key is not on the node's machine");
    }

    /// <summary>Checks that the chain runs, that the payer has the stake, and that the stake can come back.</summary>
    /// <param name="rollup">The rollup.</param>
    /// <param name="payer">Who pays.</param>
    /// <param name="to">Who is to get the stake back.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<Refusal?> CheckAsync(
        RollupOnL1 rollup, IL1Signer payer, Address to, TimeProvider time, CancellationToken cancellationToken)
    {
        UInt256 stake = await rollup.L1.ReadAsync(rollup.Address, RollupAbi.RequiredStake, cancellationToken)
            .ConfigureAwait(false);
        if ((await rollup.CheckRunsAsync(cancellationToken).ConfigureAwait(false)
            ?? await new Wallet(rollup.L1, payer, time).CheckFundsAsync("the stake", stake, cancellationToken)
                .ConfigureAwait(false)) is { } refusal)
        {
            return refusal;
        }

        // The portal accepts ether from the rollup, but it cannot begin an exit and never passes a stake on.
        string? failure = to == rollup.Portal
            ? "it is the rollup's portal"
            : (await Receivers.SimulatePaymentAsync(rollup.L1, rollup.Address, to, stake, cancellationToken)
                .ConfigureAwait(false)).Failure;
        return failure is null ? null : new Refusal(
            $"the withdrawer {to} could never get the stake back on L1: {failure}",
            "nothing was sent; name an account that accepts ether with --withdrawer");
    }
}
