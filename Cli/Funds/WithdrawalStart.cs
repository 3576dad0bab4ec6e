using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;

namespace Cloud.Cli.Funds;

/// <summary>The L2 transaction that begins a withdrawal whose payment on L1 has been simulated.</summary>
/// <param name="Call">The transaction.</param>
/// <param name="Amount">What leaves, such as <c>0.5 ETH</c>.</param>
internal sealed record WithdrawalStart(L1Call Call, string Amount)
{
    // Gas of the call that pays ether on L1: the default and the maximum of contracts/src/MessagePasser.sol.
    private const ulong LeastCallGas = 100_000;
    private const ulong MostCallGas = 10_000_000;

    /// <summary>Checks a withdrawal on both chains.</summary>
    /// <param name="session">The account and the chains.</param>
    /// <param name="portal">The rollup's portal.</param>
    /// <param name="amount">A number of ETH or of the token.</param>
    /// <param name="token">On either chain; null for ETH.</param>
    /// <param name="to">The receiver on L1.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<Checked<WithdrawalStart>> PlanAsync(
        BridgeSession session,
        Address portal,
        string amount,
        Address? token,
        Address to,
        CancellationToken cancellationToken)
    {
        if (await session.Rollup.CheckRunsAsync(cancellationToken).ConfigureAwait(false) is { } ended)
        {
            return ended;
        }

        return token is { } named
            ? await PlanTokensAsync(session, amount, named, to, cancellationToken).ConfigureAwait(false)
            : await PlanEtherAsync(
                session, portal, TokenAmount.ToUnits(amount, EtherAmount.Decimals)!.Value, to, cancellationToken)
                .ConfigureAwait(false);
    }

    private static async Task<Checked<WithdrawalStart>> PlanEtherAsync(
        BridgeSession session, Address portal, UInt256 wei, Address to, CancellationToken cancellationToken)
    {
        if (Receivers.CheckTakesWithdrawal(session.Rollup, to) is { } unpaid)
        {
            return unpaid;
        }

        ulong gas = 0;
        if (!session.SkipsChecks)
        {
            if (session.Gateway is { } l2
                && await Receivers.CheckExistsAsync(l2, session.L1, to, cancellationToken).ConfigureAwait(false)
                    is { } absent)
            {
                return absent;
            }

            (gas, string? failure) =
                await Receivers.SimulatePaymentAsync(session.L1, portal, to, wei, cancellationToken)
                    .ConfigureAwait(false);
            if (failure is not null || gas > MostCallGas)
            {
                return new Refusal(
                    $"{to} takes no ether on L1: {failure ?? $"it needs more than {MostCallGas} gas"}",
                    $"nothing was sent; name another receiver with --to, {BridgeSession.OrSkip}");
            }
        }

        // Balances of the genesis block have no deposit behind them. Later deposits can cover the payment.
        if (await session.L1.BalanceAsync(portal, cancellationToken).ConfigureAwait(false) is var held && held < wei)
        {
            session.Terminal.Warn(
                $"the portal on L1 holds only {EtherAmount.Text(held)}; "
                    + "it pays this withdrawal once deposits cover it");
        }

        Bytes data = Withdrawal.Initiate(to, Math.Clamp(gas + (gas / 2), LeastCallGas, MostCallGas), []);
        return new WithdrawalStart(new L1Call(Withdrawal.MessagePasser, data, Value: wei), EtherAmount.Text(wei));
    }

    private static async Task<Checked<WithdrawalStart>> PlanTokensAsync(
        BridgeSession session, string amount, Address token, Address to, CancellationToken cancellationToken)
    {
        TokenBridge bridge = session.Rollup.Bridge;
        if (!(await TokenFinder.FindAsync(session, token, session.Account, cancellationToken).ConfigureAwait(false))
                .TryGet(out BridgedPair? pair, out Refusal? refusal)
            || !TokenAmount.Read(amount, pair).TryGet(out UInt256 units, out refusal)
            || !(await new TokenChecks(session, bridge, pair, units).CheckWithdrawalAsync(to, cancellationToken)
                .ConfigureAwait(false)).TryGet(out ulong extraGas, out refusal))
        {
            return refusal;
        }

        Bytes data = TokenBridge.Send(pair.OnL2, pair.OnL1, to, units, extraGas);
        return new WithdrawalStart(new L1Call(bridge.OnL2, data), TokenAmount.Text(units, pair));
    }
}
