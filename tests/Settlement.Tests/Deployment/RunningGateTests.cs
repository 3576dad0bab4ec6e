using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Validators;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Deployment;

/// <summary>The gate's points in a rollup that exists.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RunningGateTests(Anvil anvil)
{
    [Fact]
    public async Task The_payer_is_an_open_point_until_its_seats_cannot_make_a_third()
    {
        // Two more would be less than a third of the set, and half of a committee.
        byte[] payer = await anvil.FundAsync(TestRollup.Key("payer"));
        TestRollup rollup = await TestRollup.StartAsync(
            anvil, 4, validators: 5, p => p with { Registrar = Anvil.AddressOf(payer), OpenRegistration = true });
        Assert.NotNull(await FindAsync(rollup, "open-registration"));
        await rollup.GovernAsync(
            RollupSteps.Call("setTerm", new AbiTuple().Add((ulong)RollupTerm.OpenRegistration).Add(0UL)));
        Assert.Null(await FindAsync(rollup, "open-registration"));
        Assert.NotNull(await FindAsync(rollup, "payer-seats"));
        await rollup.SendAsync(ByName.Rollup("limitSeats", 2), key: payer);
        Assert.NotNull(await FindAsync(rollup, "payer-seats"));
        await rollup.SendAsync(ByName.Rollup("limitSeats", 1), key: payer);
        Assert.Null(await FindAsync(rollup, "payer-seats"));
    }

    [Fact]
    public async Task A_payer_without_seats_is_an_open_point_while_it_can_exit_the_validators()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 4);
        await rollup.SendAsync(ByName.Rollup("limitSeats", 0));
        Assert.NotNull(await FindAsync(rollup, "payer-seats"));
    }

    [Fact]
    public async Task A_handover_needs_a_decision_on_the_income_and_one_that_was_sent_without_it_is_an_open_point()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        CancellationToken token = TestContext.Current.CancellationToken;
        (Address former, Address next) = (Anvil.AddressOf(TestRollup.Key("former")), Anvil.Rich);
        GovernanceState state = (await new GovernanceReader(anvil.Client, rollup.Address).ReadAsync(token))!
            with { Owner = former, Treasury = new(default, former, default!, default, default, []) };
        GovernedChange handover = new GovernedChange.SetOwner(next);
        ScheduledChange decision =
            new(default, default!, default, state.Time, [new GovernedChange.SetRecipient(former)]);

        Assert.Contains("schedule recipient", ChangeRules.Check(handover, state)?.Remedy, StringComparison.Ordinal);
        Assert.Null(ChangeRules.Check(handover, state with { Scheduled = [decision] }));
        Assert.Null(ChangeRules.Check(handover, state with { Treasury = state.Treasury with { Recipient = next } }));
        Assert.Null(ChangeRules.Check(new GovernedChange.SetOwner(default), state));

        RollupDeployment older = new(31337, 1, default, default, default, 30, default, default!) { Owner = former };
        GovernanceState handedOver = state with { Owner = next };
        Assert.Single(RunningGate.CheckIncome(handedOver, older));
        Assert.Empty(RunningGate.CheckIncome(state, older));
        Assert.Empty(RunningGate.CheckIncome(handedOver, older with { Owner = next }));
        Assert.Empty(RunningGate.CheckIncome(handedOver, older with { FeeRecipient = former }));
        handedOver = handedOver with { Treasury = state.Treasury with { Recipient = next } };
        Assert.Empty(RunningGate.CheckIncome(handedOver, older));
    }

    [Fact]
    public async Task The_notice_of_an_exit_at_the_floor_is_an_open_point()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { MinCommittee = 4 });
        await rollup.ProposeInAsync(0);
        Assert.Null(await FindAsync(rollup, "exit-notice"));
        await rollup.SendAsync(ByName.Rollup("requestExit", Anvil.AddressOf(rollup.ValidatorKeys[2])));
        Assert.NotNull(await FindAsync(rollup, "exit-notice"));
    }

    [Fact]
    [Trait("Contract", "4")]
    public async Task Version_4_is_an_open_point_that_names_the_upgrade() => Assert.Equal(
        "cloud govern upgrade",
        (await FindAsync(await TestRollup.StartAsync(anvil, 4, version: 4), "contracts"))?.Command);

    [Fact]
    [Trait("Contract", "3")]
    public async Task Version_3_needs_its_upgrade_before_second_provers()
    {
        OpenPoint? point = await FindAsync(await TestRollup.StartAsync(anvil, 4, version: 3), "second-provers");
        Assert.StartsWith("cloud govern upgrade, and then", point?.Command, StringComparison.Ordinal);
    }

    private async Task<OpenPoint?> FindAsync(TestRollup rollup, string name)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        GovernanceState state = (await new GovernanceReader(anvil.Client, rollup.Address).ReadAsync(token))!;
        OpenPoint[] open = await RunningGate.ReadAsync(anvil.Client, state, OwnKeys.None, token);
        return Array.Find(open, one => one.Name == name);
    }
}
