using Cloud.Deployment.Checklists;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Governance;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Deployment;

/// <summary>The checklist for real money, as L1 has it.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ChecklistTests(Anvil anvil)
{
    [Fact]
    public async Task The_payer_is_an_open_item_until_its_seats_cannot_make_a_third()
    {
        // Two more would be less than a third of the set, and half of a committee.
        byte[] payer = await anvil.FundAsync(TestRollup.Key("payer"));
        TestRollup rollup = await TestRollup.StartAsync(
            anvil, 4, validators: 5, p => p with { Registrar = Anvil.AddressOf(payer), OpenRegistration = true });
        await rollup.GovernAsync(
            RollupSteps.Call("setTerm", new AbiTuple().Add((ulong)RollupTerm.OpenRegistration).Add(0UL)));
        Assert.False(await IsPayerLimitedAsync(rollup));
        await rollup.SendAsync(RollupCalls.Query("limitSeats", 2), key: payer);
        Assert.False(await IsPayerLimitedAsync(rollup));
        await rollup.SendAsync(RollupCalls.Query("limitSeats", 1), key: payer);
        Assert.True(await IsPayerLimitedAsync(rollup));

        await rollup.SendAsync(rollup.Registration(TestRollup.Key("queued")), rollup.Parameters.Stake, key: payer);
        Assert.Null(await IsPayerLimitedAsync(rollup));
    }

    [Fact]
    public async Task A_payer_without_seats_is_an_open_item_while_it_can_exit_the_validators()
    {
        TestRollup rollup = await StartAsync(isOpen: false);
        await rollup.SendAsync(RollupCalls.Query("limitSeats", 0));
        Assert.False(await IsPayerLimitedAsync(rollup));
    }

    [Fact]
    public async Task Open_registration_leaves_the_item_open_and_version_3_leaves_it_unknown()
    {
        TestRollup open = await StartAsync(isOpen: true);
        await open.SendAsync(RollupCalls.Query("limitSeats", 0));
        Assert.False(await IsPayerLimitedAsync(open));
        Assert.StartsWith("registration is open", (await PayerItemAsync(open)).Text, StringComparison.Ordinal);
        Assert.Null(await IsPayerLimitedAsync(await StartAsync(isOpen: false, version: 3)));
    }

    private Task<TestRollup> StartAsync(bool isOpen, int version = 4) =>
        TestRollup.StartAsync(anvil, committee: 4, change: p => p with { OpenRegistration = isOpen }, version: version);

    private async Task<bool?> IsPayerLimitedAsync(TestRollup rollup) => (await PayerItemAsync(rollup)).IsMet;

    private async Task<ChecklistItem> PayerItemAsync(TestRollup rollup) =>
        (await new Checklist(anvil.Client, [], null).OfAsync(rollup.Address, [], TestContext.Current.CancellationToken))
        !.Value.Single(static item => item.Name == "payer");
}
