using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Funds;

/// <summary>Puts the failure of a call into words that are safe to print.</summary>
internal static class FailureReason
{
    private const int MaxLength = 300;
    private const string Reverted = "execution reverted";

    private static readonly ContractArtifact[] Known =
    [
        ContractArtifact.Portal, ContractArtifact.L1StandardBridge,
        ContractArtifact.L2StandardBridge, ContractArtifact.BridgedToken, ContractArtifact.MessagePasser,
    ];

    /// <summary>The error in revert data, where it is a standard one or one of the rollup's contracts'.</summary>
    public static ContractError? Decode(Bytes data) => ContractVersions.Explain(data)
        ?? Known.Select(contract => contract.Explain(data)).FirstOrDefault(error => error is not null);

    /// <summary>Explains a failed call.</summary>
    /// <param name="data">Its revert data; may be empty.</param>
    /// <param name="words">What the node said.</param>
    public static string Of(Bytes data, string words)
    {
        ContractError? error = Decode(data);
        return PlainText.Of(
            error?.Name switch
            {
                "CallFailed" => $"{error.Values[0].Value} rejects the call "
                    + $"({Describe(Bytes.FromHex(error.Values[1].Value), Reverted)})",
                "ChainClosed" => "the chain has ended",
                "PayoutsPaused" => $"the guardian has paused payouts until {TimeOf(error.Values[0].Value)}",
                "InChallengePeriod" => $"the challenge period lasts until {TimeOf(error.Values[1].Value)}",
                "RootVetoed" => $"a verifier's veto stops the payouts under checkpoint {error.Values[0].Value}",
                "EtherRefused" => $"{error.Values[0].Value} takes no ether",
                "InboxFull" => "the inbox accepts no more messages in this L1 block",
                "NotWhole" => $"the token keeps a fee: {error.Values[0].Value} of {error.Values[1].Value} units arrive",
                "TokenCallFailed" => $"the token {error.Values[0].Value} rejects the transfer",
                _ => Describe(data, words),
            },
            MaxLength);
    }

    /// <summary>Explains a failed L2 transaction by its trace.</summary>
    /// <param name="l2">A gateway's JSON-RPC.</param>
    /// <param name="transaction">A transaction whose receipt says that it failed.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<string> TraceAsync(IJsonRpc l2, Hash256 transaction, CancellationToken cancellationToken)
    {
        JsonObject tracer = new()
        {
            ["tracer"] = "callTracer",
            ["tracerConfig"] = new JsonObject { ["onlyTopCall"] = true },
        };
        JsonElement call;
        try
        {
            call = await l2.CallAsync("debug_traceTransaction", [transaction.ToString(), tracer], cancellationToken)
                .ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            string why = exception.Failure is L1Failure.Refused refused ? refused.Reason : "it did not answer";
            return $"the reason is unknown, because the gateway gave no trace ({PlainText.Of(why, MaxLength)})";
        }

        string words = call.Text("error") ?? "the trace names no reason";
        return Of(call.Data("output"), call.Text("revertReason") is { } reason ? $"{words}: {reason}" : words);
    }

    /// <summary>Unix seconds as a date. A receiver can revert with any number.</summary>
    private static string TimeOf(string seconds) =>
        uint.TryParse(seconds, out uint time) ? $"{DateTimeOffset.FromUnixTimeSeconds(time):u}" : seconds;

    private static string Describe(Bytes data, string words) => Decode(data) switch
    {
        { Name: "Error" } error => $"{Reverted}: {error.Values[0].Value}",
        { Name: "Panic" } when words != Reverted => words,
        { } error => $"{Reverted}: {error}",
        null when data.IsEmpty => words,
        null => $"{Reverted} with data {data}",
    };
}
