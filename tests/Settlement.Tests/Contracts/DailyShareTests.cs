using Cloud.Bridge.Withdrawals;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>What leaves a portal of 10 ETH under a state that all provers have signed.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class DailyShareTests(Anvil anvil)
{
    private const ulong Finney = 1_000_000_000_000_000;

    private TestPortal _portal = null!;
    private Withdrawal[] _withdrawals = [];
    private ulong _longUntil;

    [Fact]
    public async Task A_withdrawal_above_a_tenth_of_the_portal_waits_for_the_long_period_and_holds_no_other_up()
    {
        await StartAsync(1_001, 600);
        await AssertWaitsAsync(0);
        await DeliverAsync(1);

        await anvil.GoToAsync(_longUntil - 10);
        await AssertWaitsAsync(0);
        await anvil.GoToAsync(_longUntil);
        await DeliverAsync(0);
    }

    [Fact]
    public async Task Small_withdrawals_share_one_tenth_which_grows_back_and_a_message_without_ether_never_waits()
    {
        await StartAsync(500, 470, 20, 0);
        await DeliverAsync(0);
        await DeliverAsync(1);
        await AssertWaitsAsync(2);
        await DeliverAsync(3);

        // An hour gives back 4 % of the share.
        await _portal.WaitAsync(3_600);
        await DeliverAsync(2);
    }

    [Fact]
    public async Task A_stranger_cannot_move_a_withdrawal_to_a_state_whose_long_period_ends_later()
    {
        await FundAsync();
        Withdrawal withdrawal = TestPortal.Of(0, await _portal.AccountAsync("receiver"), Finney);
        TestPortal.State first = await _portal.ProveStateAsync(10, withdrawal);
        await _portal.SendAsync(first.Propose());
        await _portal.SendAsync(first.Prove(withdrawal, 0));

        _portal.Signers = 3;
        TestPortal.State second = await _portal.ProveStateAsync(20, withdrawal);
        await _portal.SendAsync(second.Propose());
        Assert.Equal("AlreadyProven", (await _portal.ErrorAsync(second.Prove(withdrawal, 1))).Name);
    }

    [Fact]
    public async Task A_strangers_proof_against_a_young_state_gives_way_to_one_against_an_old_state()
    {
        await FundAsync();
        _portal.Signers = 3;
        Withdrawal large = TestPortal.Of(0, await _portal.AccountAsync("receiver"), 5_000 * Finney);
        TestPortal.State old = await _portal.ProveStateAsync(20, large);
        await _portal.SendAsync(old.Propose());
        _portal.Skip(1 + (TestPortal.Challenge / _portal.Rollup.Parameters.SlotDuration));
        TestPortal.State young = await _portal.ProveStateAsync(30, large);
        await _portal.SendAsync(young.Propose());
        await _portal.SendAsync(young.Prove(large, 1));
        await _portal.WaitAsync(TestPortal.Delay);
        Assert.Equal("InChallengePeriod", (await _portal.ErrorAsync(PortalCalls.Deliver(large))).Name);

        await _portal.WaitAsync(TestPortal.Delay);
        await _portal.SendAsync(old.Prove(large, 0));
        ulong redirectableAt = (await anvil.HeadAsync()).Timestamp + TestPortal.Challenge + TestPortal.Delay;
        Assert.Equal(redirectableAt, await _portal.ReadAsync("waitsOf", new AbiTuple().Add(large.Hash), word: 3));
        await _portal.SendAsync(PortalCalls.Deliver(large));
    }

    [Fact]
    public async Task A_sender_that_uses_the_share_up_does_not_shorten_the_time_of_its_receiver()
    {
        await StartAsync(1);
        UInt256 redirectableAt = await _portal.ReadAsync("waitsOf", new AbiTuple().Add(_withdrawals[0].Hash), word: 3);
        Assert.Equal(_longUntil + TestPortal.Challenge + TestPortal.Delay, redirectableAt);
    }

    private async Task FundAsync()
    {
        _portal = await TestPortal.StartAsync(anvil);
        await _portal.SendAsync(ByName.Portal("donateETH"), 10_000 * Finney);
    }

    /// <summary>Proves withdrawals of so many thousandths of an ETH, and lets the short period pass.</summary>
    private async Task StartAsync(params ulong[] amounts)
    {
        await FundAsync();
        _portal.Signers = 3;
        Address receiver = await _portal.AccountAsync("receiver");
        _withdrawals = [.. amounts.Select((amount, place) => TestPortal.Of((ulong)place, receiver, amount * Finney))];
        TestPortal.State state = await _portal.ProveStateAsync(10, _withdrawals);
        _longUntil = (await anvil.HeadAsync()).Timestamp + TestPortal.Challenge;
        await _portal.SendAsync(state.Propose());
        foreach (Withdrawal withdrawal in _withdrawals)
        {
            await _portal.SendAsync(state.Prove(withdrawal, 0));
        }

        await _portal.WaitAsync(TestPortal.Delay);
    }

    private async Task DeliverAsync(int place)
    {
        Assert.IsType<WithdrawalStage.Payable>(await _portal.StageAsync(_withdrawals[place], 10));
        await _portal.SendAsync(PortalCalls.Deliver(_withdrawals[place]));
    }

    /// <summary>The contract, this library and clients of the OP stack name the same time.</summary>
    private async Task AssertWaitsAsync(int place)
    {
        Withdrawal withdrawal = _withdrawals[place];
        Assert.Equal(
            $"InChallengePeriod(number: 1, payableAt: {_longUntil})",
            $"{await _portal.ErrorAsync(PortalCalls.Deliver(withdrawal))}");
        DateTimeOffset until = DateTimeOffset.FromUnixTimeSeconds((long)_longUntil);
        Assert.Equal(
            new WithdrawalStage.Delayed(until) { Hold = WithdrawalHold.Challenge },
            await _portal.StageAsync(withdrawal, 10));
        UInt256 timestamp = await _portal.ReadAsync("provenWithdrawals", new AbiTuple().Add(withdrawal.Hash), word: 1);
        Assert.Equal(_longUntil, timestamp + TestPortal.Delay);
    }
}
