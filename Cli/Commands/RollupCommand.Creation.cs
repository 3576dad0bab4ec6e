using System.CommandLine;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Cli.Sites;
using Cloud.Deployment.Descriptions;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud rollup create</c> and <c>cancel</c>. The host checks the values, and pays.</summary>
internal static partial class RollupCommand
{
    private const string Continues = "the host continues the creation: see cloud rollup list. "
        + "Create the first key in the console, or with POST /NAME/operator/v1/keys";

    private static readonly TimeSpan CreationPoll = TimeSpan.FromMilliseconds(250);

    /// <summary>Long enough for a restart of the host, or for a short outage of L1.</summary>
    private static readonly TimeSpan FailureTimeout = TimeSpan.FromMinutes(5);

    private static Command CreateRollup(Terminal terminal)
    {
        Argument<string?> name = new("name")
        {
            Description = "The rollup's name (default: that of --config)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Option<FileInfo?> config = new("--config") { Description = "A plan of cloud init. Options replace its values" };
        Option<string> url = CommonOptions.Url();
        Option<bool> json = CommonOptions.Json();
        const string Description = "Has the host deploy, fund and start a new rollup. Prints its URLs and first key. "
            + "The host's own options replace the defaults.";
        Command create = new("create", Description) { name, config, url, json };
        DescriptionOptions options = new(create, FieldUse.Create);
        create.SetAction((arguments, token) => With(arguments.GetRequiredValue(url), async client =>
        {
            RollupDescription? written = arguments.GetValue(config) is { } file
                ? Site.Read(terminal, file)?.Description
                : RollupDescription.Empty;
            if (written is null || options.Read(terminal, arguments, written) is not { } wanted)
            {
                return ExitCode.Unusable;
            }

            string rollup = arguments.GetValue(name) ?? wanted.Text("name")
                ?? throw new SettingException("the rollup has no name", "give one after create; see --help");
            JsonObject body = wanted.With("name", rollup).ForHost().ToJson();
            byte[] request = JsonSerializer.SerializeToUtf8Bytes(body);
            client.Patience = FailureTimeout;
            (byte[]? accepted, string? refusal) =
                await client.OperateAsync(HttpMethod.Post, "rollups?wait=false", request, token).ConfigureAwait(false);
            if (accepted is null)
            {
                bool isRefused = client.LastStatus
                    is HttpStatusCode.BadRequest or HttpStatusCode.Conflict or HttpStatusCode.ServiceUnavailable;
                terminal.Fail(refusal!, isRefused ? "nothing was paid for this request" : Remedy);
                return ExitCode.Wrong;
            }

            bool isJson = arguments.GetValue(json);
            if (wanted["dryRun"] is true)
            {
                return ShowQuote(terminal, JsonElement.Parse(accepted), isJson);
            }

            Warn(terminal, JsonElement.Parse(accepted));
            Following creation = new(
                FailureTimeout, Continues, ($"the creation of {rollup} was cancelled", "create it again"), isJson);
            return await FollowAsync(terminal, client, rollup, creation, token).ConfigureAwait(false) is { } running
                ? await FinishAsync(terminal, client, running, isJson, token).ConfigureAwait(false)
                : ExitCode.Wrong;
        }));
        return create;
    }

    private static int ShowQuote(Terminal terminal, JsonElement quote, bool isJson)
    {
        if (isJson)
        {
            terminal.Json(quote);
            return ExitCode.Right;
        }

        Warn(terminal, quote);
        UInt256 needed = UInt256.Parse(quote.GetProperty("neededWei").GetString()!);
        terminal.Say($"the host would set aside {EtherAmount.Text(needed)}; nothing was created");
        return ExitCode.Right;
    }

    private static Command Cancel(Terminal terminal)
    {
        Argument<string> name = Name();
        Option<string> url = CommonOptions.Url();
        const string Description = "Abandons the creation of a rollup. What was paid is not returned; "
            + "the host keeps the rollup's keys.";
        Command cancel = new("cancel", Description) { name, url };
        cancel.SetAction((arguments, token) => With(arguments.GetRequiredValue(url), async client =>
        {
            client.Patience = FailureTimeout;
            string path = $"{Path(arguments.GetRequiredValue(name))}/cancel";
            (byte[]? answer, string? refusal) =
                await client.OperateAsync(HttpMethod.Post, path, null, token).ConfigureAwait(false);
            return answer is null ? Fail(terminal, refusal!) : ExitCode.Right;
        }));
        return cancel;
    }

    /// <summary>Prints each step until the rollup runs; null where it does not, and then that was said.</summary>
    private static async Task<JsonElement?> FollowAsync(
        Terminal terminal, GatewayClient client, string name, Following following, CancellationToken token)
    {
        HashSet<string> said = [];
        long begin = terminal.Time.GetTimestamp();
        long lastWell = begin;
        string step = "starting";
        while (true)
        {
            (byte[]? answer, string? failure) =
                await client.OperateAsync(HttpMethod.Get, Path(name), null, token).ConfigureAwait(false);
            if (answer is not null && JsonElement.Parse(answer) is var rollup)
            {
                if (rollup.GetProperty("state").ValueEquals("running"))
                {
                    return rollup;
                }

                (failure, step) = (rollup.GetProperty("reason").GetString(), ProgressOf(rollup) ?? "starting");
                if (!following.IsQuiet && said.Add(step))
                {
                    terminal.Say(step);
                }
            }
            else if (client.LastStatus == HttpStatusCode.NotFound)
            {
                terminal.Fail(following.Gone.What, following.Gone.Remedy);
                return null;
            }

            lastWell = failure is null ? terminal.Time.GetTimestamp() : lastWell;
            if (terminal.Time.GetElapsedTime(lastWell) > following.FailureTimeout
                || terminal.Time.GetElapsedTime(begin) > ChangePatience)
            {
                terminal.Fail(failure ?? $"{name} does not run after an hour: {step}", following.Remedy);
                return null;
            }

            if (failure is not null && said.Add(failure))
            {
                terminal.Warn(failure);
            }

            await Task.Delay(CreationPoll, terminal.Time, token).ConfigureAwait(false);
        }
    }

    private static async Task<int> FinishAsync(
        Terminal terminal, GatewayClient client, JsonElement rollup, bool isJson, CancellationToken token)
    {
        string name = rollup.GetProperty("name").GetString()!;
        byte[] admin = """{"id":"admin","scopes":["operator"],"maxEther":0}"""u8.ToArray();
        (byte[]? key, string? refusal) = await client
            .SendAsync(HttpMethod.Post, $"{name}/operator/v1/keys", admin, token).ConfigureAwait(false);
        if (key is null)
        {
            terminal.Fail($"{name} runs, but its first key was not made: {refusal}", "create one in the console");
            return ExitCode.Wrong;
        }

        JsonObject result = JsonObject.Create(rollup)!;
        result["key"] = JsonNode.Parse(key);
        if (isJson)
        {
            terminal.Json(result);
            return ExitCode.Right;
        }

        terminal.Say($"{name} runs: chain id {result["chainId"]}, contract {result["rollup"]}");
        foreach (JsonProperty address in rollup.GetProperty("urls").EnumerateObject())
        {
            terminal.Say($"  {address.Name,-10} {address.Value}");
        }

        // On its own line, which a narrow terminal does not wrap.
        terminal.Say("its key admin, which is shown only once:");
        terminal.Say($"{result["key"]!["secret"]}");
        return ExitCode.Right;
    }

    private static string? ProgressOf(JsonElement rollup) =>
        rollup.TryGetProperty("progress", out JsonElement progress) && progress.ValueKind == JsonValueKind.Object
            ? progress.GetProperty("text").GetString()
            : null;

    private static void Warn(Terminal terminal, JsonElement rollup)
    {
        // A host of an earlier release sends none.
        if (rollup.TryGetProperty("warnings", out JsonElement warnings))
        {
            foreach (JsonElement warning in warnings.EnumerateArray())
            {
                terminal.Warn(warning.GetString()!);
            }
        }
    }

    /// <param name="FailureTimeout">How long the host may report a failure without a break.</param>
    /// <param name="Remedy">What to do after that.</param>
    /// <param name="Gone">What to say if the host no longer has the rollup.</param>
    /// <param name="IsQuiet">Whether the steps are left out.</param>
    private sealed record Following(
        TimeSpan FailureTimeout, string Remedy, (string What, string Remedy) Gone, bool IsQuiet = false);
}
