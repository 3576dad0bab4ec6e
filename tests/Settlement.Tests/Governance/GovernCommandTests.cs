using System.Text.Json;
using Cloud.Cli.Tests;
using Cloud.Deployment.Fees;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Governance;

/// <summary><c>cloud govern</c> as a process. Here a deployment takes no blocks of real time.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class GovernCommandTests(Anvil anvil) : IClassFixture<Anvil>
{
    private static readonly byte[] OwnerKey = TestRollup.Key("owner at a terminal");
    private static readonly Address Owner = Anvil.AddressOf(OwnerKey);

    private TestRollup _rollup = null!;

    [Fact]
    public async Task The_owner_schedules_shows_cancels_and_executes_and_the_guardian_pauses()
    {
        Governing governing = await StartAsync();
        string provers = await IdAsync($"schedule provers --prover {Owner} --prover {Anvil.Rich} --threshold 1");
        await JsonAsync($"cancel {await IdAsync("schedule term stake 2.5")}");
        await JsonAsync("pause");
        (_, string shown, _) = await RunAsync("show");
        Assert.Contains("paused until", shown, StringComparison.Ordinal);
        Assert.Contains($"A proof needs 1 of {Owner},", shown, StringComparison.Ordinal);
        await JsonAsync("unpause");
        await RefusedAsync($"execute {provers}", "delay is not over");

        await anvil.GoToAsync((await governing.StateAsync()).Scheduled.Single().ReadyAt);
        await JsonAsync($"execute {provers}");
        JsonElement after = await JsonAsync("show");
        Assert.Equal(
            [$"{Owner}", $"{Anvil.Rich}"],
            after.GetProperty("provers").EnumerateArray().Select(one => one.GetString()));
        Assert.Equal(
            (1, 0), (after.GetProperty("threshold").GetInt32(), after.GetProperty("changes").GetArrayLength()));
        Assert.Null(after.GetProperty("pausedUntil").GetString());
    }

    [Fact]
    public async Task The_calldata_for_a_multisig_needs_no_key_sends_nothing_and_does_the_same()
    {
        Governing governing = await StartAsync();
        ulong block = (await anvil.HeadAsync()).Number;
        (int code, string output, string errors) =
            await RunAsync($"schedule provers --prover {Owner} --calldata --json", key: []);
        Assert.Equal((0, block), (code, (await anvil.HeadAsync()).Number));
        Assert.Empty(errors);
        JsonElement printed = JsonElement.Parse(output);
        foreach (JsonElement one in printed.GetProperty("transactions").EnumerateArray())
        {
            L1Call call = new(Address.Parse($"{one.GetProperty("to")}"), Bytes.FromHex($"{one.GetProperty("data")}"));
            await governing.SendAsync(call, OwnerKey);
        }

        ScheduledChange change = (await governing.StateAsync()).Scheduled.Single();
        Assert.Equal($"{printed.GetProperty("id")}", $"{change.Id}");
        Assert.StartsWith($"A proof needs 1 of {Owner},", change.Description, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task Bad_input_is_refused_by_name_before_anything_is_paid()
    {
        GovernanceState state = await (await StartAsync()).StateAsync();
        await RefusedAsync($"schedule provers --prover {Owner} --threshold 2", "threshold is 2");
        await RefusedAsync($"schedule provers --prover {Owner} --prover {Anvil.Rich}", "of a pair is both");
        await RefusedAsync("schedule term challenge-period 1s", "would outlast the governance delay");
        await RefusedAsync("schedule term min-committee 2", "rule for minCommittee");
        await RefusedAsync("schedule fork osaka --at 2020-01-01T00:00Z", "is in the past");
        await RefusedAsync($"schedule fork osaka --at {state.Time + state.Delay + state.ExitTime}", "too close");
        await RefusedAsync($"schedule core {Owner}", "L1 rejects the change");
        await RefusedAsync($"schedule provers --prover {Anvil.Rich}", "is not the owner", Anvil.RichKey);
        Assert.Equal(state.Block, (await anvil.HeadAsync()).Number);

        _rollup = await TestRollup.DeployAsync(anvil, committee: 1, version: 2);
        await RefusedAsync("schedule renounce", "of a version without governance");
    }

    [Fact]
    public async Task Code_that_the_build_has_not_checked_is_scheduled_with_a_warning_of_its_layout()
    {
        await StartAsync();
        Address portal = await Upgrades.DeployPortalAsync(_rollup, _rollup.Parameters);
        (int code, _, string errors) = await RunAsync($"schedule portal {portal} --calldata", key: []);
        Assert.Equal(0, code);
        Assert.StartsWith("warning: the storage layout of this code is not checked", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mistyped_fork_of_a_limit_is_refused_with_the_right_form()
    {
        await StartAsync();
        (int code, string output, string errors) = await RunAsync("schedule fork gas-0 --at 2040-01-01T00:00Z");
        Assert.Equal((2, ""), (code, output));
        Assert.Matches("^error: 'gas-0' sets no limit\n +give gas-N, weighed-gas-N or data-N", errors);
    }

    [Fact]
    public async Task The_owner_changes_the_treasurys_payees_recipient_and_fee_terms()
    {
        Governing governing = await StartAsync(async rollup => (await anvil.SendAsync(
            null, TreasuryCalls.Creation(rollup, Anvil.Rich, FeeTerms.Default, [TreasuryPayee.Of(Anvil.Rich, 8UL)])))
            .ContractAddress!.Value);
        await JsonAsync($"schedule payee {Owner} --target 2 --daily-limit 0.25");
        await JsonAsync($"schedule no-payee {Anvil.Rich}");
        await JsonAsync($"schedule recipient {Owner}");
        await JsonAsync("schedule fees --margin 150 --min-floor 0.002 --max-floor 7");
        await RefusedAsync("schedule fees --margin 99 --min-floor 0.002 --max-floor 7", "margin");

        ScheduledChange[] changes = [.. (await governing.StateAsync()).Scheduled];
        await anvil.GoToAsync(changes.Max(static change => change.ReadyAt));
        foreach (ScheduledChange change in changes)
        {
            await governing.SendAsync(governing.Execution(change));
        }

        TreasuryState treasury = (await governing.StateAsync()).Treasury!;
        Assert.Equal((Owner, new FeeTerms(150, 2_000_000, 7_000_000_000)), (treasury.Recipient, treasury.Terms));
        Assert.Equal(
            new TreasuryPayee(Owner, 2_000_000_000_000_000_000UL, 250_000_000_000_000_000UL),
            treasury.Payees.Single().Payee);
    }

    private async Task<Governing> StartAsync(Func<Address, Task<Address>>? treasury = null)
    {
        _rollup = await TestRollup.DeployAsync(
            anvil, 1, change: p => p with { Owner = Owner, Guardian = Owner }, treasury: treasury);
        Governing governing = await Governing.OfAsync(_rollup);
        await governing.FundAsync(OwnerKey);
        return governing;
    }

    private async Task<string> IdAsync(string command) => $"{(await JsonAsync(command)).GetProperty("id")}";

    private async Task<JsonElement> JsonAsync(string command)
    {
        (int code, string output, string errors) = await RunAsync($"{command} --json");
        Assert.True(code == 0, $"{command}: {errors}");
        return JsonElement.Parse(output);
    }

    private async Task RefusedAsync(string command, string cause, byte[]? key = null)
    {
        (int code, string output, string errors) = await RunAsync(command, key);
        Assert.Equal((2, ""), (code, output));
        Assert.Matches($"^error: .*{cause}.*\n +nothing was sent; .+\n$", errors);
    }

    private Task<(int Code, string Output, string Errors)> RunAsync(string command, byte[]? key = null) =>
        CloudProcess.RunAsync(
            new Dictionary<string, string?> { ["PRECONF_L1_KEY"] = key is [] ? null : Hex.Encode(key ?? OwnerKey) },
            ["govern", .. command.Split(' '), "--l1", $"{anvil.Address}", "--rollup", $"{_rollup.Address}"]);
}
