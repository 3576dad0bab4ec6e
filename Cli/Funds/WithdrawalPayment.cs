using System.Globalization;
using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.Cli.Funds;

/// <summary>The last step of a withdrawal on L1.</summary>
/// <param name="session">The account that pays the fee.</param>
/// <param name="portal">The rollup's portal.</param>
/// <param name="withdrawal">The withdrawal.</param>
internal sealed class WithdrawalPayment(BridgeSession session, Address portal, Withdrawal withdrawal)
{
    private const string Purpose = "the withdrawal's payment";

    /// <summary>Who gets the ether in place of the withdrawal's target; null for the target.</summary>
    public Address? RedirectTo { get; init; }

    /// <summary>Whether to wait for the time of a redirection however long it takes.</summary>
    public bool Waits { get; init; }

    /// <summary>Whether this payment's own transaction has finalized the withdrawal.</summary>
    public bool IsMined { get; private set; }

    /// <summary>Pays a withdrawal whose time has come.</summary>
    /// <param name="remedy">What the user can do where the target rejects it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Null where the funds have reached the receiver.</returns>
    public async Task<Refusal?> SendAsync(string remedy, CancellationToken cancellationToken)
    {
        UInt256 held = await session.L1.BalanceAsync(portal, cancellationToken).ConfigureAwait(false);
        if (held < withdrawal.Value)
        {
            return new Refusal(
                $"the portal on L1 holds {EtherAmount.Text(held)}, less than the withdrawal",
                "the withdrawal stays valid; repeat the command once deposits cover it");
        }

        Bytes data = RedirectTo is { } to ? PortalCalls.Redirect(withdrawal, to) : PortalCalls.Deliver(withdrawal);
        L1Call call = new(portal, data, session.Account);
        if (RedirectTo is not null
            && await AwaitRedirectAsync(call, cancellationToken).ConfigureAwait(false) is { } early)
        {
            return early;
        }

        if (!(await session.On(session.L1).SendAsync(Purpose, call, remedy, cancellationToken).ConfigureAwait(false))
            .TryGet(out L1Receipt? receipt, out Refusal? refusal))
        {
            return refusal with { Code = ExitCode.Unusable };
        }

        IsMined = true;
        TokenBridge bridge = session.Rollup.Bridge;
        Hash256 deferred = L1StandardBridgeAbi.PaymentDeferredTopic;
        return receipt.Logs.Any(log => log.Address == bridge.OnL1 && log.Topics.Contains(deferred))
            ? Owed(bridge.PaymentOf(withdrawal))
            : null;
    }

    /// <summary>For a finalized withdrawal: tries again to pay what the bridge owes its receiver.</summary>
    /// <returns>Null where nothing is owed any more.</returns>
    public async Task<Refusal?> RetryAsync(CancellationToken cancellationToken)
    {
        TokenBridge bridge = session.Rollup.Bridge;
        BridgePayment payment = bridge.PaymentOf(withdrawal);
        ContractView<UInt256> owed = L1StandardBridgeAbi.Owed(payment.Token, payment.To);
        if (withdrawal.Sender != bridge.OnL2
            || (await session.L1.ReadAsync(bridge.OnL1, owed, cancellationToken).ConfigureAwait(false)).IsZero)
        {
            return null;
        }

        L1Call retry = new(bridge.OnL1, L1StandardBridgeAbi.CollectFor(payment.Token, payment.To));
        return (await session.On(session.L1).SendAsync(Purpose, retry, Owed(payment).Remedy, cancellationToken)
            .ConfigureAwait(false)).TryGet(out _, out Refusal? refusal)
                ? null
                : refusal with { Code = ExitCode.Unusable };
    }

    private static Refusal Owed(BridgePayment payment) => new(
        $"the payment to {payment.To} was rejected on L1, and the bridge keeps it for that receiver",
        $"the receiver gets it with: {Launcher.Cli} withdraw --collect"
            + $"{(payment.Token == default ? "" : $" --token {payment.Token}")} --to ADDRESS");

    private async Task<Refusal?> AwaitRedirectAsync(L1Call call, CancellationToken cancellationToken)
    {
        ContractError? error = FailureReason.Decode(
            (await session.L1.SimulateAsync(call, cancellationToken).ConfigureAwait(false)).Output);
        if (error?.Name == "RedirectTooSoon")
        {
            long seconds = long.Parse(error.Values[0].Value, CultureInfo.InvariantCulture);
            DateTimeOffset earliest = DateTimeOffset.FromUnixTimeSeconds(seconds);
            return await L1Wait.UntilAsync(session, earliest, Waits, cancellationToken).ConfigureAwait(false)
                ? await AwaitRedirectAsync(call, cancellationToken).ConfigureAwait(false)
                : new Refusal(
                    $"the receiver {withdrawal.Target} has until {earliest:u} to take the withdrawal",
                    "repeat the command then, or give --wait",
                    ExitCode.Unfinished);
        }

        return error?.Name == "TargetAccepts"
            ? new Refusal(
                $"the receiver {withdrawal.Target} accepts the withdrawal, so it cannot be redirected",
                "leave --redirect out")
            : null;
    }
}
