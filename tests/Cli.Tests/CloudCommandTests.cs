using System.Text.Json;
using Cloud.Cli.Commands;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Protocol.Signing;
using Spectre.Console;

namespace Cloud.Cli.Tests;

public sealed class CloudCommandTests : IDisposable
{
    private static readonly string Sample = Path.Combine(AppContext.BaseDirectory, "sample-proof.json");

    /// <summary>The commitment of the sample's committee.</summary>
    internal static string Committee =>
        $"{((ProofReading.Ok)TransactionProofJson.Read(File.ReadAllBytes(Sample))).Proof.Committee!.Commitment()}";

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-tests-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("")]
    [InlineData("verify")]
    [InlineData("status")]
    [InlineData("tx")]
    [InlineData("ledger")]
    [InlineData("ledger check")]
    [InlineData("ledger export")]
    [InlineData("ledger import")]
    [InlineData("doctor")]
    [InlineData("keys")]
    [InlineData("keys create")]
    [InlineData("keys import")]
    [InlineData("keys list")]
    [InlineData("deploy")]
    [InlineData("challenge")]
    [InlineData("inspect")]
    [InlineData("load")]
    [InlineData("relay")]
    [InlineData("builder")]
    [InlineData("validator")]
    [InlineData("validator register")]
    [InlineData("validator exit")]
    [InlineData("validator withdraw")]
    [InlineData("validator status")]
    [InlineData("validator report")]
    [InlineData("govern")]
    [InlineData("govern show")]
    [InlineData("govern schedule provers")]
    public async Task Every_command_has_help(string command)
    {
        (int code, string output, string errors) = await RunAsync([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--help"]);
        Assert.Equal((0, ""), (code, errors));
        Assert.Contains("Description:", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Help_groups_the_commands_by_who_uses_them_with_one_short_line_each()
    {
        (_, string output, _) = await RunAsync("--help");
        string[] groups = [.. output.Split("\n\n").Where(static part => part.StartsWith("For ", StringComparison.Ordinal))];
        Assert.Contains("  withdraw ", groups[0], StringComparison.Ordinal);
        Assert.Contains("  deploy ", groups[1], StringComparison.Ordinal);
        string[] lines = [.. groups.SelectMany(static group => group.Split('\n').Skip(1))];
        Assert.Equal(
            CloudCommand.Create(new(Spectre.Console.AnsiConsole.Console, TextWriter.Null, TextWriter.Null, TimeProvider.System))
                .Subcommands.Select(static command => command.Name),
            lines.Select(static line => line.TrimStart().Split(' ')[0]));
        Assert.All(lines, static line => Assert.InRange(line.Length, 20, 80));
    }

    [Fact]
    public async Task A_wrong_option_is_told_without_the_names_of_types()
    {
        (int code, _, string errors) = await RunAsync("verify", Sample, "--chain", "mainnet");
        Assert.Equal(2, code);
        Assert.Contains("--chain is 'mainnet'; it is a number such as 7357 or 0x1cbd.", errors, StringComparison.Ordinal);
        using JsonDocument proof = JsonDocument.Parse(await File.ReadAllTextAsync(Sample, TestContext.Current.CancellationToken));
        ulong chain = proof.RootElement.GetProperty("chainId").GetUInt64();
        (code, _, _) = await RunAsync("verify", Sample, "--chain", $"0x{chain:x}", "--committee", Committee);
        Assert.Equal(0, code);
    }

    [Fact]
    public async Task Without_L1_a_proof_is_valid_only_with_a_committee_and_only_below_checkpointed()
    {
        (int code, string output, _) = await RunAsync("verify", Sample);
        Assert.Equal(1, code);
        Assert.Contains("not valid: nothing is checked", output, StringComparison.Ordinal);
        (code, output, _) = await RunAsync("verify", Sample, "--committee", Committee, "--json");
        JsonElement verdict = JsonElement.Parse(output);
        Assert.Equal((0, "attested"), (code, verdict.GetProperty("proven").GetString()));
        Assert.Equal(
            [true, true, true, false, false, false],
            verdict.GetProperty("rungs").EnumerateArray().Select(rung => rung.GetProperty("isValid").GetBoolean()));
    }

    [Theory]
    [InlineData("gs://bucket", "names no store")]
    [InlineData("/no/such/folder", "is no folder")]
    public Task A_claim_checks_the_archive_of_the_environment_before_anything_else(string archive, string cause) =>
        CloudProcess.RefusedAsync(
            cause, "S3 bucket", new Dictionary<string, string?> { ["PRECONF_BLOBS"] = archive }, "claim");

    [Fact]
    public async Task A_proof_says_whom_a_contradiction_of_each_status_costs_stake()
    {
        (_, string output, _) = await RunAsync("verify", Sample, "--committee", Committee, "--json");
        IEnumerable<string> liable = JsonElement.Parse(output).GetProperty("rungs").EnumerateArray()
            .Select(static rung => rung.GetProperty("liable"))
            .Select(static who => who.ValueKind == JsonValueKind.Null ? "nobody" : $"{who.GetProperty("producer")}");
        Assert.Equal(["True", "True", "True", "nobody", "nobody", "nobody"], liable);
    }

    [Fact]
    public async Task The_valid_proof_of_a_transaction_that_has_reverted_exits_with_3_unless_that_is_allowed()
    {
        string vectors = Harness.Checkout.PathOf("clients/verify/tests/client-vectors.json");
        JsonElement answers = JsonElement.Parse(File.ReadAllText(vectors)).GetProperty("answers");
        string file = Path.Combine(_folder, "reverted.json");
        File.WriteAllText(file, $"{answers.GetProperty("reverted")}");
        (_, string named, _) = await RunAsync("verify", file, "--json");
        string[] verify = ["verify", file, "--committee", $"{JsonElement.Parse(named).GetProperty("committee")}"];

        (int code, string output, _) = await RunAsync(verify);

        Assert.Equal((3, 0), (code, (await RunAsync([.. verify, "--allow-revert"])).Code));
        Assert.Contains("REVERTED", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_note_on_slashing_names_the_only_fault_that_costs_the_penalty()
    {
        (_, string output, _) = await RunAsync("verify", Sample, "--committee", Committee);
        Assert.Contains(
            "only a second message of the same kind at the same slot and position counts",
            string.Join(' ', output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_challenge_refuses_what_is_no_valid_proof_before_it_asks_anybody()
    {
        using ClosedPort down = new();
        string file = Path.GetTempFileName();
        try
        {
            string text = await File.ReadAllTextAsync(Sample, TestContext.Current.CancellationToken);
            string hash = JsonElement.Parse(text).GetProperty("transaction").GetString()!;
            string forged = text.Replace(hash, $"0x{new string('1', 64)}", StringComparison.Ordinal);
            foreach ((string content, string cause) in new[] { ("{}", "is no proof"), (forged, "not a valid") })
            {
                await File.WriteAllTextAsync(file, content, TestContext.Current.CancellationToken);
                (int code, string output, string errors) =
                    await RunAsync("challenge", file, "--dry-run", "--url", down.Url, "--l1", down.Url);
                Assert.Equal((2, ""), (code, output));
                Assert.Contains(cause, errors, StringComparison.Ordinal);
            }
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task A_proof_of_another_transaction_or_another_rollup_is_wrong()
    {
        string text = await File.ReadAllTextAsync(Sample, TestContext.Current.CancellationToken);
        using JsonDocument proof = JsonDocument.Parse(text);
        string other = Path.Combine(_folder, "other.json");
        await File.WriteAllTextAsync(other, text.Replace(proof.RootElement.GetProperty("transaction").GetString()!, $"0x{new string('1', 64)}", StringComparison.Ordinal), TestContext.Current.CancellationToken);
        Assert.Equal(1, (await RunAsync("verify", other, "--committee", Committee)).Code);
        Assert.Equal(1, (await RunAsync("verify", Sample, "--chain", "1", "--committee", Committee)).Code);
        Assert.Equal(1, (await RunAsync("verify", Sample, "--committee", $"0x{new string('2', 64)}")).Code);
    }

    [Fact]
    public async Task What_is_no_proof_no_file_or_no_command_is_refused_with_a_remedy()
    {
        string nonsense = Path.Combine(_folder, "nonsense.json");
        await File.WriteAllTextAsync(nonsense, "{}", TestContext.Current.CancellationToken);
        foreach (string[] arguments in (string[][])[
            ["verify", nonsense], ["verify", Path.Combine(_folder, "missing")], ["verify", Sample, "--rollup", "x"], ["dance"], ["tx", "0x1"], ["status", "--url", "ftp://here"], ["status", "--url", "http://127.0.0.1:1"],
            ["tx", $"0x{new string('1', 64)}", "--url", "http://127.0.0.1:1"], ["load", "--url", "http://127.0.0.1:1"]])
        {
            (int code, string output, string errors) = await RunAsync(arguments);
            Assert.Equal((2, ""), (code, output));
            Assert.StartsWith("error: ", errors, StringComparison.Ordinal);
            Assert.Equal(2, errors.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        }
    }

    [Fact]
    public async Task An_unknown_command_is_named_and_none_at_all_gets_the_list()
    {
        Assert.Contains("'dance'", (await RunAsync("dance")).Errors, StringComparison.Ordinal);
        (int code, string output, string errors) = await RunAsync();
        Assert.Equal((0, ""), (code, errors));
        Assert.Contains("doctor", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_load_whose_gateway_is_away_says_so_and_speaks_of_no_L1()
    {
        string errors = (await RunAsync("load", "--url", "http://127.0.0.1:1")).Errors;
        Assert.StartsWith("error: the gateway at http://127.0.0.1:1/ cannot be reached", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("L1", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_signing_history_is_checked_as_an_import_would()
    {
        string file = Path.Combine(_folder, "history.json");
        SigningContext context = new(901, Address.Parse($"0x{new string('c', 40)}"));
        await File.WriteAllBytesAsync(file, SigningInterchange.Write(SigningHistory.Of(context, [])), TestContext.Current.CancellationToken);
        (int code, string output, _) = await RunAsync("ledger", "check", file, "--json");
        using JsonDocument history = JsonDocument.Parse(output);
        Assert.Equal((0, 901), (code, history.RootElement.GetProperty("chainId").GetInt32()));
        await File.WriteAllTextAsync(file, "[1", TestContext.Current.CancellationToken);
        Assert.Equal(1, (await RunAsync("ledger", "check", file)).Code);
    }

    [Fact]
    public async Task The_doctor_says_what_to_fix_where_the_gateway_cannot_be_reached()
    {
        (int code, string output, _) = await RunAsync("doctor", "--url", "http://127.0.0.1:1", "--data", _folder, "--json");
        using JsonDocument report = JsonDocument.Parse(output);
        Assert.Equal(1, code);
        JsonElement gateway = Assert.Single(report.RootElement.GetProperty("findings").EnumerateArray(), finding => finding.GetProperty("name").GetString() == "gateway");
        Assert.Contains("./run.sh", gateway.GetProperty("remedy").GetString(), StringComparison.Ordinal);
    }

    private static async Task<(int Code, string Output, string Errors)> RunAsync(params string[] arguments)
    {
        using StringWriter output = new();
        using StringWriter errors = new();
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(output) });
        console.Profile.Width = 400;
        int code = await CloudCommand.RunAsync(arguments, console, output, errors, TimeProvider.System);
        return (code, output.ToString(), errors.ToString());
    }
}
