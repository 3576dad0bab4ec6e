using System.Globalization;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.Silo.Rollups;

namespace Cloud.Cli.Funds;

/// <summary>Ends a chain, after an announcement and its notice where the contract wants those.</summary>
internal static class ChainEnding
{
    private const string Warning =
        "A claim ends the chain for all users and for ever, and what its contracts hold is then lost.";

    /// <summary>Ends the chain where that is due.</summary>
    /// <param name="session">L1 and the paying key.</param>
    /// <param name="isPatient">Whether to wait for a notice of more than two minutes.</param>
    /// <param name="isMeant">Whether to end a chain on a public L1 without asking.</param>
    /// <param name="token">Ends the wait.</param>
    /// <returns>A refusal where the chain goes on.</returns>
    public static async Task<Refusal?> EndAsync(
        BridgeSession session, bool isPatient, bool isMeant, CancellationToken token)
    {
        L1Call close = new(session.Rollup.Address, RollupAbi.Close, session.Account);
        if (!isMeant && !RollupPlan.IsDevelopmentChain(session.Rollup.L1ChainId)
            && await ObjectionAsync() is not { Name: "ChainClosed" or "ChainAlive" }
            && session.Terminal.Ask($"{Warning} End it? [y/N]")?.ToUpperInvariant() is not ("Y" or "YES"))
        {
            return new Refusal(
                $"nothing was sent. {Warning}", "make sure that you have the chain's blobs; answer yes, or give --yes");
        }

        if (await ObjectionAsync() is { Name: "NotAnnounced" }
            && await SendAsync("the announcement of the chain's end", session.Rollup.Deployed.Contract.CloseNotice)
                is { } failed

            // Another user's announcement may have come first.
            && await ObjectionAsync() is { Name: "NotAnnounced" })
        {
            return failed;
        }

        if (isPatient && await ObjectionAsync() is { Name: "NoticeRunning" } running)
        {
            session.Say($"the end of the chain is announced; waiting until {EndOf(running)}");
        }

        while (await ObjectionAsync() is { Name: "NoticeRunning" } notice)
        {
            // Once its time is over, the notice lacks only blocks.
            DateTimeOffset next = (await new L1Wait(session).ReadTimeAsync(token)).AddSeconds(1);
            DateTimeOffset end = TimeOf(notice.Values[0].Value);
            if ((end < next && !isPatient)
                || !await L1Wait.UntilAsync(session, end < next ? next : end, isPatient, token))
            {
                break;
            }
        }

        return await ObjectionAsync() switch
        {
            { Name: "ChainClosed" } => null,
            { Name: "ChainAlive" } error => new Refusal(
                "the chain goes on: its last proof, or its veto, is not old enough",
                $"withdraw with {Launcher.Cli} withdraw; "
                    + $"without another proof the chain can be ended from {TimeOf(error.Values[1].Value):u} on",
                ExitCode.Wrong),
            { Name: "NoticeRunning" } error => new Refusal(
                "the chain goes on for now: its end is announced, and a proof can still cancel it",
                $"repeat the command from {EndOf(error)} on, or give --wait",
                ExitCode.Wrong),

            // All users who have waited send it at once.
            _ => await SendAsync("the transaction that ends the chain", close.Data) is { } late
                && await ObjectionAsync() is not { Name: "ChainClosed" } ? late : null,
        };

        async Task<ContractError?> ObjectionAsync() =>
            FailureReason.Decode((await session.L1.SimulateAsync(close, token)).Output);

        async Task<Refusal?> SendAsync(string what, Bytes data) =>
            (await session.On(session.L1).SendAsync(what, close with { Data = data }, "try again", token))
            .TryGet(out _, out Refusal? refusal) ? null : refusal;
    }

    private static string EndOf(ContractError notice) =>
        $"{TimeOf(notice.Values[0].Value):u} and L1 block {notice.Values[1].Value}";

    /// <summary>A time in an error of the contract. One beyond the calendar counts as its last second.</summary>
    private static DateTimeOffset TimeOf(string seconds) => DateTimeOffset.FromUnixTimeSeconds((long)Math.Min(
        double.Parse(seconds, CultureInfo.InvariantCulture), DateTimeOffset.MaxValue.ToUnixTimeSeconds()));
}
