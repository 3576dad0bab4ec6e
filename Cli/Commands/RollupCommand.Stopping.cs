using System.CommandLine;
using System.Net;
using System.Text.Json;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud rollup stop</c>, <c>start</c> and <c>removed</c>.</summary>
internal static partial class RollupCommand
{
    private static Command Stop(Terminal terminal)
    {
        Argument<string> name = Name();
        Option<string> url = CommonOptions.Url();
        Option<bool> force = Force();
        Option<bool> dryRun = new("--dry-run") { Description = "Say what a stop would mean, and stop nothing" };
        const string Description = "Waits until a rollup's transactions are on L1, and stops it until cloud rollup "
            + "start. It says what that means for the chain's users, and which deadlines keep running.";
        Command stop = new("stop", Description) { name, force, dryRun, url };
        stop.SetAction((arguments, token) => With(arguments.GetRequiredValue(url), async client =>
        {
            client.Patience = ChangePatience;
            string rollup = arguments.GetRequiredValue(name);
            string path = $"{Path(rollup)}/stop";
            (byte[]? answer, string? refusal) =
                await client.OperateAsync(HttpMethod.Get, path, null, token).ConfigureAwait(false);
            if (answer is null)
            {
                return Fail(terminal, refusal!);
            }

            foreach (JsonElement effect in JsonElement.Parse(answer).GetProperty("effects").EnumerateArray())
            {
                terminal.Say(effect.GetString()!);
            }

            if (arguments.GetValue(dryRun))
            {
                return ExitCode.Right;
            }

            (answer, refusal) = await client
                .OperateAsync(HttpMethod.Post, Forced(path, arguments.GetValue(force)), null, token)
                .ConfigureAwait(false);
            if (answer is null)
            {
                return Fail(terminal, refusal!);
            }

            terminal.Say($"{rollup} is stopped");
            return ExitCode.Right;
        }));
        return stop;
    }

    private static Command Start(Terminal terminal)
    {
        Argument<string> name = Name();
        Option<string> url = CommonOptions.Url();
        Command start = new("start", "Starts a stopped rollup, and waits until it runs.") { name, url };
        start.SetAction((arguments, token) => With(arguments.GetRequiredValue(url), async client =>
        {
            client.Patience = FailureTimeout;
            string rollup = arguments.GetRequiredValue(name);
            (byte[]? answer, string? refusal) =
                await client.OperateAsync(HttpMethod.Post, $"{Path(rollup)}/start", null, token).ConfigureAwait(false);
            return answer is null
                ? Fail(terminal, refusal!)
                : await AwaitBlockAsync(terminal, client, rollup, token).ConfigureAwait(false);
        }));
        return start;
    }

    private static Command Removed(Terminal terminal)
    {
        Argument<string?> id = new("name")
        {
            Description = "With --backup: an id of the list, or a rollup's name for its last removal",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Option<FileInfo?> backup = new("--backup") { Description = "File for that rollup's backup" };
        Option<string> url = CommonOptions.Url();
        Command removed = new("removed", "Lists the removed rollups, or saves the backup of one.") { id, backup, url };
        removed.Validators.Add(result =>
        {
            if (result.GetResult(id) is { Tokens.Count: > 0 } == result.GetResult(backup) is null)
            {
                result.AddError("Give both NAME and --backup FILE, or neither for the list.");
            }
        });
        removed.SetAction((arguments, token) => With(arguments.GetRequiredValue(url), async client =>
        {
            client.Patience = FailureTimeout;
            string? wanted = arguments.GetValue(id);
            (byte[]? answer, string? refusal) = await client
                .OperateAsync(HttpMethod.Get, wanted is null ? "removed" : RemovedPath(wanted), null, token)
                .ConfigureAwait(false);
            if (answer is null)
            {
                return Fail(terminal, refusal!);
            }

            if (wanted is not null)
            {
                return Keep(terminal, wanted, answer, arguments.GetValue(backup)!);
            }

            foreach (JsonElement rollup in JsonElement.Parse(answer).EnumerateArray())
            {
                terminal.Say($"{rollup.GetProperty("id")}  removed at {rollup.GetProperty("at")}");
            }

            return ExitCode.Right;
        }));
        return removed;
    }

    /// <summary>Removes a rollup, and gives its backup; null where that fails, and then that was said.</summary>
    private static async Task<byte[]?> TakeAsync(
        Terminal terminal, GatewayClient host, string rollup, bool isForced, CancellationToken token)
    {
        (byte[]? backup, string? refusal) = await host
            .OperateAsync(HttpMethod.Delete, Forced(Path(rollup), isForced), null, token).ConfigureAwait(false);
        if (host.LastStatus == HttpStatusCode.Gone)
        {
            // The first answer was lost, and too long to be repeated.
            (backup, refusal) =
                await host.OperateAsync(HttpMethod.Get, RemovedPath(rollup), null, token).ConfigureAwait(false);
        }

        if (backup is null)
        {
            string later = $"if cloud rollup list no longer has it: cloud rollup removed {rollup} --backup FILE";
            terminal.Fail(refusal!, host.HasAnswered ? Remedy : $"{Remedy}; {later}");
        }

        return backup;
    }

    private static string Forced(string path, bool isForced) => isForced ? $"{path}?force=true" : path;

    private static string RemovedPath(string id) => $"removed/{Uri.EscapeDataString(id)}";
}
