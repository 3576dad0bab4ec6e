using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.Cli.Funds;

/// <summary>Collects the payments that the bridge keeps for an account, since they were rejected on L1.</summary>
internal static class CollectRun
{
    /// <summary>Has them paid to an address.</summary>
    /// <param name="session">The account.</param>
    /// <param name="token">The token on L1; null for ether.</param>
    /// <param name="to">Who gets them.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(
        BridgeSession session, Address? token, Address to, CancellationToken cancellationToken)
    {
        if (!session.Rollup.Deployed.Contract.HasTokenClaims)
        {
            return session.Rollup.Lacks("payments to collect").Report(session.Terminal);
        }

        BridgedPair? pair = null;
        if (token is { } named
            && !(await TokenFinder.FindOnL1Async(session, named, to, cancellationToken).ConfigureAwait(false))
                .TryGet(out pair, out Refusal? unknown))
        {
            return unknown.Report(session.Terminal);
        }

        (Bytes call, UInt256 owed) = await PlanAsync(session, token ?? default, to, cancellationToken)
            .ConfigureAwait(false);
        if (!owed.IsZero && !(await session.On(session.L1)
            .SendAsync("the payment", new L1Call(session.Rollup.Bridge.OnL1, call), "check --to", cancellationToken)
            .ConfigureAwait(false)).TryGet(out _, out Refusal? refusal))
        {
            return refusal.Report(session.Terminal);
        }

        string message = owed.IsZero
            ? $"the bridge owes {session.Account} no {(pair is null ? "ETH" : TokenAmount.NameOf(pair))}"
            : $"{(pair is null ? EtherAmount.Text(owed) : TokenAmount.Text(owed, pair))} are paid to {to}";
        if (session.IsJson)
        {
            session.Terminal.Json(new { stage = "paid", to = to.ToString(), units = owed.ToString(), message });
        }

        session.Say(message);
        return ExitCode.Right;
    }

    /// <summary>The bridge's calldata, and what it pays: zero where nothing is owed.</summary>
    public static async Task<(Bytes Call, UInt256 Amount)> PlanAsync(
        BridgeSession session, Address token, Address to, CancellationToken cancellationToken) => (
        L1StandardBridgeAbi.Collect(token, to),
        await session.L1
            .ReadAsync(session.Rollup.Bridge.OnL1, L1StandardBridgeAbi.Owed(token, session.Account), cancellationToken)
            .ConfigureAwait(false));
}
