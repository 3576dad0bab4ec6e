using Cloud.Cli.CommandLine;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Funds;

/// <summary>What became of a message from L1 on the L2.</summary>
/// <param name="Transaction">Its L2 transaction.</param>
/// <param name="Receipt">The receipt; null where none was seen.</param>
/// <param name="Failure">Why it failed; null unless it did.</param>
internal sealed record Arrival(Hash256 Transaction, L1Receipt? Receipt, string? Failure)
{
    /// <summary>How long a command follows a message by default: a few slots on most rollups.</summary>
    public static readonly TimeSpan DefaultLimit = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    /// <summary>For JSON: <c>pending</c>, <c>success</c> or <c>failed</c>.</summary>
    public string Status => Failure is not null ? "failed" : Receipt is null ? "pending" : "success";

    /// <summary>Polls the gateway for the receipt of a message's transaction.</summary>
    /// <param name="session">The chains; without a gateway nothing is polled.</param>
    /// <param name="transaction">The L2 transaction.</param>
    /// <param name="limit">How long to poll.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<Arrival> FollowAsync(
        BridgeSession session, Hash256 transaction, TimeSpan limit, CancellationToken cancellationToken)
    {
        try
        {
            return await PollAsync(session, transaction, limit, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Ctrl-C ends the wait, not the message: the command still prints its hashes.
            return new Arrival(transaction, null, null);
        }
    }

    private static async Task<Arrival> PollAsync(
        BridgeSession session, Hash256 transaction, TimeSpan limit, CancellationToken cancellationToken)
    {
        TimeProvider time = session.Terminal.Time;
        long start = time.GetTimestamp();
        while (session.Gateway is { } l2 && time.GetElapsedTime(start) < limit)
        {
            // L1 has the message, so a gateway that fails to answer is no reason to fail the command.
            if (await l2.Client.GetReceiptAsync(transaction, cancellationToken).OrDefaultAsync().ConfigureAwait(false)
                is { } receipt)
            {
                string? failure = receipt.Succeeded
                    ? null
                    : await FailureReason.TraceAsync(l2.Rpc, transaction, cancellationToken).ConfigureAwait(false);
                return new Arrival(transaction, receipt, failure);
            }

            await Task.Delay(Poll, time, cancellationToken).ConfigureAwait(false);
        }

        return new Arrival(transaction, null, null);
    }

    /// <summary>Prints the result.</summary>
    /// <param name="session">Where to.</param>
    /// <param name="purpose">What the message is, such as <c>the deposit</c>.</param>
    /// <param name="whereFundsAre">Where the funds are after a failure.</param>
    /// <returns>The exit code.</returns>
    public int Report(BridgeSession session, string purpose, string whereFundsAre)
    {
        if (Failure is not null)
        {
            session.Terminal.Fail($"{purpose} failed on the L2 in transaction {Transaction}: {Failure}", whereFundsAre);
            return ExitCode.Wrong;
        }

        session.Say(Receipt is null
            ? $"{purpose} reaches the L2 within a few slots; follow it with: {Launcher.Cli} tx {Transaction}"
            : $"{purpose} succeeded on the L2 in block {Receipt.BlockNumber}, transaction {Transaction}");
        return ExitCode.Right;
    }
}
