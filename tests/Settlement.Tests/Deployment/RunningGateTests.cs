using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Validators;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.Protocol.Primitives;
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
    public async Task Income_that_goes_to_a_former_owner_is_an_open_point_unless_the_plan_has_named_that_account()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        CancellationToken token = TestContext.Current.CancellationToken;
        GovernanceState state = (await new GovernanceReader(anvil.Client, rollup.Address).ReadAsync(token))!;
        (Address former, Address other) = (Anvil.AddressOf(TestRollup.Key("former")), Anvil.Rich);
        GovernanceState handedOver =
            state with { Owner = other, Treasury = new(default, former, default!, default, default, []) };

        Assert.Equal(["former-owner", "former-owner-tips"], NamesOf(handedOver, tipsTo: null));
        Assert.Equal(["former-owner"], NamesOf(handedOver, tipsTo: other));
        Assert.Empty(NamesOf(handedOver, tipsTo: former));
        Assert.Empty(NamesOf(handedOver with { Owner = former }, tipsTo: null));

        IEnumerable<string> NamesOf(GovernanceState now, Address? tipsTo) =>
            RunningGate.CheckIncome(now, former, tipsTo).Select(static point => point.Name);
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
