using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>The gas of a withdrawal's call, and who can take its ether from its receiver.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class WithdrawalDeliveryTests(Anvil anvil)
{
    // Loops until 274,000 gas are gone, and stops.
    private const string Costly = "0x5a5b62042e505a82031060015700";
    private const string Refusing = "0x5f5ffd";

    // Reverts with 262,144 bytes.
    private const string Verbose = "0x620400005ffd";

    [Fact]
    public async Task The_gas_limit_is_a_minimum()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Withdrawal withdrawal = TestPortal.Of(0, await portal.AccountAsync("costly", Costly), 10);
        await portal.MatureAsync(withdrawal);

        Assert.True((await anvil.SendAsync(portal.Address, PortalCalls.Deliver(withdrawal))).Succeeded);
        Assert.Equal(10UL, await portal.BalanceAsync(withdrawal.Target));
    }

    [Fact]
    public async Task A_sender_cannot_take_a_withdrawal_from_a_willing_receiver()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Withdrawal withdrawal = TestPortal.Of(0, await portal.AccountAsync("receiver"), 10);
        Address other = await portal.AccountAsync("other");
        await portal.MatureAsync(withdrawal);
        await portal.WaitAsync(TestPortal.CloseDelay);

        await anvil.SendAsync(portal.Address, PortalCalls.Redirect(withdrawal, other));
        await anvil.SendAsync(portal.Address, PortalCalls.Deliver(withdrawal));

        Assert.Equal(0UL, await portal.BalanceAsync(other));
        Assert.Equal(10UL, await portal.BalanceAsync(withdrawal.Target));
    }

    [Fact]
    public async Task Ether_is_redirected_only_after_its_receiver_had_time_and_refuses_it_with_ample_gas()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Address other = await portal.AccountAsync("other");
        Withdrawal refused = TestPortal.Of(0, await portal.AccountAsync("refusing", Refusing), 10);
        Withdrawal costly = TestPortal.Of(1, await portal.AccountAsync("costly", Costly), 10);
        Withdrawal message = refused with { Value = 0 };
        await portal.MatureAsync(refused, costly, message);
        Bytes redirect = PortalCalls.Redirect(refused, other);
        Assert.Equal("RedirectTooSoon", (await portal.ErrorAsync(redirect)).Name);

        // Time in which nobody could deliver it does not count.
        await portal.Rollup.SendAsync(ByName.Rollup("pause"));
        await portal.WaitAsync(TestPortal.Pause + TestPortal.Challenge);
        Assert.Equal("RedirectTooSoon", (await portal.ErrorAsync(redirect)).Name);
        await portal.WaitAsync(TestPortal.Delay);

        Assert.Equal("NothingToRedirect", (await portal.ErrorAsync(PortalCalls.Redirect(message, other))).Name);
        Assert.Equal("TargetAccepts", (await portal.ErrorAsync(PortalCalls.Redirect(costly, other))).Name);
        Bytes starved = PortalCalls.Redirect(costly, other);
        Assert.False((await anvil.SendAsync(portal.Address, starved, gas: 300_000)).Succeeded);
        Assert.Equal("WrongTarget", (await portal.ErrorAsync(PortalCalls.Redirect(refused, portal.Address))).Name);
        await portal.SendAsync(redirect);
        Assert.Equal(10UL, await portal.BalanceAsync(other));
        Assert.Equal("AlreadyPaid", (await portal.ErrorAsync(redirect)).Name);
    }

    [Fact]
    public async Task Only_the_beginning_of_a_target_s_revert_data_is_copied()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Withdrawal withdrawal = TestPortal.Of(0, await portal.AccountAsync("verbose", Verbose), 10);
        await portal.MatureAsync(withdrawal);

        ContractError error = await portal.ErrorAsync(PortalCalls.Deliver(withdrawal));

        Assert.Equal(("CallFailed", 256), (error.Name, Bytes.FromHex(error.Values[1].Value).Length));
    }
}
