using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Keys;
using Cloud.L1.Sending;

namespace Cloud.Cli.Funds;

/// <summary>
/// An account on one chain. It sends only transactions that it can pay for and whose simulation succeeds.
/// </summary>
/// <param name="chain">The chain.</param>
/// <param name="key">The account's key.</param>
/// <param name="time">The clock.</param>
internal sealed class Wallet(Chain chain, IL1Signer key, TimeProvider time)
{
    private static readonly TimeSpan MineLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    /// <summary>Refuses where the account has less than an amount.</summary>
    /// <param name="purpose">What the amount is for, such as <c>the deposit</c>.</param>
    /// <param name="wei">The amount.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<Refusal?> CheckFundsAsync(string purpose, UInt256 wei, CancellationToken cancellationToken)
    {
        UInt256 balance = await chain.BalanceAsync(key.Address, cancellationToken).ConfigureAwait(false);
        return balance >= wei ? null : new Refusal(
            $"{key.Address} has {EtherAmount.Text(balance)} on {chain.Name}, "
                + $"and {purpose} needs {EtherAmount.Text(wei)}",
            $"it was not sent; fund the account on {chain.Name}, or use another key");
    }

    /// <summary>Checks a transaction, sends it, and waits for its receipt.</summary>
    /// <param name="purpose">What it is, such as <c>the deposit</c>.</param>
    /// <param name="call">What it does; the sender is this account.</param>
    /// <param name="remedy">What the user can do where the chain rejects it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The receipt of a transaction that succeeded.</returns>
    public async Task<Checked<L1Receipt>> SendAsync(
        string purpose, L1Call call, string remedy, CancellationToken cancellationToken)
    {
        call = call with { From = key.Address };
        if (await CheckFundsAsync(purpose, call.Value, cancellationToken).ConfigureAwait(false) is { } poor)
        {
            return poor;
        }

        // The sender simulates too, but it knows neither the chain's name nor the words for the bridge's errors.
        (ulong gas, string? failure) = await chain.EstimateAsync(call, null, cancellationToken).ConfigureAwait(false);
        if (failure is not null)
        {
            return new Refusal($"{chain.Name} rejects {purpose}: {failure}", $"it was not sent; {remedy}");
        }

        L1Block head = await chain.HeadAsync(cancellationToken).ConfigureAwait(false);
        UInt256 least = call.Value + (head.BaseFeePerGas * gas);
        if (await CheckFundsAsync($"{purpose} with its gas", least, cancellationToken).ConfigureAwait(false) is { } low)
        {
            return low;
        }

        ulong chainId = await chain.AskAsync(chain.Client.GetChainIdAsync(cancellationToken)).ConfigureAwait(false);
        L1Sender sender = new(chain.Client, key, chainId, MineLimit, Poll, time) { MayRest = !chain.IsL1 };
        Hash256? signed = null;
        L1Request request = new(call.To, call.Data, call.Value) { Signed = hash => signed = hash };
        SenderOutcome outcome;
        try
        {
            outcome = await sender.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (signed is not null)
        {
            return new Refusal(
                $"the wait for {purpose}, transaction {signed} on {chain.Name}, was interrupted",
                "it can still be included: look it up before you send another one",
                ExitCode.Unfinished);
        }

        switch (outcome)
        {
            case SenderOutcome.Mined mined:
                return mined.Receipt;
            case SenderOutcome.Reverted reverted:
                // Receipts carry no reason. What made the transaction fail after its simulation usually still holds.
                Simulation again = await chain.SimulateAsync(call, cancellationToken).ConfigureAwait(false);
                return new Refusal(
                    $"{purpose} failed on {chain.Name} in transaction {reverted.Receipt.TransactionHash}: "
                        + (again.Failure ?? "the state changed after its simulation"),
                    $"only its fee is paid; {(again.Failure is null ? "try again" : remedy)}",
                    ExitCode.Wrong);
            case SenderOutcome.NotMined slow:
                return new Refusal(
                    slow.Explain(
                        $"{purpose}, transaction {slow.Hash}, is in no block of {chain.Name} after {slow.After}"),
                    "it can still be included: look it up before you send another one",
                    ExitCode.Unfinished);
            case SenderOutcome.NotSent { IsNonceTaken: true }:
                return new Refusal(
                    $"{purpose} has no receipt on {chain.Name}, and its nonce is used",
                    "look at the account's newest transaction before you send another one",
                    ExitCode.Unfinished);
            case SenderOutcome.NotSent unsent:
                return new Refusal(chain.About(unsent.Message), $"{purpose} was not sent; correct it and try again");
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }
}
