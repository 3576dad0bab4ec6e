using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.Fleet;
using Cloud.L1.JsonRpc;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests.Fleet;

/// <summary>On an L1 that makes no blocks by itself, so that a creation never gets past genesis.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class CreationRefusalTests : IAsyncLifetime
{
    private const string Bakery = $"{HostApi.Rollups}/bakery";

    private readonly string _folder = Directory.CreateTempSubdirectory("creation-refusals-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private AnvilProcess _l1 = null!;
    private RollupFleet _fleet = null!;

    public async ValueTask InitializeAsync()
    {
        _l1 = await AnvilProcess.StartAsync([], _token);
        string balance = UInt256.Parse("25000000000000000000").ToQuantity();
        await _l1.AskAsync("anvil_setBalance", [LocalL1.Rich.Address.ToString(), balance], _token);
        _fleet = await HostApi.StartAsync(_folder, _l1.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await _fleet.DisposeAsync();
        await _l1.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_bad_request_is_refused_with_its_cause_and_nothing_is_paid_or_made()
    {
        using HostApi api = new(_fleet.Address);
        Address user = TestAccount.Of(7).Address;
        (string Body, int Status, string Cause)[] cases =
        [
            ("", 400, "malformed"),
            ("{", 400, "malformed"),
            ("[]", 400, "malformed"),
            ("null", 400, "malformed"),
            ("{}", 400, "cannot be a rollup's name"),
            ("""{"name":"a"}""" + new string(' ', 1 << 20), 400, "more than 1048576 bytes"),
            ("""{"name":"a","name":"b"}""", 400, "name is given twice"),
            ("""{"name":"a","budget":5}""", 400, "Did you mean budgetEther?"),
            ("""{"name":"a","chainId":-1}""", 400, "chainId is a number"),
            ("""{"name":"a\n"}""", 400, "a%0A cannot be a rollup's name"),
            ("""{"name":"../a"}""", 400, "cannot be a rollup's name"),
            ("""{"name":"rpc"}""", 400, "cannot be a rollup's name"),
            (With("\"chainId\":0"), 400, "chainId is a number from 1"),
            (With($"\"chainId\":{AnvilProcess.ChainId}"), 409, "is taken by L1"),
            (With("\"network\":\"sepolia\""), 400, "not on Sepolia"),
            (With($"\"validators\":[\"{user}\"]"), 400, "Leave validators out"),
            (With("\n\"stake\":8 ETH"), 400, "Line 2: "),
            (With("\"committee\":129"), 400, "committee is a number"),
            (With("\"slot\":\"soon\""), 400, "slot is a duration"),
            (With("\"slot\":\"1500ms\""), 400, "do not fit together"),
            (With("\"slot\":\"8000h\""), 400, "do not fit together"),
            (With("\"chunk\":\"0.1ms\""), 400, "do not fit together"),
            (With($"\"owner\":\"{default(Address)}\""), 400, "owner is an address"),
            (With("\"provers\":[null]"), 400, "provers[0] is an address"),
            (With("\"threshold\":2"), 400, "The threshold is 2"),
            (With($"\"council\":\"{LocalL1.Rich.Address}\""), 400, "is the owner"),
            (With("\"ingest\":\"1\""), 400, "ingest is leader or certified"),
            (With("\"stake\":3"), 400, "12 ETH are stakes"),
            (With("\"title\":\"a\\u202e\""), 400, "title has 1 to 64"),
            (With("\"longestRest\":\"2d\""), 400, "from 0 to a day"),
            (With("\"perDay\":-1"), 400, "perDay is a number"),
            (With("\"budgetEther\":-1"), 400, "budgetEther is an amount"),
            (With("\"budgetEther\":4"), 400, "The budget of 4 ETH is too small"),
            (With("\"budgetEther\":30"), 409, $"payer {LocalL1.Rich.Address} has 25 ETH"),
            (With("\"alloc\":[]"), 400, "alloc is no object"),
            (Alloc(user, """{"balance":"lots"}"""), 400, "no number of 256 bits"),
            (Alloc(user, """{"balanse":"1"}"""), 400, "no field balanse"),
            (Alloc(user, $$"""{"balance":"0x{{new string('f', 64)}}"}"""), 400, "more than 2^128"),
            (Alloc(user, """{"storage":{"0x1":"1","0x01":"2"}}"""), 400, "twice"),
            (Alloc(Withdrawal.MessagePasser, "{}"), 400, "system contract"),
            (With($"\"alloc\":{{\"{user}\":{{}},\"{user.ToString()[2..]}\":{{}}}}"), 400, "an address twice"),
        ];
        foreach ((string body, int expected, string cause) in cases)
        {
            (HttpStatusCode status, JsonElement problem) = await api.BeginAsync(body);
            Assert.True(expected == (int)status, $"{body.Trim()} got {status} {problem}");
            Assert.Contains(cause, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }

        using HostApi named = new(_fleet.Address, "cloud.example.org");
        await RefusedAsync("would lead to this rollup", named.BeginAsync(new { name = "cloud" }));
        (HttpStatusCode keyless, _) = await api.SendAsync(HttpMethod.Post, HostApi.Rollups, new { name = "a" }, null);
        Assert.Equal(HttpStatusCode.Unauthorized, keyless);
        Assert.Equal(0UL, await NonceAsync(BlockTag.Pending));
        Assert.Empty(Directory.GetDirectories(_folder));
        Assert.Equal(0, (await api.GetAsync(HostApi.Rollups)).GetArrayLength());

        static string With(string field) => $"{{\"name\":\"a\",{field}}}";
        static string Alloc(Address address, string account) => With($"\"alloc\":{{\"{address}\":{account}}}");
    }

    [Fact]
    public async Task The_dry_runs_of_a_deployment_and_of_a_creation_take_the_same_options_and_pay_nothing()
    {
        string[] keys = [.. Enumerable.Range(10, 8).Select(static i => TestAccount.Of(i).Address.ToString())];
        string[] safe =
        [
            "--owner", keys[0], "--guardian", keys[1], "--council", keys[2], "--open-registration", "--stake", "0.5",
            "--prover", keys[3], "--prover", keys[4], "--prover", keys[5], "--threshold", "2",
            "--second-prover", keys[6], "--second-prover", keys[7], "--second-threshold", "1",
        ];
        string[] create = ["rollup", "create", "bakery", "--url", $"{_fleet.Address}"];
        string[] quoted = ["--dry-run", "--json", .. safe];
        string[] deploy = ["deploy", "--l1", $"{_l1.Address}"];
        Assert.Contains("totalWei", await HostApi.CloudAsync([.. deploy, .. quoted]), StringComparison.Ordinal);
        Assert.Contains("neededWei", await HostApi.CloudAsync([.. create, .. quoted]), StringComparison.Ordinal);

        // A plan's file is the request, for the command and for the route.
        string file = Path.Combine(_folder, "plan.json");
        string plan = $$"""
            { "$schema": "./plan.schema.json", "name": "bakery", "dryRun": true, "blobs": "s3://own", // ignored
              "provers": ["{{keys[3]}}"], "proverFunds": 0.5, "committee": 1, }
            """;
        await File.WriteAllTextAsync(file, plan, _token);
        using HostApi api = new(_fleet.Address);
        string typed = await HostApi.CloudAsync(["rollup", "create", "--config", file, "--url", create[^1], "--json"]);
        Assert.Equal(
            JsonElement.Parse(typed).GetProperty("neededWei").GetString(),
            (await api.BeginAsync(plan)).Body.GetProperty("neededWei").GetString());

        // A customer's file cannot have the host send ETH to the customer's keys.
        RollupDescription greedy = DescriptionReader.Read("""{"name":"a","proverFunds":15,"keyFunds":99}""");
        RollupPlan usual = RollupDescription.Empty.ToPlan();
        Assert.True(new CreationRequest(greedy).TryPlan(usual, out RollupPlan? hosted, out _));
        Assert.Equal((UInt256.Zero, usual.KeyFunds), (hosted.NamedProverFunds, hosted.KeyFunds));
        Assert.Equal(0UL, await NonceAsync(BlockTag.Pending));
        Assert.Empty(Directory.GetDirectories(_folder));
    }

    [Fact]
    public async Task A_creation_reserves_its_name_chain_id_and_ether_until_it_is_cancelled()
    {
        using HostApi api = new(_fleet.Address);
        object bakery = new { name = "bakery", chainId = 801, committee = 1 };
        (HttpStatusCode Status, JsonElement Body)[] twice =
            await Task.WhenAll(api.BeginAsync(bakery), api.BeginAsync(bakery));
        Assert.Equal([HttpStatusCode.Accepted, HttpStatusCode.Conflict], twice.Select(one => one.Status).Order());
        Assert.Contains(twice, one => one.Body.ToString().Contains("being created already", StringComparison.Ordinal));
        await RefusedAsync("801 is taken by bakery", api.BeginAsync(new { name = "b", chainId = 801 }));
        Assert.Equal(HttpStatusCode.Accepted, (await api.BeginAsync(new { name = "brewery", committee = 1 })).Status);
        await RefusedAsync("those before it need", api.BeginAsync(new { name = "dairy" }));
        await RefusedAsync("cloud rollup cancel", api.SendAsync(HttpMethod.Delete, Bakery));

        await HostApi.UntilAsync(() => SaysAsync(api, "bakery", "drawing the first committees"));
        Assert.True(await SaysAsync(api, "brewery", "waiting for the creation of bakery"));
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync(HttpMethod.Post, $"{Bakery}/cancel")).Status);
        await HostApi.UntilAsync(() => SaysAsync(api, "brewery", "drawing the first committees"));
        Assert.Equal(HttpStatusCode.NotFound, (await api.SendAsync(HttpMethod.Get, Bakery)).Status);

        // A rollup may have the name of the folder that keeps the cancelled one's keys.
        byte[] noBackup = [1, 2, 3];
        await RefusedAsync("cannot be read", api.SendAsync(HttpMethod.Put, $"{HostApi.Rollups}/removed", noBackup));
        string kept = Assert.Single(Directory.GetDirectories(Path.Combine(_folder, RollupFleet.RemovedFolder)));
        Assert.True(File.Exists(Path.Combine(kept, "keys.json")));
    }

    [Fact]
    public async Task A_step_that_is_mined_is_not_owed_although_its_creation_has_not_seen_that_yet()
    {
        using HostApi api = new(_fleet.Address);
        await api.BeginAsync(new { name = "bakery", committee = 1 });
        await HostApi.UntilAsync(() => SaysAsync(api, "bakery", "drawing the first committees"));
        string file = Path.Combine(_folder, RollupFleet.CreatingFolder, "bakery", DeploymentRecord.FileName);
        JsonNode record = JsonNode.Parse(await File.ReadAllTextAsync(file, _token))!;
        record["minedSteps"] = 0;
        await File.WriteAllTextAsync(file, record.ToJsonString(), _token);

        Assert.Equal(HttpStatusCode.Accepted, (await api.BeginAsync(new { name = "brewery", committee = 1 })).Status);
        await RefusedAsync("those before it need", api.BeginAsync(new { name = "dairy" }));
    }

    [Fact]
    public async Task Cancelling_replaces_a_pending_step_so_that_the_payer_is_free()
    {
        using HostApi api = new(_fleet.Address);
        await _l1.AskAsync("evm_setAutomine", [false], _token);
        await api.BeginAsync(new { name = "bakery", committee = 1 });
        await HostApi.UntilAsync(async () => await NonceAsync(BlockTag.Pending) == 1);

        // The step's fee cap is below the base fee of all further blocks.
        Task<(HttpStatusCode Status, JsonElement Body)> cancel = null!;
        await HostApi.UntilAsync(async () =>
        {
            await _l1.AskAsync("anvil_setNextBlockBaseFeePerGas", [((UInt256)100_000_000_000UL).ToQuantity()], _token);
            await _l1.AskAsync("evm_mine", [], _token);
            return (cancel ??= api.SendAsync(HttpMethod.Post, $"{Bakery}/cancel")).IsCompleted;
        });

        Assert.Equal(HttpStatusCode.OK, (await cancel).Status);
        Assert.Equal((1UL, 1UL), (await NonceAsync(BlockTag.Latest), await NonceAsync(BlockTag.Pending)));
        UInt256 left = await _l1.Client.GetBalanceAsync(LocalL1.Rich.Address, BlockTag.Latest, _token);
        Assert.True(left > UInt256.Parse("24900000000000000000"), $"{left} wei");
    }

    private async Task<ulong> NonceAsync(BlockTag block) =>
        await _l1.Client.GetNonceAsync(LocalL1.Rich.Address, block, _token);

    private static async Task<bool> SaysAsync(HostApi api, string name, string text) =>
        (await api.GetAsync($"{HostApi.Rollups}/{name}")).GetProperty("progress").GetProperty("text").GetString()!
            .StartsWith(text, StringComparison.Ordinal);

    private static async Task RefusedAsync(string cause, Task<(HttpStatusCode Status, JsonElement Body)> request)
    {
        (HttpStatusCode status, JsonElement body) = await request;
        Assert.True(status == HttpStatusCode.Conflict, $"{status} {body}");
        Assert.Contains(cause, body.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }
}
