using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class GovernorTests(Anvil anvil)
{
    private const string NotAllowed = "AccessControlUnauthorizedAccount";
    private const string NotReady = "TimelockUnexpectedOperationState";

    private static readonly byte[] OtherKey = TestRollup.Key("other owner");
    private static readonly Address Other = Anvil.AddressOf(OtherKey);
    private static readonly GovernedChange Change = new GovernedChange.SetGuardian(Other);

    [Fact]
    public async Task Only_the_owner_schedules_and_cancels_and_anyone_executes_after_the_delay_and_once()
    {
        (Governing owner, ulong delay) = await StartAsync();
        L1Call call = owner.Calls.Encode(Change);
        Assert.Equal(NotAllowed, await owner.ErrorAsync(owner.Calls.Schedule(call, default, delay), Other));
        Assert.Equal(
            "TimelockInsufficientDelay", await owner.ErrorAsync(owner.Calls.Schedule(call, default, delay - 1)));
        (ScheduledChange cancelled, ScheduledChange kept) =
            (await owner.ScheduleAsync(Change), await owner.ScheduleAsync(Change));
        Assert.Equal(((await anvil.HeadAsync()).Timestamp + delay, Change), (kept.ReadyAt, kept.Changes.Single()));
        Assert.Equal(NotAllowed, await owner.ErrorAsync(owner.Calls.Cancel(cancelled.Id), Other));
        await owner.SendAsync(owner.Calls.Cancel(cancelled.Id));
        Assert.Equal(kept.Id, (await owner.StateAsync()).Scheduled.Single().Id);

        await anvil.GoToAsync(kept.ReadyAt - 100);
        Assert.Equal(NotReady, await owner.ErrorAsync(owner.Execution(kept)));
        await anvil.GoToAsync(kept.ReadyAt);
        Assert.Equal(NotReady, await owner.ErrorAsync(owner.Execution(cancelled)));
        await owner.SendAsync(owner.Execution(kept), await owner.FundAsync(OtherKey));
        GovernanceState state = await owner.StateAsync();
        Assert.Equal((Other, 0), (state.Guardian, state.Scheduled.Length));
        Assert.Equal(NotReady, await owner.ErrorAsync(owner.Execution(kept)));
    }

    [Fact]
    public async Task A_ready_change_cannot_be_kept_in_reserve()
    {
        (Governing owner, _) = await StartAsync();
        ScheduledChange change = await owner.ScheduleAsync(Change);
        await anvil.GoToAsync(change.ExpiresAt - 100);
        Assert.Null(await owner.ErrorAsync(owner.Execution(change)));
        await anvil.GoToAsync(change.ExpiresAt);
        Assert.Equal("ChangeExpired", await owner.ErrorAsync(owner.Execution(change)));
        GovernanceState state = await owner.StateAsync();
        Assert.Equal("expired", state.Scheduled.Single().StateAt(state.Time));
        Assert.Empty(state.Pending);
    }

    [Fact]
    public async Task Nothing_can_be_scheduled_that_the_list_would_not_show()
    {
        (Governing owner, ulong delay) = await StartAsync();
        L1Call call = owner.Calls.Encode(Change);
        AbiTuple none = new();
        (string, AbiTuple)[] hidden =
        [
            ("schedule", Operation(value: 1, after: 0)),
            ("schedule", Operation(value: 0, after: 1)),
            ("scheduleBatch", new AbiTuple().AddArray(none).AddArray(none).AddArray(none).Add(0UL).Add(0UL).Add(delay)),
            ("executeBatch", new AbiTuple().AddArray(none).AddArray(none).AddArray(none).Add(0UL).Add(0UL)),
            ("updateDelay", new AbiTuple().Add(0UL)),
            ("grantRole", new AbiTuple().Add(Hash256.Zero).Add(Other)),
        ];
        foreach ((string function, AbiTuple arguments) in hidden)
        {
            Bytes data = arguments.EncodeCall(ContractArtifact.Governor.Selector(function).Span);
            Assert.Equal("OnlyPlainChanges", await owner.ErrorAsync(new L1Call(owner.Calls.Governor, data)));
        }

        L1Call tooLong = call with { Data = new byte[4097] };
        Assert.Equal("ChangeTooLong", await owner.ErrorAsync(owner.Calls.Schedule(tooLong, default, delay)));
        for (byte i = 0; i < 16; i++)
        {
            await owner.SendAsync(owner.Calls.Schedule(call with { Data = new[] { i } }, default, delay));
        }

        Assert.Equal("TooManyChanges", await owner.ErrorAsync(owner.Calls.Schedule(call, default, delay)));
        Assert.Equal(16, (await owner.StateAsync()).Scheduled.Length);

        AbiTuple Operation(ulong value, ulong after) =>
            new AbiTuple().Add(call.To).Add(value).AddBytes(call.Data.Span).Add(after).Add(0UL).Add(delay);
    }

    [Fact]
    public async Task The_owner_changes_through_the_delay_with_nothing_else_scheduled_and_can_renounce()
    {
        (Governing owner, ulong delay) = await StartAsync();
        GovernedChange handover = new GovernedChange.SetOwner(Other);
        Assert.Equal("TimelockUnauthorizedCaller", await owner.ErrorAsync(owner.Calls.Encode(handover)));
        ScheduledChange left = await owner.ScheduleAsync(Change);
        L1Call execution = await owner.PrepareAsync(handover);
        Assert.Equal("OtherChangesScheduled", await owner.ErrorAsync(execution));
        await owner.SendAsync(owner.Calls.Cancel(left.Id));
        await owner.SendAsync(execution);

        L1Call renounce = owner.Calls.Encode(new GovernedChange.SetOwner(default));
        Assert.Equal(NotAllowed, await owner.ErrorAsync(owner.Calls.Schedule(renounce, default, delay)));
        await owner.SendAsync(owner.Calls.Schedule(renounce, default, delay), await owner.FundAsync(OtherKey));
        await anvil.GoToAsync((await owner.StateAsync()).Scheduled.Single().ReadyAt);
        await owner.SendAsync(owner.Calls.Execute(renounce, default));
        Assert.True((await owner.StateAsync()).Owner.IsZero);
        Assert.Equal(NotAllowed, await owner.ErrorAsync(owner.Calls.Schedule(left.Call, default, delay), Other));
    }

    [Fact]
    public async Task A_stranger_chooses_the_order_of_two_changes_unless_they_go_together()
    {
        (Governing owner, _) = await StartAsync();
        byte[] stranger = await owner.FundAsync(OtherKey);
        GovernedChange meantLast = new GovernedChange.SetGuardian(Anvil.Rich);
        ScheduledChange first = await owner.ScheduleAsync(Change);
        await owner.SendAsync(await owner.PrepareAsync(meantLast), stranger);
        await owner.SendAsync(owner.Execution(first), stranger);
        Assert.Equal(Other, (await owner.StateAsync()).Guardian);

        await owner.SendAsync(await owner.PrepareAsync(new GovernedChange.Together([Change, meantLast])), stranger);
        Assert.Equal(Anvil.Rich, (await owner.StateAsync()).Guardian);
    }

    private async Task<(Governing Owner, ulong Delay)> StartAsync()
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, committee: 1);
        return (await Governing.OfAsync(rollup), rollup.Parameters.GovernanceDelay);
    }
}
