using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.L1.Client;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.Following;

namespace Cloud.Cli.Funds;

/// <summary>Recovers an account's ether, or one of its tokens, from a chain that has ended.</summary>
/// <param name="session">The account.</param>
/// <param name="portal">The rollup's portal.</param>
/// <param name="last">The last checkpoint, with its state.</param>
/// <param name="pair">The token; null for ether.</param>
/// <param name="to">Who gets the balance.</param>
internal sealed class ClaimRun(
    BridgeSession session, Address portal, FollowedCheckpoint last, BridgedPair? pair, Address to)
{
    private readonly TokenBridge _bridge = session.Rollup.Bridge;
    private readonly Address _token = pair?.OnL1 ?? default;

    /// <summary>Pays the balance, the deposits that never arrived and the withdrawals in flight.</summary>
    /// <param name="firstBlock">The L1 block of the deployment.</param>
    /// <param name="seen">The withdrawals of the executed blocks.</param>
    /// <param name="withdrawals">Pays withdrawals.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(
        ulong firstBlock, SeenWithdrawals seen, ClaimWithdrawals withdrawals, CancellationToken cancellationToken)
    {
        List<(Address Contract, Bytes Call, UInt256 Amount)> claims =
            await ListBalancesAsync(cancellationToken).ConfigureAwait(false);
        claims.AddRange(ListRefunds(await UnseenDeposits
            .ReadAsync(session.Rollup, last.Posted.Record.DepositCount, firstBlock, cancellationToken)
            .ConfigureAwait(false)));
        (UInt256 paid, Refusal? refusal) =
            await ClaimPayments.SendAsync(session, claims, cancellationToken).ConfigureAwait(false);

        LogFilter life =
            new(portal, firstBlock, (await session.L1.HeadAsync(cancellationToken).ConfigureAwait(false)).Number);
        WithdrawalsInFlight inFlight = await WithdrawalsInFlight
            .FindAsync(session, life, last.State!, seen, _token, cancellationToken).ConfigureAwait(false);
        IReadOnlyList<ClaimWithdrawals.Result> results =
            await withdrawals.RunAsync(inFlight.Found, cancellationToken).ConfigureAwait(false);

        // Last, since a rejected refund or withdrawal adds to it.
        if (await CollectRun.PlanAsync(session, _token, to, cancellationToken).ConfigureAwait(false)
            is (var collect, { IsZero: false } owed))
        {
            (UInt256 collected, Refusal? rejected) = await ClaimPayments
                .SendAsync(session, [(_bridge.OnL1, collect, owed)], cancellationToken).ConfigureAwait(false);
            (paid, refusal) = (paid + collected, refusal ?? rejected);
        }

        if (refusal is null || !paid.IsZero || results.Count > 0)
        {
            Print(paid, results, inFlight.Unknown);
        }

        int unrefused = results.Any(static result => result.Delay is not null) ? ExitCode.Unfinished : ExitCode.Right;
        return results.Select(result => result.Refusal).Prepend(refusal).OfType<Refusal>()
            .Select(one => one.Report(session.Terminal)).DefaultIfEmpty(unrefused).Max();
    }

    private async Task<List<(Address, Bytes, UInt256)>> ListBalancesAsync(CancellationToken cancellationToken)
    {
        // L1 cannot read block 0, and no deposit is in it.
        if (last is not { Header: { } header, State: { } state })
        {
            return [];
        }

        if (pair is null)
        {
            AccountProof? account = state.TryProve(session.Account, [], cancellationToken);
            return account is { Account.Balance: { IsZero: false } wei }
                ? [(portal, PortalCalls.ClaimBalance(to, last.Posted.Record, header, account.Nodes), wei)]
                : [];
        }

        UInt256 slot = UInt256.FromBigEndian(_bridge.BalanceSlot(_token, session.Account).ToArray());
        List<(Address, Bytes, UInt256)> claims = [];
        foreach (Address onL2 in await TokenFinder.ListAsync(session.Rollup, _bridge, pair, cancellationToken)
            .ConfigureAwait(false))
        {
            if (state.TryProve(onL2, [slot], cancellationToken) is { Storage: [{ Value.IsZero: false } balance] } proof)
            {
                Bytes claim =
                    TokenBridge.Claim(_token, onL2, to, last.Posted.Record, header, proof.Nodes, balance.Nodes);
                claims.Add((_bridge.OnL1, claim, balance.Value));
            }
        }

        return claims;
    }

    private IEnumerable<(Address, Bytes, UInt256)> ListRefunds(IEnumerable<InboxMessage> unseen)
    {
        foreach (InboxMessage message in unseen)
        {
            if (pair is null && message.Sender == session.Account && !message.Minted.IsZero)
            {
                yield return (portal, PortalCalls.RefundDeposit(to, last.Posted.Record, message), message.Minted);
            }
            else if (_bridge.ReadDeposit(message) is { } deposit
                && deposit.Token == _token && deposit.From == session.Account)
            {
                yield return (_bridge.OnL1, TokenBridge.Refund(last.Posted.Record, message, deposit), deposit.Amount);
            }
        }
    }

    private void Print(UInt256 paid, IReadOnlyList<ClaimWithdrawals.Result> results, ulong unknown)
    {
        ulong checkpoint = last.Posted.Number;
        session.Say((paid.IsZero, pair) switch
        {
            (true, null) => $"{session.Account} has nothing left to claim in the last state, checkpoint {checkpoint}",
            (true, { } token) =>
                $"{session.Account} has no {TokenAmount.NameOf(token)} left to claim in checkpoint {checkpoint}",
            (false, null) => $"{Text(paid)} are paid to {to}",
            _ => $"{Text(paid)} are paid",
        });
        List<object> withdrawals = [.. results.Select(Describe)];
        session.Say(
            $"not recovered: what happened on the L2 after block {last.LastBlock.Number}, and funds that contracts "
                + "hold there. Each token needs a claim of its own, with --token");
        if (unknown > 0)
        {
            session.Terminal.Warn(
                "withdrawals that began before the rebuilt blocks and that no proof on L1 shows are not recovered: "
                    + $"the chain has {unknown}, of any account. If one is yours, delete the folder claim in the data "
                    + "folder, and claim with an older --snapshot or with all blobs (--blobs)");
        }

        if (session.IsJson)
        {
            Dictionary<string, object> document = new()
            {
                ["account"] = session.Account.ToString(),
                ["to"] = to.ToString(),
                [pair is null ? "wei" : "units"] = paid.ToString(),
                ["checkpoint"] = checkpoint,
                ["withdrawals"] = withdrawals,
                ["unknownWithdrawals"] = unknown,
            };
            if (pair is not null)
            {
                document["token"] = _token.ToString();
            }

            session.Terminal.Json(document);
        }
    }

    /// <summary>Prints what became of a withdrawal, and gives the same for JSON.</summary>
    private object Describe(ClaimWithdrawals.Result result)
    {
        BridgePayment payment = _bridge.PaymentOf(result.Withdrawal);
        Address receiver = result.RedirectedTo ?? payment.To;
        (string stage, string state) = result switch
        {
            { Refusal: not null } => ("failed", "is not paid"),
            { Delay: { } delay } => ("delayed", $"is proven; {delay.Advice}, then repeat the command, or give --wait"),
            _ => ("paid", "is paid"),
        };
        session.Say($"the withdrawal of {Text(payment.Amount)} to {receiver} {state}");
        return new
        {
            hash = result.Withdrawal.Hash.ToString(),
            to = receiver.ToString(),
            amount = payment.Amount.ToString(),
            stage,
            payableAt = result.Delay?.PayableAt,
        };
    }

    private string Text(UInt256 amount) => pair is null ? EtherAmount.Text(amount) : TokenAmount.Text(amount, pair);
}
