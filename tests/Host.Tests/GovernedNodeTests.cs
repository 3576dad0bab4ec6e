using System.Text.Json;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Validators;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Tests.Status;
using Cloud.L1.Client;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Replica.Production;
using Cloud.Testing;
using Cloud.Tests;

namespace Cloud.Host.Tests;

/// <summary>The short forms of <c>./load.sh committee</c> and <c>./load.sh governance</c>, on one node.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class GovernedNodeTests
{
    [Fact]
    public async Task A_node_goes_on_with_three_of_four_members_announces_a_fork_and_stops_at_it_if_it_is_unknown()
    {
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromMinutes(4));
        CancellationToken token = limit.Token;
        TestAccount owner = TestAccount.Of(3);
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new PreconfCloudOptions { Plan = Realistic.ShortPlan with { Owner = owner.Address } }, token);
        await cloud.L1!.GiveAsync(owner.Address, UInt256.One << 64, token);
        IL1Signer key = ((KeyResult.Loaded)LocalSigner.Create(Hex.Decode(owner.PrivateKey))).Signer;
        L1Sender sender = new(
            cloud.L1Client, key, 31_337, TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(50), TimeProvider.System);
        GovernanceState state = cloud.Replica.Rules.Governance!.State!;
        L2Fork fork = new(L2Fork.IdOf("of-a-later-release")!.Value, state.Time + 86_400);
        L1Call change = state.Calls.Encode(new GovernedChange.SetFork(fork));
        ValidatorRegistry registry = new(cloud.L1Client, sender, cloud.Deployment.Genesis.Rollup);
        Assert.IsType<ValidatorOutcome.Done>(await registry.ExitAsync(cloud.Deployment.Genesis.Validators[0], token));
        await SendAsync(state.Calls.Schedule(change, default, state.Delay));

        ulong later = await AdvanceAsync(TimeSpan.FromSeconds(state.Delay + 60));
        await UntilAsync(() => IsActive("change-scheduled") && IsActive("fork-unknown"));
        Alarm warning = cloud.Host.Alarms.Active.Single(alarm => alarm.Kind.Name == "fork-unknown");
        Assert.Contains(GovernanceText.Time(fork.Time), warning.Cause, StringComparison.Ordinal);
        using HttpClient http = new() { BaseAddress = cloud.Address };
        JsonElement shown = JsonElement.Parse(await http.GetStringAsync("/api/v1/governance", token));
        new SchemaCheck().Answers("/api/v1/governance", shown);
        Assert.Contains(fork.Name, $"{shown.GetProperty("changes")[0]}", StringComparison.Ordinal);
        await SendAsync(state.Calls.Execute(change, default));

        await UntilAsync(() => cloud.Replica.View.FindBlock(Replica.Views.BlockTag.Attested)?.Header.Timestamp > later);
        Assert.Equal(3, (await http.GetFromJsonAsync<JsonElement>("/api/v1/committee", token))
            .GetProperty("members").GetArrayLength());

        TimeoutException stopped = await Assert.ThrowsAsync<TimeoutException>(() => AdvanceAsync(TimeSpan.FromDays(1)));
        Assert.Contains(fork.Name, stopped.Message, StringComparison.Ordinal);
        await UntilAsync(() => cloud.Host.Alarms.Active.Any(
            alarm => alarm.Kind.Name == "rules-unknown" && alarm.Cause.Contains(fork.Name, StringComparison.Ordinal)));
        ulong slot = cloud.Replica.Timetable.Consensus.BuildingSlotAt(cloud.Clock.GetUtcNow())!.Value;
        ParentChoice choice = await cloud.Replica.ChooseParentAsync(slot + 1);
        Assert.IsNotType<ParentChoice.Chosen>(choice);
        shown = JsonElement.Parse(await http.GetStringAsync("/api/v1/governance", token));
        Assert.False(shown.GetProperty("forks")[0].GetProperty("isKnown").GetBoolean());

        bool IsActive(string name) => cloud.Host.Alarms.Active.Any(alarm => alarm.Kind.Name == name);

        async Task<ulong> AdvanceAsync(TimeSpan by)
        {
            await cloud.AdvanceTimeAsync(by, token);
            return (ulong)cloud.Clock.GetUtcNow().ToUnixTimeSeconds();
        }

        async Task SendAsync(L1Call call) =>
            Assert.IsType<SenderOutcome.Mined>(await sender.SendAsync(new L1Request(call.To, call.Data), token));

        async Task UntilAsync(Func<bool> holds)
        {
            while (!holds())
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), token);
            }
        }
    }
}
