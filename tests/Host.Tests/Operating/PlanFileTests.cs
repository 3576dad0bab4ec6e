using System.Text.Json.Nodes;
using Cloud.Cli;
using Cloud.Cli.Commands;
using Cloud.Cli.Sites;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Harness;
using Cloud.L1.Keys;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using Spectre.Console;

namespace Cloud.Host.Tests.Operating;

/// <summary>The one file, as <c>cloud init</c> writes it and as people change it.</summary>
public sealed class PlanFileTests : IDisposable
{
    private const string Owner = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";
    private const string Clean = $$"""{"chainId":4660,"maxGas":1000,"owner":"{{Owner}}","stake":0.5}""";

    private readonly string _folder = Directory.CreateTempSubdirectory("plan-").FullName;
    private readonly StringWriter _said = new();

    private string PlanFile => Path.Combine(_folder, Site.DefaultPlan);

    public void Dispose()
    {
        _said.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData($$"""{/* a */ "chainId":4660,"maxGas":1000,"owner":"{{Owner}}","stake":0.5,} // b""")]
    [InlineData($$"""{"ChainID":4660,"max-gas":1000,"OWNER":"{{Owner}}","Stake":0.50,"max_data":null}""")]
    [InlineData($$"""{"chainId":"0x1234","maxGas":" 1000","owner":"{{Owner}} ","stake":5e-1}""")]
    public void Comments_letter_case_and_quoted_numbers_give_the_clean_files_plan(string text) =>
        Assert.Equal(Clean, DescriptionReader.Read(text).ToJson().ToJsonString());

    [Theory]
    [InlineData("\"maxGas\": 1,000", "maxGas is a number from 1 to")]
    [InlineData("\"maxGas\": \"1,000\"", "maxGas is a number from 1 to")]
    [InlineData("\"maxGas\": 1.000", "maxGas is a number from 1 to")]
    [InlineData("\"stake\": 8 ETH", "without a unit")]
    [InlineData("\"stake\": \"8 ETH\"", "without a unit")]
    [InlineData("\"stake\": 1,5", "stake is an amount of ETH")]
    [InlineData("\"slot\": 72", "slot is a duration")]
    [InlineData("\"comittee\": 4", "Did you mean committee?")]
    [InlineData("\"second-prover\": []", "Did you mean secondProvers?")]
    [InlineData("\"Name\": \"b\"", "name is given twice, first in line 2")]
    [InlineData("\"owner\": \"0x70997970C51812dc3A010C7d01b50e0d17dc79C9\"", "checksum (EIP-55) is wrong")]
    [InlineData("\"provers\": [\"0x70997970\"]", "provers[0] is an address")]
    [InlineData($"\"provers\": \"{Owner}\"", "provers is a list")]
    [InlineData("\"domain\": \"a.example {\"", "domain is a host name")]
    [InlineData("\"title\": \"\\ud800\"", "malformed")]
    public void A_fault_is_named_with_its_line(string line, string cause)
    {
        File.WriteAllText(PlanFile, $"{{\r\n  \"name\": \"a\",\r\n  {line},\r\n  \"port\": 9000\r\n}}");
        Assert.Null(Site.Read(TerminalWith(null), new(PlanFile)));
        Assert.StartsWith("error: plan.json, line 3: ", $"{_said}", StringComparison.Ordinal);
        Assert.Contains(cause, $"{_said}", StringComparison.Ordinal);
    }

    [Fact]
    public void The_default_plan_is_safe_outlasts_two_lost_keys_of_a_group_and_is_not_overwritten()
    {
        // A mistyped owner and an empty archive are asked for again.
        string answers = $"bakery\nsepolia\n{Owner[..^1]}9\n{Owner}\n\ns3://bucket/bakery\n\n";
        File.WriteAllText(Path.Combine(_folder, ".gitignore"), "bin/");
        Assert.Equal(0, InitCommand.Run(TerminalWith(answers), new(PlanFile, RollupDescription.Empty)));
        Assert.StartsWith("bin/\n/password\n/payer/\n", Read(_folder, ".gitignore"), StringComparison.Ordinal);
        Site site = Site.Read(TerminalWith(null), new(PlanFile))!;
        RollupPlan plan = site.Description.ToPlan().For(1);
        Assert.Empty(PublicGate.Check(plan, new(1, true, site.Archive, OwnKeys.None, false)));
        (ProverSet provers, ProverSet standby) = (plan.Safeguards.ProversWith(default), plan.Safeguards.Standby);
        Assert.DoesNotContain(Enumerable.Range(0, provers.Provers.Length), place => provers.IsBlocking([place]));
        Assert.Equal((1, 1), (standby.First.Length, standby.SecondThreshold));
        Assert.Empty(standby.Provers.Intersect(provers.Provers));

        string[] parties = Directory.GetDirectories(site.Parties);
        Assert.Equal(
            provers.Provers.Concat(standby.Provers).ToHashSet(),
            [.. parties.Select(static party => KeystoreFile.AddressOf(Read(party, Site.KeyName)) ?? default(Address))]);
        Assert.Equal(7, parties.Append(_folder).Select(static one => Read(one, Site.PasswordName)).Distinct().Count());
        JsonObject schema = JsonNode.Parse(Read(_folder, "plan.schema.json"))!["properties"]!.AsObject();
        Assert.All(JsonNode.Parse(Read(_folder, Site.DefaultPlan))!.AsObject(), field => Assert.Contains(
            $"{field.Value!.GetValueKind()}".ToLowerInvariant(),
            $"{schema[field.Key]!["type"]}".Replace("integer", "number", StringComparison.Ordinal),
            StringComparison.Ordinal));

        // Also without its plan, the folder has keys.
        File.Delete(PlanFile);
        string[] before = Contents();
        Assert.Throws<SettingException>(() => InitCommand.Run(TerminalWith(answers), site));
        Assert.Equal(before, Contents());

        // The keys of one implementation are no proof. Those of both are, also the standby's.
        Assert.NotNull(PartyFolders.FindRisk(site, 1));
        Array.ForEach(["second-prover-1", "second-prover-2"], Hand);
        Assert.NotNull(PartyFolders.FindRisk(site, 1));
        Hand("standby-prover-1");
        Assert.StartsWith("several prover keys", PartyFolders.FindRisk(site, 1), StringComparison.Ordinal);
        Array.ForEach(["prover-2", "standby-second-prover-1"], Hand);
        Assert.Null(PartyFolders.FindRisk(site, 1));

        void Hand(string party) => Directory.Delete(Path.Combine(site.Parties, party), recursive: true);
    }

    [Fact]
    [Trait("Category", "EndToEnd")]
    public async Task A_deployment_and_its_dry_run_refuse_while_the_provers_keys_are_on_this_machine()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using AnvilProcess l1 = await AnvilProcess.StartAsync(["--chain-id", "1"], token);
        string archive = Directory.CreateDirectory($"/dev/shm/{Path.GetFileName(_folder)}").FullName;
        try
        {
            string answers = $"bakery\nmainnet\n{Owner}\n{archive}\n\n";
            Assert.Equal(0, InitCommand.Run(TerminalWith(answers), new(PlanFile, RollupDescription.Empty)));
            foreach (string option in (string[])["--dry-run", "--yes"])
            {
                (int code, string errors) = await DeployAsync(option);
                Assert.Equal(2, code);
                Assert.Contains("are enough for a proof", errors, StringComparison.Ordinal);
            }

            Directory.Move(Path.Combine(_folder, "parties"), Path.Combine(_folder, "elsewhere"));
            Assert.Contains("has no domain", (await DeployAsync("--dry-run")).Errors, StringComparison.Ordinal);
            string plan = await File.ReadAllTextAsync(PlanFile, token);
            await File.WriteAllTextAsync(PlanFile, $"{{\"domain\": \"bakery.example\",{plan.TrimStart()[1..]}", token);
            Assert.Equal(0, (await DeployAsync("--dry-run")).Code);
        }
        finally
        {
            Directory.Delete(archive, recursive: true);
        }

        async Task<(int Code, string Errors)> DeployAsync(string option)
        {
            (int code, _, string errors) =
                await Launch.Cloud("deploy", "--config", PlanFile, "--l1", $"{l1.Address}", option).RunAsync(token);
            return (code, errors);
        }
    }

    [Fact]
    public void Without_a_person_and_an_owner_nothing_is_written()
    {
        Assert.Equal(2, InitCommand.Run(TerminalWith(null), new(PlanFile, RollupDescription.Empty)));
        Assert.Contains("--owner", $"{_said}", StringComparison.Ordinal);
        Assert.Empty(Contents());
    }

    private static string Read(string folder, string name) => File.ReadAllText(Path.Combine(folder, name));

    private string[] Contents() =>
        [.. Directory.GetFiles(_folder, "*", SearchOption.AllDirectories).Order().Select(File.ReadAllText)];

    private Terminal TerminalWith(string? answers) =>
        new(AnsiConsole.Create(new() { Out = new AnsiConsoleOutput(_said) }), _said, _said, TimeProvider.System)
        {
            Input = answers is null ? null : new StringReader(answers),
        };
}
