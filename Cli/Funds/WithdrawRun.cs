using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Funds;

/// <summary>Begins withdrawals and takes their steps on L1.</summary>
/// <param name="session">The account that pays on both chains.</param>
/// <param name="portal">The rollup's portal.</param>
/// <param name="waits">Whether to wait for each step.</param>
internal sealed class WithdrawRun(BridgeSession session, Address portal, bool waits)
{
    private const string Purpose = "the withdrawal";
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(2);

    // A mistyped hash never gets a receipt.
    private static readonly TimeSpan ReceiptLimit = TimeSpan.FromMinutes(30);

    // A node that has taken a block back has its transactions in the mempool again by then, or has dropped them.
    private static readonly TimeSpan ReturnLimit = TimeSpan.FromMinutes(1);

    // Two blocks of Ethereum. An estimate of gas can see another's transaction before it is mined.
    private static readonly TimeSpan RivalLimit = TimeSpan.FromSeconds(24);

    private readonly WithdrawalWait _wait = new(session);
    private string _printed = "";
    private Hash256? _included;
    private Hash256? _unpaid;

    /// <summary>Who gets the ether in place of the withdrawal's target; null for the target.</summary>
    public Address? RedirectTo { get; init; }

    /// <summary>Whom the user expects to get the ether; null for whomever the withdrawal names.</summary>
    public Address? NamedReceiver { get; init; }

    /// <summary>Sends the L2 transaction that withdraws.</summary>
    /// <param name="start">The transaction.</param>
    /// <param name="to">The receiver on L1.</param>
    /// <param name="forcedFor">For one that goes through L1, how long to follow it; null to send it on the L2.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> BeginAsync(
        WithdrawalStart start, Address to, TimeSpan? forcedFor, CancellationToken cancellationToken)
    {
        Checked<Arrival> sent = forcedFor is { } limit
            ? await ForceAsync(start.Call, limit, cancellationToken).ConfigureAwait(false)
            : await SendAsync(start.Call, cancellationToken).ConfigureAwait(false);
        if (!sent.TryGet(out Arrival? arrival, out Refusal? refusal))
        {
            return refusal.Report(session.Terminal);
        }

        if (arrival.Failure is not null)
        {
            return arrival.Report(session, Purpose, "the funds are still on the L2");
        }

        string state = arrival.Receipt is null ? "leave the L2 when it takes the message from L1" : "left the L2";
        Print(
            "begun",
            arrival.Transaction,
            $"{start.Amount} for {to} {state}; {(waits ? "if this command is interrupted, " : "")}"
                + $"continue with: {NextCommand(arrival.Transaction)}",
            isLast: !waits);
        if (!waits)
        {
            return ExitCode.Right;
        }

        int code = ExitCode.Unusable;
        try
        {
            code = await session.AskAsync(ContinueAsync(arrival.Transaction, cancellationToken)).ConfigureAwait(false);
            return code == ExitCode.Unusable ? ExitCode.Unfinished : code;
        }
        catch (ChainException unanswered)
        {
            _ = unanswered.Refusal.Report(session.Terminal);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Ctrl-C ends the wait, and not the withdrawal.
        }
        finally
        {
            // Whatever ends the wait, the user must not take it for a withdrawal that was never sent.
            if (code is not (ExitCode.Right or ExitCode.Wrong))
            {
                session.Terminal.Warn($"the withdrawal is sent; continue with: {NextCommand(arrival.Transaction)}");
            }
        }

        return ExitCode.Unfinished;
    }

    /// <summary>Takes the steps of an L2 transaction's withdrawals that are possible now, or waits for all.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> ContinueAsync(Hash256 transaction, CancellationToken cancellationToken)
    {
        WithdrawalGuide guide = new(session.L1.Client, session.L2.Rpc, portal);
        int code = ExitCode.Right;
        for (int place = 0, count = 1; place < count; place++)
        {
            int step;
            do
            {
                // Looked up each time: a block that misses L1 is dropped, and the transaction is in another one then.
                if (!(await FindAsync(transaction, cancellationToken).ConfigureAwait(false))
                    .TryGet(out (ImmutableArray<Withdrawal> All, ulong Block) found, out Refusal? refusal))
                {
                    return refusal.Report(session.Terminal);
                }

                count = found.All.Length;
                step = place < count
                    ? await StepAsync(guide, found.All[place], found.Block, transaction, cancellationToken)
                        .ConfigureAwait(false)
                    : ExitCode.Right;
            }
            while (step is ExitCode.Wrong or ExitCode.Unfinished
                && await WaitsAsync(cancellationToken).ConfigureAwait(false));

            code = Math.Max(code, step);
        }

        return code;
    }

    private async Task<Checked<Arrival>> SendAsync(L1Call call, CancellationToken cancellationToken) =>
        (await session.On(session.L2).SendAsync(Purpose, call, "check the amount", cancellationToken)
            .ConfigureAwait(false)).TryGet(out L1Receipt? receipt, out Refusal? refusal)
            ? new Arrival(receipt.TransactionHash, receipt, null)
            : refusal;

    private async Task<Checked<Arrival>> ForceAsync(L1Call call, TimeSpan limit, CancellationToken cancellationToken)
    {
        L2Message message = new(Purpose, call.To, call.Value, call.Data, IsDeposit: false, Gas: null);
        if (!(await new InboxSender(session).SendAsync(message, cancellationToken).ConfigureAwait(false))
            .TryGet(out QueuedMessage? queued, out Refusal? refusal))
        {
            return refusal;
        }

        session.Say($"L1 has the withdrawal as message {queued.Message.Index}, L2 transaction {queued.Transaction}");
        return await Arrival.FollowAsync(session, queued.Transaction, limit, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The withdrawals of a transaction, and its block.</summary>
    private async Task<Checked<(ImmutableArray<Withdrawal> All, ulong Block)>> FindAsync(
        Hash256 transaction, CancellationToken cancellationToken)
    {
        const string Remedy = "give the hash that cloud withdraw --amount printed, and after --forced wait some slots";
        L1Receipt? receipt;
        long start = session.Terminal.Time.GetTimestamp();
        do
        {
            receipt = await session.L2.AskAsync(
                session.L2.Client.GetReceiptAsync(transaction, cancellationToken)).ConfigureAwait(false);
            _included = receipt is null ? _included : transaction;
            if (receipt is null && _included == transaction && session.Terminal.Time.GetElapsedTime(start) > ReturnLimit
                && await IsUnknownAsync(transaction, cancellationToken).ConfigureAwait(false))
            {
                return new Refusal(
                    $"the L2 has taken back the block of transaction {transaction}, and its mempool lacks it",
                    $"look it up with {Launcher.Cli} tx {transaction}, and send another one only if it is dropped",
                    ExitCode.Unfinished);
            }
        }
        while (receipt is null && session.Terminal.Time.GetElapsedTime(start) < ReceiptLimit
            && await WaitsAsync(cancellationToken).ConfigureAwait(false));

        if (receipt is null)
        {
            return new Refusal($"transaction {transaction} is in no block of the L2", Remedy, ExitCode.Unfinished);
        }

        if (!receipt.Succeeded)
        {
            string reason =
                await FailureReason.TraceAsync(session.L2.Rpc, transaction, cancellationToken).ConfigureAwait(false);
            return new Refusal(
                $"transaction {transaction} failed on the L2: {reason}",
                "the funds are still on the L2",
                ExitCode.Wrong);
        }

        ImmutableArray<Withdrawal> all = [.. receipt.Logs.Select(Withdrawal.Read).OfType<Withdrawal>()];
        return all.IsEmpty
            ? new Refusal($"transaction {transaction} withdraws nothing", Remedy)
            : (all, receipt.BlockNumber);
    }

    private async Task<bool> IsUnknownAsync(Hash256 transaction, CancellationToken token) => (await session.L2.AskAsync(
        session.L2.Rpc.CallAsync("eth_getTransactionByHash", [$"{transaction}"], token)).ConfigureAwait(false))
        .ValueKind == JsonValueKind.Null;

    /// <summary>Lets some time pass where all steps are waited for.</summary>
    private async Task<bool> WaitsAsync(CancellationToken cancellationToken)
    {
        if (waits)
        {
            await Task.Delay(Poll, session.Terminal.Time, cancellationToken).ConfigureAwait(false);
        }

        return waits;
    }

    /// <summary>Does what can be done now; <see cref="ExitCode.Unfinished"/> where more is to come.</summary>
    private async Task<int> StepAsync(
        WithdrawalGuide guide,
        Withdrawal withdrawal,
        ulong block,
        Hash256 transaction,
        CancellationToken cancellationToken)
    {
        if (await CheckReceiverAsync(withdrawal, cancellationToken).ConfigureAwait(false) is { } impossible)
        {
            return impossible.Report(session.Terminal);
        }

        while (true)
        {
            WithdrawalWay way =
                await guide.FindWayAsync(withdrawal, block, cancellationToken)
                    .ConfigureAwait(false);
            WithdrawalPayment payment = new(session, portal, withdrawal) { RedirectTo = RedirectTo, Waits = waits };
            if (way.Reached is WithdrawalStep.Paid)
            {
                if (RedirectTo is { } wanted && _unpaid == withdrawal.Hash)
                {
                    return new Refusal(
                        $"another transaction has paid the withdrawal before this run could redirect it to {wanted}",
                        $"look for the ether at its target {withdrawal.Target}").Report(session.Terminal);
                }

                if (await payment.RetryAsync(cancellationToken).ConfigureAwait(false) is { } owed)
                {
                    return owed.Report(session.Terminal);
                }

                // The portal keeps no record of the receiver, and an earlier run may have redirected the payment.
                Print("paid", transaction, "the withdrawal was paid earlier", isLast: true);
                return ExitCode.Right;
            }

            _unpaid = withdrawal.Hash;
            if (way.Reached is not (WithdrawalStep.Provable or WithdrawalStep.Payable))
            {
                string name = way.Reached.ToString().ToLowerInvariant();
                string position = $"step {(int)way.Reached + 1} of {(int)WithdrawalStep.Paid + 1}";
                string next = waits ? "" : $", and continue with: {NextCommand(transaction)}";
                Print(name, transaction, $"{position}, {name}: {way.Next}{next}", isLast: !waits, way);
                await (waits ? _wait.CheckAsync(way, cancellationToken) : Task.CompletedTask).ConfigureAwait(false);
                return ExitCode.Unfinished;
            }

            Refusal? refusal = way.Stage is WithdrawalStage.Provable provable
                ? await ProveAsync(guide, withdrawal, provable.Output, cancellationToken).ConfigureAwait(false)
                : await PayAsync(payment, withdrawal, transaction, cancellationToken).ConfigureAwait(false);

            if (payment.IsMined || (refusal is not null && !await IsOvertakenAsync(way.Reached).ConfigureAwait(false)))
            {
                return refusal?.Report(session.Terminal) ?? ExitCode.Right;
            }
        }

        // Anybody can prove or pay, so a step may have failed only because somebody else was quicker.
        async Task<bool> IsOvertakenAsync(WithdrawalStep step)
        {
            long start = session.Terminal.Time.GetTimestamp();
            while (await guide.FindWayAsync(withdrawal, block, cancellationToken).OrDefaultAsync().ConfigureAwait(false)
                is not { Reached: var reached } || reached <= step)
            {
                if (session.Terminal.Time.GetElapsedTime(start) >= RivalLimit
                    || !await WaitsAsync(cancellationToken).ConfigureAwait(false))
                {
                    return false;
                }
            }

            // The run's own redirection may have been mined after all, so its refusal says more.
            return RedirectTo is null || step != WithdrawalStep.Payable;
        }
    }

    private async Task<Refusal?> CheckReceiverAsync(Withdrawal withdrawal, CancellationToken cancellationToken)
    {
        if (RedirectTo is not { } to)
        {
            return NamedReceiver is { } named && named != withdrawal.Target && !withdrawal.Value.IsZero
                ? new Refusal(
                    $"the withdrawal pays {withdrawal.Target}, and --to does not change that",
                    $"leave --to out, or give --redirect {named}")
                : null;
        }

        if (withdrawal.Value.IsZero)
        {
            return new Refusal(
                "the withdrawal carries no ether, and only ether can be redirected", "leave --redirect out");
        }

        if (withdrawal.Sender != session.Account)
        {
            return new Refusal(
                $"only its sender {withdrawal.Sender} can redirect the withdrawal, "
                    + $"and the key is that of {session.Account}",
                "name the sender's keystore with --keystore");
        }

        return session.SkipsChecks
            ? null
            : await Receivers.CheckExistsAsync(session.L2, session.L1, to, cancellationToken).ConfigureAwait(false);
    }

    private async Task<Refusal?> ProveAsync(
        WithdrawalGuide guide, Withdrawal withdrawal, ulong output, CancellationToken cancellationToken)
    {
        Bytes proof =
            await session.AskAsync(guide.ProveAsync(withdrawal, output, cancellationToken)).ConfigureAwait(false);
        Checked<L1Receipt> sent = await session.On(session.L1)
            .SendAsync("the withdrawal's proof", new L1Call(portal, proof), "repeat the command", cancellationToken)
            .ConfigureAwait(false);

        // Exit code 1 stands for a step that is not due yet, which --wait would repeat.
        return sent.TryGet(out _, out Refusal? refusal) ? null : refusal with { Code = ExitCode.Unusable };
    }

    private async Task<Refusal?> PayAsync(
        WithdrawalPayment payment, Withdrawal withdrawal, Hash256 transaction, CancellationToken cancellationToken)
    {
        string remedy = withdrawal.Value.IsZero
            ? "the withdrawal stays valid, so repeat the command once its target accepts it"
            : $"its sender gets the ether with: {Launcher.Cli} withdraw --transaction {transaction} --redirect ADDRESS";
        if (await payment.SendAsync(remedy, cancellationToken).ConfigureAwait(false) is { } refusal)
        {
            return refusal;
        }

        BridgePayment paid = session.Rollup.Bridge.PaymentOf(withdrawal);
        string done = paid.Token != default ? "the tokens are paid"
            : paid.Amount.IsZero ? $"the message to {withdrawal.Target} is delivered"
            : $"{EtherAmount.Text(paid.Amount)} are paid to {RedirectTo ?? paid.To}";
        Print("paid", transaction, done, isLast: true);
        return null;
    }

    private string NextCommand(Hash256 transaction) =>
        $"{Launcher.Cli} withdraw --transaction {transaction}{(RedirectTo is { } to ? $" --redirect {to}" : "")}";

    private void Print(string stage, Hash256 transaction, string sentence, bool isLast, WithdrawalWay? way = null)
    {
        if (session.IsJson && isLast)
        {
            session.Terminal.Json(new
            {
                stage,
                transaction = transaction.ToString(),
                message = sentence,
                waitsFor = way?.Hold?.ToString().ToLowerInvariant(),
                payableAt = way?.PayableAt,
            });
        }
        else if (sentence != _printed)
        {
            _printed = sentence;
            session.Say(sentence);
        }
    }
}
