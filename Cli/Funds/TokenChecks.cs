using System.Text;
using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.Cli.Funds;

/// <summary>Finds out whether tokens can cross the bridge, before any transaction is paid for.</summary>
/// <param name="session">The account and the chains.</param>
/// <param name="bridge">The rollup's bridge, which need not be deployed yet.</param>
/// <param name="pair">The token.</param>
/// <param name="units">The amount.</param>
internal sealed class TokenChecks(BridgeSession session, TokenBridge bridge, BridgedPair pair, UInt256 units)
{
    // Of the gas that a withdrawal has on L1 (contracts/src/L2StandardBridge.sol), what is left for the token.
    private const ulong TransferGas = 150_000;

    // What tokens answer whose balances are shares of a sum that changes: those of Lido, Aave and Origin.
    private static readonly string[] ShareViews = ["sharesOf", "scaledBalanceOf", "creditsBalanceOf"];

    /// <summary>The approvals that a deposit needs, in order.</summary>
    public async Task<L1Call[]> ListApprovalsAsync(CancellationToken cancellationToken)
    {
        UInt256 allowed = await session.L1
            .ReadAsync(pair.OnL1, BridgedTokenAbi.Allowance(session.Account, bridge.OnL1), cancellationToken)
            .ConfigureAwait(false);

        // Some tokens change an allowance only from or to zero.
        UInt256[] amounts = allowed >= units ? [] : allowed.IsZero ? [units] : [UInt256.Zero, units];
        return [.. amounts.Select(sum =>
            new L1Call(pair.OnL1, BridgedTokenAbi.Approve(bridge.OnL1, sum), session.Account))];
    }

    /// <summary>Checks a deposit.</summary>
    public async Task<Refusal?> CheckDepositAsync(Address to, CancellationToken cancellationToken)
    {
        (Chain l1, Chain l2) = (session.L1, session.L2);
        if ((await CheckReceiverAsync(l1, l2, to, cancellationToken).ConfigureAwait(false)
            ?? await CheckBalanceAsync(l1, pair.OnL1, cancellationToken).ConfigureAwait(false)
            ?? await CheckRebasingAsync(cancellationToken).ConfigureAwait(false)
            ?? await SimulateLockAsync(cancellationToken).ConfigureAwait(false)) is { } refusal)
        {
            return refusal;
        }

        return (await l2.CodeAsync(pair.OnL2, cancellationToken).ConfigureAwait(false)).IsEmpty
            && (await l2.BalanceAsync(session.Account, cancellationToken).ConfigureAwait(false)).IsZero
                ? new Refusal(
                    $"{session.Account} has no ETH on the L2, where the first deposit of a token creates its contract",
                    "nothing was sent; deposit some ETH first")
                : null;
    }

    /// <summary>Checks a withdrawal.</summary>
    /// <returns>The gas that its payment on L1 needs beyond that of a common token.</returns>
    public async Task<Checked<ulong>> CheckWithdrawalAsync(Address to, CancellationToken cancellationToken)
    {
        (Chain l1, Chain l2) = (session.L1, session.L2);
        if ((await CheckReceiverAsync(l2, l1, to, cancellationToken).ConfigureAwait(false)
            ?? await CheckBalanceAsync(l2, pair.OnL2, cancellationToken).ConfigureAwait(false)) is { } refusal)
        {
            return refusal;
        }

        if (session.SkipsChecks)
        {
            return 0UL;
        }

        L1Call payment = new(pair.OnL1, BridgedTokenAbi.Transfer(to, units), bridge.OnL1);
        ulong gas = 0;
        string? failure = (await l1.SimulateAsync(payment, cancellationToken).ConfigureAwait(false)).TokenFailure;
        if (failure is null)
        {
            (gas, failure) = await l1.EstimateAsync(payment, null, cancellationToken).ConfigureAwait(false);
        }

        return failure is null
            ? Math.Max(gas + (gas / 2), TransferGas) - TransferGas
            : new Refusal(
                $"the token on L1 rejects the payment of {TokenAmount.Text(units, pair)} to {to}: {failure}",
                $"nothing was sent; name another receiver with --to, {BridgeSession.OrSkip}");
    }

    private async Task<Refusal?> CheckReceiverAsync(
        Chain source, Chain destination, Address to, CancellationToken cancellationToken) =>
        Receivers.CheckTakesTokens(session.Rollup, pair, to) ?? (session.SkipsChecks
            ? null
            : await Receivers.CheckExistsAsync(source, destination, to, cancellationToken).ConfigureAwait(false));

    private async Task<Refusal?> CheckBalanceAsync(Chain chain, Address token, CancellationToken cancellationToken)
    {
        UInt256 balance =
            await chain.ReadAsync(token, BridgedTokenAbi.BalanceOf(session.Account), cancellationToken)
                .ConfigureAwait(false);
        return balance >= units ? null : new Refusal(
            $"{session.Account} has {TokenAmount.Text(balance, pair)} on {chain.Name}, "
                + $"less than {TokenAmount.ToNumber(units, pair.Decimals)}",
            "nothing was sent; give a smaller amount");
    }

    /// <summary>The L2 token keeps its amount, so a balance that changes by itself would be lost, or taken.</summary>
    private async Task<Refusal?> CheckRebasingAsync(CancellationToken token)
    {
        Chain l1 = session.L1;
        bool rebases = await l1.ReadAsync(pair.OnL1, BridgedTokenAbi.BalanceOf(bridge.OnL1), token)
            < await l1.ReadAsync(bridge.OnL1, L1StandardBridgeAbi.Deposits(pair.OnL1, pair.OnL2), token);
        foreach (string view in ShareViews)
        {
            byte[] selector = Keccak256.Hash(Encoding.ASCII.GetBytes($"{view}(address)")).ToArray()[..4];
            L1Call call = new(pair.OnL1, new AbiTuple().Add(session.Account).EncodeCall(selector));
            rebases |= await l1.SimulateAsync(call, token) is { Failure: null, Output.IsEmpty: false };
        }

        return !rebases ? null : new Refusal(
            "the token on L1 rebases: its balances change without a transfer, which the bridge cannot carry",
            "nothing was sent; deposit a wrapped form of it, whose balances stay");
    }

    /// <summary>
    /// Simulates the approvals and the bridge's transfer. Without that, the deposit's own simulation decides.
    /// </summary>
    private async Task<Refusal?> SimulateLockAsync(CancellationToken cancellationToken)
    {
        L1Call[] approvals = await ListApprovalsAsync(cancellationToken).ConfigureAwait(false);
        L1Call balance = new(pair.OnL1, BridgedTokenAbi.BalanceOf(bridge.OnL1).Data, session.Account);
        L1Call transfer =
            new(pair.OnL1, BridgedTokenAbi.TransferFrom(session.Account, bridge.OnL1, units), bridge.OnL1);
        if (await session.L1.SimulateSequenceAsync([balance, .. approvals, transfer, balance], cancellationToken)
            .ConfigureAwait(false) is not [{ Word: { } before }, .. var steps, { Word: { } after }])
        {
            return null;
        }

        const string Remedy = "nothing was sent; the bridge accepts only tokens that it can transfer in full";
        if (steps.Select(step => step.TokenFailure).FirstOrDefault(failure => failure is not null) is { } failure)
        {
            return new Refusal(
                $"the token on L1 rejects the deposit of {TokenAmount.Text(units, pair)}: {failure}", Remedy);
        }

        return after - before == units ? null : new Refusal(
            $"the token on L1 keeps a fee: of {TokenAmount.Text(units, pair)} the bridge would get "
                + TokenAmount.ToNumber(after - before, pair.Decimals),
            Remedy);
    }
}
