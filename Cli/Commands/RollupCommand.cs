using System.CommandLine;
using System.Text.Json;
using Cloud.Cli.Funds;
using Cloud.Deployment.Folders;
using Cloud.Gateway.Status;
using Cloud.Storage;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud rollup</c>: the rollups of a process that hosts several.</summary>
internal static partial class RollupCommand
{
    private const string Remedy = $"check --url and the operator's key in {CommonOptions.KeyVariable}";

    // A removal waits for L1, for up to ten slots.
    private static readonly TimeSpan ChangePatience = TimeSpan.FromHours(1);

    // The host retries a failed start several times within this, and calls a rollup stuck only after a while.
    private static readonly TimeSpan StartFailureTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal) => new("rollup", $"Manages the rollups of a process that hosts several. Needs its operator's key in {CommonOptions.KeyVariable}.")
    {
        List(terminal), CreateRollup(terminal), Cancel(terminal), Add(terminal), Remove(terminal), Move(terminal),
        Stop(terminal), Start(terminal), Removed(terminal),
    };

    private static Command List(Terminal terminal)
    {
        Option<string> url = CommonOptions.Url();
        Option<bool> json = CommonOptions.Json();
        Command list = new("list", "Lists the rollups and their status.") { url, json };
        list.SetAction((arguments, cancellationToken) => With(arguments.GetRequiredValue(url), async client =>
        {
            (byte[]? answer, string? refusal) = await client.OperateAsync(HttpMethod.Get, "rollups", null, cancellationToken).ConfigureAwait(false);
            if (answer is null)
            {
                return Fail(terminal, refusal!);
            }

            if (arguments.GetValue(json))
            {
                await terminal.Output.WriteLineAsync(System.Text.Encoding.UTF8.GetString(answer)).ConfigureAwait(false);
                return ExitCode.Right;
            }

            WriteList(terminal, JsonElement.Parse(answer));
            return ExitCode.Right;
        }));
        return list;
    }

    /// <summary>No table: a reason can be a paragraph, and would squeeze the other columns.</summary>
    private static void WriteList(Terminal terminal, JsonElement rollups)
    {
        foreach (JsonElement rollup in rollups.EnumerateArray())
        {
            terminal.Say(
                $"{rollup.Text("name"),-20} {rollup.Text("state"),-8} {rollup.Text("role"),-8} "
                + $"chain {rollup.Field("chainId")}");
            foreach (string? detail in (string?[])[rollup.Text("rollup"), rollup.Text("reason") ?? ProgressOf(rollup)])
            {
                if (detail is not null)
                {
                    terminal.Say($"  {detail}");
                }
            }

            Warn(terminal, rollup);
        }
    }

    private static Command Add(Terminal terminal)
    {
        Argument<string> name = Name();
        Option<string> url = CommonOptions.Url();
        Option<DirectoryInfo?> data = new("--data") { Description = "Data folder of the rollup, as cloud deploy makes it" };
        Option<FileInfo?> backup = new("--backup") { Description = "A backup of it, as cloud backup writes it, in place of --data. Its API keys with more than the scope rpc wait for a rotation" };
        const string Description = "Adds a rollup to the running process, and waits until it has built a block. "
            + "Stop the node that ran it first.";
        Command add = new("add", Description) { name, data, backup, url };
        add.SetAction((arguments, cancellationToken) => With(arguments.GetRequiredValue(url), async client =>
        {
            client.Patience = ChangePatience;
            byte[] content;
            try
            {
                content = arguments.GetValue(backup) is { } file ? await File.ReadAllBytesAsync(file.FullName, cancellationToken).ConfigureAwait(false)
                    : IncidentBackup.Read(
                        (arguments.GetValue(data) ?? new DirectoryInfo("data")).FullName, terminal.Warn);
            }
            catch (StorageException exception)
            {
                terminal.Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
                return ExitCode.Unusable;
            }
            catch (IOException exception)
            {
                terminal.Fail(exception.Message, "name a file that cloud backup has written");
                return ExitCode.Unusable;
            }

            string rollup = arguments.GetRequiredValue(name);
            bool isCurrent = arguments.GetValue(backup) is null;
            int code = await PutAsync(terminal, client, rollup, content, isCurrent, cancellationToken)
                .ConfigureAwait(false);
            return code == ExitCode.Right
                ? await AwaitBlockAsync(terminal, client, rollup, cancellationToken).ConfigureAwait(false)
                : code;
        }));
        return add;
    }

    private static Command Remove(Terminal terminal)
    {
        Argument<string> name = Name();
        Option<string> url = CommonOptions.Url();
        Option<FileInfo?> backup = new("--backup") { Description = "Backup file for its keys and deployment, for cloud rollup add or cloud restore elsewhere" };
        Option<bool> force = Force();
        const string Description = "Waits until a rollup's transactions are on L1, then stops and removes it. "
            + "The host keeps its folder, and cloud rollup removed gives its backup again.";
        Command remove = new("remove", Description) { name, backup, force, url };
        remove.SetAction((arguments, cancellationToken) => With(arguments.GetRequiredValue(url), async client =>
        {
            client.Patience = ChangePatience;
            string rollup = arguments.GetRequiredValue(name);
            if (await TakeAsync(terminal, client, rollup, arguments.GetValue(force), cancellationToken)
                .ConfigureAwait(false) is not { } content)
            {
                return ExitCode.Wrong;
            }

            return arguments.GetValue(backup) is { } file ? Keep(terminal, rollup, content, file) : ExitCode.Right;
        }));
        return remove;
    }

    /// <summary>The rollup is removed by now, so its backup is saved even if the named file must stay.</summary>
    private static int Keep(Terminal terminal, string rollup, byte[] content, FileInfo file)
    {
        try
        {
            RollupBackup.Write(file.FullName, content, Environment.GetEnvironmentVariable(KeyOptions.PasswordVariable));
            return ExitCode.Right;
        }
        catch (StorageException refusal)
        {
            string folder = file.Exists ? file.DirectoryName! : ".";
            terminal.Fail(
                $"{refusal.File}: {refusal.Rule}",
                $"{rollup} is removed, and its backup is {SaveAside(terminal, rollup, content, folder)}");
            return ExitCode.Wrong;
        }
    }

    private static string SaveAside(Terminal terminal, string rollup, byte[] content, string folder)
    {
        string name = $"{rollup}-{terminal.Time.GetUtcNow().ToUnixTimeSeconds()}.tar.gz";
        string file = System.IO.Path.GetFullPath(System.IO.Path.Combine(folder, name));
        DurableFile.Write(file, content, isPrivate: true);
        return file;
    }

    private static Command Move(Terminal terminal)
    {
        Argument<string> name = Name();
        Option<string> url = CommonOptions.Url();
        Option<string> to = new("--to") { Description = "URL of the process that takes over; it must accept the same operator's key", Required = true };
        Option<bool> force = Force();
        const string Description = "Waits until a rollup's transactions are on L1, and moves it to another process "
            + "with its API keys, usage and web-hooks. It skips the slots that it may have signed before. "
            + "The command succeeds once the rollup has built a block there.";
        Command move = new("move", Description) { name, to, force, url };
        move.SetAction((arguments, cancellationToken) => With(arguments.GetRequiredValue(url), async from =>
        {
            string rollup = arguments.GetRequiredValue(name);
            using GatewayClient target =
                CommonOptions.Connect(arguments.GetRequiredValue(to), operates: true);

            // Whoever cannot take it must say so before it stops.
            from.Patience = target.Patience = ChangePatience;
            (bool? isThere, string? refusal) = await HasAsync(target, rollup, cancellationToken).ConfigureAwait(false);
            if (isThere != false)
            {
                return Fail(terminal, refusal ?? $"the target has a rollup {rollup} already");
            }

            byte[]? content = await TakeAsync(terminal, from, rollup, arguments.GetValue(force), cancellationToken)
                .ConfigureAwait(false);
            int code = content is null
                ? ExitCode.Wrong
                : await HandOverAsync(terminal, from, target, rollup, content).ConfigureAwait(false);
            return code == ExitCode.Right
                ? await AwaitBlockAsync(terminal, target, rollup, cancellationToken).ConfigureAwait(false)
                : code;
        }));
        return move;
    }

    /// <summary>A host calls a restored rollup running once it has built a block.</summary>
    private static async Task<int> AwaitBlockAsync(
        Terminal terminal, GatewayClient host, string name, CancellationToken cancellationToken)
    {
        Following start = new(
            StartFailureTimeout,
            $"the host has {name}, has built no block, and keeps trying. Mend the cause and see cloud rollup list, "
                + "or take it elsewhere with cloud rollup move --force",
            ($"{name} was removed from the host", "cloud rollup removed has its backup"));
        if (await FollowAsync(terminal, host, name, start, cancellationToken).ConfigureAwait(false) is null)
        {
            return ExitCode.Wrong;
        }

        terminal.Say($"{name} runs");
        return ExitCode.Right;
    }

    /// <summary>The rollup runs nowhere at this point, so nothing here can be cancelled.</summary>
    private static async Task<int> HandOverAsync(
        Terminal terminal, GatewayClient from, GatewayClient target, string rollup, byte[] content)
    {
        CancellationToken never = CancellationToken.None;
        if (await PutAsync(terminal, target, rollup, content, isCurrent: true, never)
            .ConfigureAwait(false) == ExitCode.Right)
        {
            return ExitCode.Right;
        }

        // The answer may have been lost, and two processes with one rollup would sign against each other.
        if ((await HasAsync(target, rollup, never).ConfigureAwait(false)).IsThere == false
            && await PutAsync(terminal, from, rollup, content, isCurrent: true, never)
                .ConfigureAwait(false) == ExitCode.Right)
        {
            terminal.Console.WriteLine("it keeps running in the original process");
            return ExitCode.Wrong;
        }

        string file = SaveAside(terminal, rollup, content, ".");
        terminal.Fail(
            $"it is not known whether {rollup} runs anywhere",
            $"run cloud rollup list on both; if neither has it: cloud rollup add {rollup} --backup {file}");
        return ExitCode.Wrong;
    }

    /// <summary>Whether a process has a rollup of a name; null, with the reason, if it does not say.</summary>
    private static async Task<(bool? IsThere, string? Refusal)> HasAsync(
        GatewayClient client, string name, CancellationToken cancellationToken)
    {
        (byte[]? answer, string? refusal) =
            await client.OperateAsync(HttpMethod.Get, "rollups", null, cancellationToken).ConfigureAwait(false);
        return answer is null
            ? (null, refusal)
            : (JsonElement.Parse(answer).EnumerateArray().Any(one => one.GetProperty("name").ValueEquals(name)), null);
    }

    private static Option<bool> Force() => new("--force")
    {
        Description = "Do not wait for L1: transactions that are not on L1 can be lost, even preconfirmed ones",
    };

    private static Argument<string> Name() => new("name") { Description = "The rollup's name: lowercase letters, digits and hyphens" };

    private static string Path(string name) => $"rollups/{Uri.EscapeDataString(name)}";

    private static async Task<int> With(string url, Func<GatewayClient, Task<int>> ask)
    {
        using GatewayClient client = CommonOptions.Connect(url, operates: true);
        return await ask(client).ConfigureAwait(false);
    }

    private static async Task<int> PutAsync(
        Terminal terminal, GatewayClient client, string name, byte[] backup, bool isCurrent,
        CancellationToken cancellationToken)
    {
        string path = isCurrent ? $"{Path(name)}?current=true" : Path(name);
        (byte[]? answer, string? refusal) =
            await client.OperateAsync(HttpMethod.Put, path, backup, cancellationToken).ConfigureAwait(false);
        if (answer is null)
        {
            return Fail(terminal, refusal!);
        }

        Warn(terminal, JsonElement.Parse(answer));
        return ExitCode.Right;
    }

    private static int Fail(Terminal terminal, string refusal)
    {
        terminal.Fail(refusal, Remedy);
        return ExitCode.Wrong;
    }
}
