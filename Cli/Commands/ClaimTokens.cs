using Cloud.Cli.Funds;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Following;
using Cloud.Settlement.Withdrawals;

namespace Cloud.Cli.Commands;

/// <summary>An account's tokens from a chain whose committee is gone.</summary>
internal static class ClaimTokens
{
    /// <summary>Reads a token of L1, and checks the receiver.</summary>
    internal static async Task<Checked<BridgedPair>> FindAsync(
        BridgeSession session, Address token, Address to, CancellationToken cancellationToken)
    {
        TokenBridge bridge = new(session.Rollup.Address);
        BridgedPair? pair = session.L1.Require(
            await TokenBridgeGuide.DescribeAsync(session.L1.Client, bridge, token, cancellationToken)
                .ConfigureAwait(false));
        if (pair is null)
        {
            return new Refusal($"{token} is no ERC-20 token on L1", "give the token's address there with --token");
        }

        return Receivers.CheckTakesTokens(bridge, pair, to) is { } refusal ? refusal : pair;
    }

    /// <summary>
    /// Has the bridge pay what the account has of a token in the last state, and give back what never arrived.
    /// </summary>
    internal static async Task<int> RunAsync(
        BridgeSession session,
        BridgedPair pair,
        Follower follower,
        FollowedCheckpoint last,
        Address to,
        CancellationToken cancellationToken)
    {
        TokenBridge bridge = new(session.Rollup.Address);
        Address account = session.Account;
        UInt256 slot = UInt256.FromBigEndian(TokenBridge.SlotOf(account).ToArray());
        List<(Bytes Call, UInt256 Amount)> calls = [];
        foreach (Address onL2 in await TokenFinder.ListAsync(session.Rollup, bridge, pair, cancellationToken)
            .ConfigureAwait(false))
        {
            if (last is { Header: { } header, State: { } state }
                && state.TryProve(onL2, [slot]) is { Storage: [{ Value.IsZero: false } balance] } proof)
            {
                Bytes claim =
                    TokenBridge.Claim(pair.OnL1, onL2, to, last.Posted.Record, header, proof.Nodes, balance.Nodes);
                calls.Add((claim, balance.Value));
            }
        }

        Inbox inbox = follower.View!.State.Inbox;
        for (ulong index = last.Posted.Record.DepositCount + 1; index <= inbox.Count; index++)
        {
            if (bridge.ReadDeposit(inbox[index]) is { } deposit && deposit.Token == pair.OnL1 && deposit.From == account)
            {
                calls.Add((TokenBridge.Refund(last.Posted.Record, inbox[index], deposit), deposit.Amount));
            }
        }

        (UInt256 paid, Refusal? refusal) =
            await ClaimPayments.SendAsync(session, bridge.OnL1, calls, cancellationToken).ConfigureAwait(false);
        if (refusal is not null && paid.IsZero)
        {
            return refusal.Report(session.Terminal);
        }

        if (session.IsJson)
        {
            session.Terminal.Json(new { account = account.ToString(), to = to.ToString(), token = pair.OnL1.ToString(), units = paid.ToString(), checkpoint = last.Posted.Number });
        }

        session.Say(paid.IsZero
            ? $"{account} has no {TokenAmount.NameOf(pair)} left to claim in checkpoint {last.Posted.Number}"
            : $"{TokenAmount.Text(paid, pair)} are paid");
        return refusal?.Report(session.Terminal) ?? CloudCommand.Right;
    }
}
