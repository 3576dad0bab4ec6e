using Cloud.Bridge.Tokens;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Funds;

/// <summary>Deposits tokens, and deploys the parts of the bridge that are missing.</summary>
/// <param name="session">The account that pays on both chains.</param>
/// <param name="portal">The rollup's portal.</param>
/// <param name="waits">Whether to wait until the bridge is open.</param>
/// <param name="followFor">How long to follow the deposit on the L2.</param>
internal sealed class DepositTokensRun(BridgeSession session, Address portal, bool waits, TimeSpan followFor)
{
    private const string Purpose = "the deposit";
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    // For a transaction that was sent to be in a block.
    private static readonly TimeSpan InclusionLimit = TimeSpan.FromMinutes(15);

    private readonly TokenBridgeGuide _guide = new(session.L1.Client, session.L2.Client, session.Rollup.Bridge);

    // The withdrawal that opens the bridge must not add a JSON document of its own.
    private readonly WithdrawRun _withdrawals =
        new(session with { Terminal = session.Terminal with { Output = TextWriter.Null } }, portal, waits);

    /// <summary>Checks a deposit, sends it, and follows it.</summary>
    /// <param name="token">On either chain.</param>
    /// <param name="amount">A number of the token.</param>
    /// <param name="to">The receiver on the L2.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(Address token, string amount, Address to, CancellationToken cancellationToken)
    {
        if (!(await TokenFinder.FindAsync(session, token, null, cancellationToken).ConfigureAwait(false))
                .TryGet(out BridgedPair? pair, out Refusal? refusal)
            || !TokenAmount.Read(amount, pair).TryGet(out UInt256 units, out refusal)
            || !(await SendAsync(pair, units, to, cancellationToken).ConfigureAwait(false))
                .TryGet(out QueuedMessage? queued, out refusal))
        {
            return refusal.Report(session.Terminal);
        }

        session.Say($"message {queued.Message.Index}: {TokenAmount.Text(units, pair)} for {to}, "
            + $"as L2 token {pair.OnL2}, in L1 transaction {queued.Receipt.TransactionHash}");
        Arrival arrival =
            await Arrival.FollowAsync(session, queued.Transaction, followFor, cancellationToken).ConfigureAwait(false);
        Hash256 returned = L2StandardBridgeAbi.DepositReturnedTopic;
        if (arrival.Receipt is { } receipt
            && receipt.Logs.Any(log => log.Address == _guide.Bridge.OnL2 && log.Topics.Contains(returned)))
        {
            arrival = arrival with { Failure = "the L2 token did not mint it, and the bridge sends it back" };
        }

        if (session.IsJson)
        {
            session.Terminal.Json(new
            {
                token = pair.OnL1.ToString(),
                tokenOnL2 = pair.OnL2.ToString(),
                to = to.ToString(),
                units = units.ToString(),
                bridge = _guide.Bridge.OnL1.ToString(),
                bridgeOnL2 = _guide.Bridge.OnL2.ToString(),
                transaction = queued.Receipt.TransactionHash.ToString(),
                l2Transaction = queued.Transaction.ToString(),
                l2Status = arrival.Status,
            });
        }

        string withdraw = $"{Launcher.Cli} withdraw";
        int code =
            arrival.Report(session, Purpose, $"get the tokens with: {withdraw} --transaction {queued.Transaction}");
        if (code == ExitCode.Right)
        {
            string number = TokenAmount.ToNumber(units, pair.Decimals);
            session.Say($"bring the tokens back with: {withdraw} --token {pair.OnL2} --amount {number}");
        }

        return code;
    }

    private async Task<Checked<QueuedMessage>> SendAsync(
        BridgedPair pair, UInt256 units, Address to, CancellationToken cancellationToken)
    {
        const string Remedy = "no tokens have moved";
        TokenChecks checks = new(session, _guide.Bridge, pair, units);
        if ((await session.Rollup.CheckRunsAsync(cancellationToken).ConfigureAwait(false)
            ?? (session.SkipsChecks
                ? null
                : await session.Rollup.CheckProvingAsync(cancellationToken).ConfigureAwait(false))
            ?? await checks.CheckDepositAsync(to, cancellationToken).ConfigureAwait(false)
            ?? await PrepareAsync(pair, cancellationToken).ConfigureAwait(false)) is { } unready)
        {
            return unready;
        }

        Wallet wallet = session.On(session.L1);
        foreach (L1Call approval in await checks.ListApprovalsAsync(cancellationToken).ConfigureAwait(false))
        {
            if (!(await wallet.SendAsync("the approval", approval, Remedy, cancellationToken).ConfigureAwait(false))
                .TryGet(out _, out Refusal? unapproved))
            {
                return unapproved;
            }
        }

        L1Call deposit = new(_guide.Bridge.OnL1, TokenBridge.Send(pair.OnL1, pair.OnL2, to, units));
        return (await wallet.SendAsync(Purpose, deposit, Remedy, cancellationToken).ConfigureAwait(false))
            .TryGet(out L1Receipt? receipt, out Refusal? refusal)
                ? QueuedMessage.Read(receipt, session.Rollup.Address)
                : refusal;
    }

    /// <summary>Deploys and opens what is missing; a refusal where tokens cannot cross yet.</summary>
    internal async Task<Refusal?> PrepareAsync(BridgedPair pair, CancellationToken cancellationToken)
    {
        Hash256 delivered = default;
        long? waitsSince = null;
        while (true)
        {
            TokenBridgeStep step =
                await session.AskAsync(_guide.FindNextAsync(pair, cancellationToken)).ConfigureAwait(false);
            Refusal? refusal = null;
            waitsSince = step is TokenBridgeStep.Wait ? waitsSince ?? session.Terminal.Time.GetTimestamp() : null;
            switch (step)
            {
                case TokenBridgeStep.Wait when IsOverdue(waitsSince!.Value):
                    return new Refusal(
                        $"the L2 has not sealed the bridge's announcement within {InclusionLimit.TotalMinutes} minutes",
                        "check the rollup with cloud doctor, and repeat the command");
                case TokenBridgeStep.Ready:
                    return null;
                case TokenBridgeStep.Send send:
                    session.Say($"a transaction {send.Purpose}");
                    _ = (await session.On(send.IsOnL1 ? session.L1 : session.L2).SendAsync(
                        $"the transaction that {send.Purpose}",
                        new L1Call(send.To, send.Data, Value: send.Value),
                        "repeat the command",
                        cancellationToken).ConfigureAwait(false)).TryGet(out _, out refusal);
                    break;
                case TokenBridgeStep.Publish publish:
                    refusal = await PublishAsync(publish.IsOnL1 ? session.L1 : session.L2, cancellationToken)
                        .ConfigureAwait(false);
                    break;
                case TokenBridgeStep.Wait:
                    await Task.Delay(Poll, session.Terminal.Time, cancellationToken).ConfigureAwait(false);
                    break;
                case TokenBridgeStep.Open open when open.Transaction == delivered:
                    return new Refusal(
                        "the bridge on the L2 announced itself before the bridge on L1 was deployed",
                        $"call announce() of {_guide.Bridge.OnL2} on the L2, then try again");
                case TokenBridgeStep.Open open:
                    session.Say("the bridge opens when a first withdrawal is paid");
                    int code =
                        await _withdrawals.ContinueAsync(open.Transaction, cancellationToken).ConfigureAwait(false);
                    delivered = open.Transaction;
                    refusal = code == ExitCode.Right ? null : new Refusal(
                        "the rollup's bridge for tokens is not open yet",
                        "wait as it says above and repeat the command, or give --wait",
                        code);
                    break;
            }

            if (refusal is not null)
            {
                return refusal;
            }
        }
    }

    /// <summary>Sends the transaction that creates the CREATE2 deployer, and waits until it is there.</summary>
    private async Task<Refusal?> PublishAsync(Chain chain, CancellationToken cancellationToken)
    {
        SendOutcome sent = await chain.AskAsync(
            chain.Client.SendAsync(TokenBridge.DeployerTransaction.Memory, cancellationToken))
                .ConfigureAwait(false);
        if (sent is not (SendOutcome.Accepted or SendOutcome.AlreadyKnown or SendOutcome.NonceTooLow))
        {
            return new Refusal(
                $"{chain.Name} rejects the transaction that creates {TokenBridge.Deployer}: {sent}",
                "send it to a node that accepts transactions without a chain id (EIP-155), "
                    + "such as one with geth's --rpc.allow-unprotected-txs");
        }

        long sentAt = session.Terminal.Time.GetTimestamp();
        while ((await chain.CodeAsync(TokenBridge.Deployer, cancellationToken).ConfigureAwait(false)).IsEmpty)
        {
            if (IsOverdue(sentAt))
            {
                return new Refusal(
                    $"{chain.Name} has not included the transaction that creates {TokenBridge.Deployer} "
                        + $"within {InclusionLimit.TotalMinutes} minutes",
                    "its gas price is fixed: repeat the command when fees are lower");
            }

            await Task.Delay(Poll, session.Terminal.Time, cancellationToken).ConfigureAwait(false);
        }

        return null;
    }

    private bool IsOverdue(long since) => session.Terminal.Time.GetElapsedTime(since) > InclusionLimit;
}
