using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;

namespace Cloud.Cli.Funds;

/// <summary>Sends messages through the inbox (contracts/src/InboxModule.sol), simulated on both chains first.</summary>
/// <param name="session">The account and the chains.</param>
internal sealed class InboxSender(BridgeSession session)
{
    /// <summary>Least gas of a message.</summary>
    public const int BaseGas = 21_000;

    /// <summary>Most gas of a message.</summary>
    public const int MostGas = 1_000_000;

    private const int GasPerByte = 40;

    // The inbox charges each message for at least this much, so a lower limit saves nothing.
    private const int PrepaidGas = 125_000;

    // For a call that cannot be simulated.
    private const int CallGas = 200_000;

    /// <summary>Checks a message and queues it.</summary>
    public async Task<Checked<QueuedMessage>> SendAsync(L2Message message, CancellationToken cancellationToken)
    {
        if (session is { Gateway: null, SkipsChecks: false } && !message.Value.IsZero
            && session.Rollup.MayBeVacant(message.To))
        {
            return new Refusal(
                $"{message.To} may have no contract on this L2, and ether that is sent there would be lost",
                $"nothing was sent; name a gateway with --url, {BridgeSession.OrSkip}");
        }

        Checked<ulong> limit = session.Gateway is null || session.SkipsChecks
            ? message.Gas ?? DefaultGas(message)
            : await SimulateAsync(message, cancellationToken).ConfigureAwait(false);
        if (!limit.TryGet(out ulong gas, out Refusal? refusal))
        {
            return refusal;
        }

        Address rollup = session.Rollup.Address;
        L1Call call = message.IsDeposit
            ? new(rollup, RollupCalls.Deposit(message.To, gas, message.Data.Span), Value: message.Value)
            : new(rollup, RollupCalls.Force(message.To, message.Value, gas, message.Data.Span));
        return (await session.On(session.L1)
            .SendAsync(message.Purpose, call, "correct it, or try again later", cancellationToken)
            .ConfigureAwait(false)).TryGet(out L1Receipt? receipt, out refusal)
                ? QueuedMessage.Read(receipt, rollup)
                : refusal;
    }

    private static ulong DefaultGas(L2Message message) => message.Data.IsEmpty
        ? PrepaidGas
        : (ulong)Math.Min(MostGas, BaseGas + (GasPerByte * (long)message.Data.Length) + CallGas);

    /// <summary>Runs the message on the L2, and returns a gas limit with which it succeeds.</summary>
    private async Task<Checked<ulong>> SimulateAsync(L2Message message, CancellationToken cancellationToken)
    {
        Chain l2 = session.L2;
        if (!message.Data.IsEmpty && message.To != session.Account
            && (await l2.CodeAsync(message.To, cancellationToken).ConfigureAwait(false)).IsEmpty)
        {
            return new Refusal(
                $"{message.To} is no contract on the L2, so the call would do nothing",
                $"nothing was sent; check the address, {BridgeSession.OrSkip}");
        }

        UInt256? balance = null;
        if (message.IsDeposit)
        {
            balance = await l2.BalanceAsync(session.Account, cancellationToken).ConfigureAwait(false) + message.Value;
        }
        else if (await session.On(l2).CheckFundsAsync(message.Purpose, message.Value, cancellationToken)
            .ConfigureAwait(false) is { } poor)
        {
            if (!message.MayLackFunds)
            {
                return poor;
            }

            session.Terminal.Warn($"{poor.Cause}: it fails unless the funds arrive before it runs");
            balance = message.Value;
        }

        L1Call call = new(message.To, message.Data, session.Account, message.Value);
        (ulong needed, string? failure) =
            await l2.EstimateAsync(call, balance, cancellationToken).ConfigureAwait(false);
        if (failure is not null)
        {
            return new Refusal(
                $"the L2 rejects {message.Purpose} to {message.To}: {failure}",
                $"nothing was sent; check the receiver and the call, {BridgeSession.OrSkip}");
        }

        // The state can change in the slots before the message runs, hence the margin.
        ulong gas = message.Gas ?? Math.Clamp(needed + (needed / 2), DefaultGas(message), MostGas);

        // An estimate may be a little above the least limit that works.
        return gas >= needed
            || (await l2.SimulateAsync(call, gas, balance, cancellationToken).ConfigureAwait(false)).Failure is null
                ? gas
                : new Refusal(
                    $"the L2 needs {needed} gas for {message.Purpose} to {message.To}, and it has {gas}",
                    needed > MostGas
                        ? $"nothing was sent; a message from L1 has at most {MostGas} gas, so send it on the L2"
                        : "nothing was sent; raise --gas, or leave it out");
    }
}
