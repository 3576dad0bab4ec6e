using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud tx HASH</c>: a transaction's ladder, and its proof as a file.</summary>
internal static class TransactionCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Argument<string> hash = new("hash") { Description = "The transaction's hash" };
        Option<string> url = CommonOptions.Url();
        Option<FileInfo?> proof = new("--proof")
        {
            Description = "Write the proof of the highest status reached to this file; for locked, give --rung",
        };
        Option<string?> rung = new("--rung") { Description = "The status to prove instead, such as locked" };
        Option<bool> json = CommonOptions.Json();
        Command command = new("tx", "Shows a transaction's status and, if it failed, the reason. Exit code 0: it is known; 1: it is not; 2: the gateway cannot be reached, or a bad argument.") { hash, url, proof, rung, json };
        command.SetAction((arguments, cancellationToken) => RunAsync(
            terminal, arguments.GetRequiredValue(hash), arguments.GetRequiredValue(url), arguments.GetValue(proof),
            arguments.GetValue(rung), arguments.GetValue(json), cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(
        Terminal terminal,
        string text,
        string url,
        FileInfo? file,
        string? status,
        bool isJson,
        CancellationToken cancellationToken)
    {
        if (!Hash256.TryParse(text, null, out Hash256 hash))
        {
            terminal.Fail($"{text} is no transaction hash", "give 0x and 64 hex digits");
            return ExitCode.Unusable;
        }

        using GatewayClient client = CommonOptions.Connect(url);
        (JsonElement? document, string? refusal) = await client.GetAsync($"transactions/{hash}", cancellationToken).ConfigureAwait(false);
        if (document is not { } transaction)
        {
            terminal.Fail(refusal!, client.HasAnswered ? "check the hash and --url" : GatewayClient.UnreachableRemedy);
            return client.HasAnswered ? ExitCode.Wrong : ExitCode.Unusable;
        }

        if (file is not null)
        {
            string path = $"transactions/{hash}/proof?rung={Uri.EscapeDataString(status ?? "")}";
            (byte[]? proof, string? noProof) =
                await client.GetBytesAsync(path, cancellationToken).ConfigureAwait(false);
            if (proof is null)
            {
                terminal.Fail(noProof!, status is null ? "wait until it is in a flashblock" : "check --rung, or wait");
                return ExitCode.Wrong;
            }

            await File.WriteAllBytesAsync(file.FullName, proof, cancellationToken).ConfigureAwait(false);
        }

        string? failure = null;
        if (transaction.Field("receipt").Text("status") is not (null or "success"))
        {
            using HttpJsonRpc rpc = CommonOptions.ConnectRpc(terminal, url);
            failure = await FailureReason.TraceAsync(rpc, hash, cancellationToken).ConfigureAwait(false);
        }

        if (isJson)
        {
            JsonObject result = JsonObject.Create(transaction)!;
            result["failure"] = failure;
            terminal.Json(result);
            return ExitCode.Right;
        }

        string ending = failure is not null ? $", and it failed: {failure}"
            : transaction.Field("dropped").Text("reason") is { } reason ? $": {reason}"
            : transaction.Field("waiting").Text("message") is { } wait ? $": {wait}"
            : "";
        terminal.Say($"{hash} is {transaction.Text("state")}{ending}");
        foreach (JsonElement broken in transaction.GetProperty("broken").EnumerateArray())
        {
            terminal.Say($"broken: it was {broken.Text("lost")}. {broken.Field("reason").Text("message")}");
        }

        Table table = new Table().Border(TableBorder.Simple).AddColumns("rung", "at", "after ms", "proof", "slashable");
        foreach (JsonElement rung in transaction.GetProperty("rungs").EnumerateArray())
        {
            JsonElement proof = rung.GetProperty("proof");
            table.AddRow(
                rung.GetProperty("rung").GetString()!,
                rung.GetProperty("at").GetString()!,
                rung.GetProperty("sincePreviousMs").ToString(),
                proof.ValueKind == JsonValueKind.Null ? "" : proof.GetProperty("kind").GetString()!,
                rung.Field("detail").Text("slashable") is { } wei ? EtherAmount.Text(UInt256.Parse(wei)) : "");
        }

        terminal.Console.Write(table);
        return ExitCode.Right;
    }
}
