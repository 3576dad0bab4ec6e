using System.CommandLine;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.Replica.Statuses;
using Cloud.Silo.Rollups;
using Cloud.Testing;

namespace Cloud.Load;

/// <summary>A whole node through a roll call, a known fork, a restart and an unknown fork.</summary>
internal static class GovernanceDrill
{
    /// <summary>Runs CLZ, which Osaka has and Prague lacks.</summary>
    private static readonly Bytes NeedsOsaka = Bytes.FromHex("60011e00");

    private static readonly RollupPlan Plan = PreconfCloudOptions.Quick with
    {
        Slot = TimeSpan.FromSeconds(6),
        EpochSlots = 1,
    };

    internal static Command Create()
    {
        Command forks = new("forks", "The L2 switches from Prague to Osaka by L1, and stops at an unknown fork");
        forks.SetAction((_, token) => DrillChain.RunAsync(TimeSpan.FromMinutes(5), SwitchAsync, token));
        Command absence = new("absence", "A node answers a false report, and removes an absent stranger");
        absence.SetAction((_, token) => DrillChain.RunAsync(TimeSpan.FromMinutes(5), CallRollAsync, token));
        return new Command("governance", "A node under governance and in a roll call") { forks, absence };
    }

    private static async Task SwitchAsync(CancellationToken token)
    {
        string folder = Directory.CreateTempSubdirectory("preconf-forks-").FullName;
        try
        {
            await (await StartAsync()).DisposeAsync();
            RollupDeployment made = RollupDeployment.Load(folder)!;
            (made with { Genesis = made.Genesis with { Chain = made.Genesis.Chain with { OsakaTime = null } } })
                .Save(folder);
            ulong unknown;
            Hash256 switched;
            await using (DrillChain chain = await StartAsync())
            {
                (ulong osaka, unknown) = await ScheduleAsync(chain, token);
                Hash256 early = await CreateAsync(chain);
                DrillChain.Check(!await SucceedsAsync(chain, early, token), "CLZ fails under Prague");
                await AdvanceAsync(chain, osaka, token);
                switched = await CreateAsync(chain);
                DrillChain.Check(await SucceedsAsync(chain, switched, token), "CLZ runs from the fork time on");
            }

            await using DrillChain again = await StartAsync();
            await again.Cloud.WaitForAsync<TransactionStatus.Proven>(switched, token);
            DrillChain.Check(await SucceedsAsync(again, switched, token), "after a restart the prover agrees");
            await StopAsync(again, unknown, token);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        // A later version records the genesis file on L1, and this drill has to change it.
        async Task<DrillChain> StartAsync() => new(
            await PreconfCloud.StartAsync(new() { Plan = Plan with { Version = 3 }, DataFolder = folder }, token),
            token);
    }

    private static async Task<(ulong Osaka, ulong Unknown)> ScheduleAsync(DrillChain chain, CancellationToken token)
    {
        ulong osaka = (ulong)chain.Cloud.Clock.GetUtcNow().AddHours(1).ToUnixTimeSeconds();
        ulong unknown = osaka + 3600;
        await chain.CliAsync($"govern schedule fork osaka --at {osaka}");
        await chain.CliAsync($"govern schedule fork of-a-later-release --at {unknown}");
        await chain.UntilAsync(
            "the node warns of the changes and of the unknown fork",
            () => chain.HasAlarm("change-scheduled") && chain.HasAlarm("fork-unknown"));
        JsonElement[] changes = [.. (await chain.GetAsync("governance")).GetProperty("changes").EnumerateArray()];
        DateTimeOffset ready = changes[^1].GetProperty("readyAt").GetDateTimeOffset();
        await AdvanceAsync(chain, (ulong)ready.ToUnixTimeSeconds(), token);
        foreach (JsonElement change in changes)
        {
            await chain.CliAsync($"govern execute {change.GetProperty("id")}");
        }

        await chain.UntilAsync(
            "the API lists both forks",
            async () => (await chain.GetAsync("governance")).GetProperty("forks").GetArrayLength() == 2);
        return (osaka, unknown);
    }

    private static async Task StopAsync(DrillChain chain, ulong unknown, CancellationToken token)
    {
        try
        {
            await AdvanceAsync(chain, unknown, token);
        }
        catch (TimeoutException)
        {
            // No block follows this fork.
        }

        await chain.UntilAsync("the node says that it has stopped", () => chain.HasAlarm("rules-unknown"));
        await CreateAsync(chain);
        await Task.Delay(Plan.Slot * 3, token);
        DrillChain.Check(
            chain.Cloud.Replica.View is { Pending: null } view && view.Latest.Header.Timestamp < unknown,
            "it builds no block under the unknown rules");
        JsonElement config = await chain.Rpc.CallAsync("eth_config", [], token);
        ulong since = config.GetProperty("current").GetProperty("activationTime").GetUInt64();
        DrillChain.Check(since == unknown - 3600, $"it serves reads, with Osaka since {GovernanceText.Time(since)}");
    }

    private static async Task CallRollAsync(CancellationToken token)
    {
        RollupPlan plan = Plan with { CommitteeSize = 7, Safeguards = new() { AbsenceWindow = Plan.Slot * 4 } };
        await using DrillChain chain = new(await PreconfCloud.StartAsync(new() { Plan = plan }, token), token);
        Address[] own = [.. chain.Cloud.Deployment.Genesis.Validators];

        // The node reads keys only at its start, so nobody signs for the new validator. It takes the leaver's seat.
        string stranger = (await chain.CliAsync($"validator register --withdrawer {TestAccount.Of(5).Address}"))
            .GetProperty("validator").GetString()!;
        await chain.CliAsync($"validator exit {own[0]}");
        await chain.CliAsync($"validator report {own[1]}");
        await chain.UntilAsync("the node answers for its own validator", async () => !await IsReportedAsync(own[1]));
        await chain.UntilAsync("the node reports the stranger", () => IsReportedAsync(Address.Parse(stranger)));
        await chain.UntilAsync("the node removes it", async () => !await IsReportedAsync(Address.Parse(stranger)));
        JsonElement after = await chain.CliAsync($"validator status {stranger} {own[1]}");
        DrillChain.Check(
            after.EnumerateArray().Select(one => $"{one.GetProperty("status")} {one.GetProperty("stakeWei")}")
                .SequenceEqual(["exiting 1000000000000000000", "active 1000000000000000000"]),
            "the stranger leaves with its whole stake, and the node's own validator stays");

        async Task<bool> IsReportedAsync(Address validator) => (await Settlement.Keeping.AbsenceRecord.ReadAsync(
            chain.Cloud.L1Client, chain.Cloud.Deployment.Genesis.Rollup, validator, token)).IsReported;
    }

    private static Task AdvanceAsync(DrillChain chain, ulong to, CancellationToken token) =>
        chain.Cloud.AdvanceTimeAsync(GovernanceText.Instant(to) + Plan.Slot - chain.Cloud.Clock.GetUtcNow(), token);

    private static Task<Hash256> CreateAsync(DrillChain chain) =>
        chain.CreateAsync(chain.Cloud.Accounts[1], NeedsOsaka);

    private static async Task<bool> SucceedsAsync(DrillChain chain, Hash256 transaction, CancellationToken token)
    {
        await chain.Cloud.WaitForAsync<TransactionStatus.Attested>(transaction, token);
        return (await chain.Rpc.CallAsync("eth_getTransactionReceipt", [transaction.ToString()], token))
            .GetProperty("status").GetString() == "0x1";
    }
}
