using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>Who may register how many validators, and who is ejected.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class SeatContractTests(Anvil anvil)
{
    private static readonly byte[] PayerKey = TestRollup.Key("payer");
    private static readonly Address Payer = Anvil.AddressOf(PayerKey);

    [Fact]
    public async Task A_payer_can_be_limited_to_its_seats()
    {
        TestRollup rollup = await StartAsync();
        await rollup.GovernAsync(Admit(Payer));
        Bytes seats = RollupSteps.Call("setSeats", new AbiTuple().Add(Payer).Add(2UL));
        L1Log changed = (await rollup.GovernAsync(seats)).LogOf("SeatsChanged");
        Assert.Equal((Payer.AsTopic(), (byte)2), (changed.Topics[1], changed.Data.Span[^1]));
        await PayAsync(rollup, TestRollup.Key("first"));
        await PayAsync(rollup, TestRollup.Key("second"));
        Assert.Equal("NotAdmitted", await RefusalAsync(rollup, TestRollup.Key("third")));
        Assert.Equal(new byte[32], (await anvil.CallAsync(SeatsOf(rollup))).ToArray());
    }

    [Fact]
    public async Task A_payer_lowers_its_own_seats_at_once_and_cannot_raise_them()
    {
        TestRollup rollup = await StartAsync();
        Assert.Equal("TooManySeats", await rollup.ErrorOfAsync(ByName.Rollup("limitSeats", 1), Payer));
        await rollup.GovernAsync(Admit(Payer));
        await rollup.SendAsync(ByName.Rollup("limitSeats", 3), key: PayerKey);
        Assert.Equal("TooManySeats", await rollup.ErrorOfAsync(ByName.Rollup("limitSeats", 4), Payer));
        await rollup.SendAsync(ByName.Rollup("limitSeats", 1), key: PayerKey);
        await PayAsync(rollup, TestRollup.Key("first"));
        Assert.Equal("NotAdmitted", await RefusalAsync(rollup, TestRollup.Key("second")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_payer_does_not_escape_its_removal_by_turning_its_place_into_seats(bool isEjected)
    {
        TestRollup rollup = await StartAsync();
        await rollup.GovernAsync(Admit(Payer));
        await rollup.SendAsync(ByName.Rollup("limitSeats", ulong.MaxValue), key: PayerKey);
        await rollup.GovernAsync(
            isEjected ? Eject(Payer) : RollupSteps.Call("setAdmitted", new AbiTuple().Add(Payer).Add(0UL)));
        Assert.Equal("NotAdmitted", await RefusalAsync(rollup, TestRollup.Key("first")));
    }

    [Fact]
    public async Task The_owner_registers_no_validator_without_its_delay()
    {
        TestRollup rollup =
            await TestRollup.StartAsync(anvil, committee: 1, change: p => p with { Owner = Payer });
        Bytes query = RollupSteps.Call("mayRegister", new AbiTuple().Add(Payer).Add(rollup.Address));
        Assert.Equal(0, (await anvil.CallAsync(new L1Call(rollup.Address, query))).Span[^1]);
    }

    [Fact]
    public async Task A_validator_on_the_allow_list_takes_no_seat_of_its_payer()
    {
        TestRollup rollup = await StartAsync();
        byte[] key = TestRollup.Key("member");
        Bytes seats = RollupSteps.Call("setSeats", new AbiTuple().Add(Payer).Add(1UL));
        await rollup.GovernAsync(RollupAbi.Multicall([seats, Admit(Anvil.AddressOf(key))]));
        await PayAsync(rollup, key);
        Assert.Equal(1, (await anvil.CallAsync(SeatsOf(rollup))).Span[^1]);
    }

    [Fact]
    public async Task A_stranger_cannot_replay_the_registration_of_a_key_that_has_left()
    {
        TestRollup rollup = await StartAsync();
        byte[] key = rollup.ValidatorKeys[0];
        Address validator = Anvil.AddressOf(key);
        await rollup.SendAsync(RollupAbi.RequestExit(validator));
        await rollup.GovernAsync(Admit(validator));
        await rollup.SendAsync(RollupAbi.WithdrawStake(validator));
        Assert.Equal("RegistrationReplayed", await RefusalAsync(rollup, key));
        await rollup.SendAsync(rollup.Registration(key), rollup.Parameters.Stake, key: await anvil.FundAsync(key));
    }

    [Fact]
    public async Task The_owner_ejects_a_validator_of_a_stalled_chain_with_its_stake()
    {
        TestRollup rollup = await StartAsync();
        Address validator = Anvil.AddressOf(rollup.ValidatorKeys[0]);
        await rollup.SendAsync(RollupCalls.Deposit(Payer, 30_000, []));
        await rollup.GovernAsync(Admit(validator));
        Assert.False(await rollup.IsAsync("usersCanLeave"));
        Assert.Equal("OnlyGovernor", await rollup.ErrorOfAsync(Eject(validator)));
        L1Receipt receipt = await rollup.GovernAsync(Eject(validator));
        Assert.Equal(validator.AsTopic(), receipt.LogOf("ValidatorEjected").Topics[1]);
        Bytes last = Eject(Anvil.AddressOf(rollup.ValidatorKeys[1]));
        Assert.Equal("AtTheFloor", await rollup.GovernorErrorAsync(last));

        await anvil.WaitAsync(4_000);
        await rollup.SetUpAsync();
        Assert.Equal(1UL, await rollup.NumberAsync("validatorCount"));
        await anvil.WaitAsync(rollup.Parameters.ExitDelay);
        L1Log paid = (await rollup.SendAsync(RollupAbi.WithdrawStake(validator))).LogOf("StakeWithdrawn");
        Assert.Equal(rollup.Parameters.Stake, UInt256.FromBigEndian(paid.Data.Span));
        Assert.Equal("NotAdmitted", await RefusalAsync(rollup, rollup.ValidatorKeys[0]));
    }

    [Fact]
    public async Task An_ejection_ends_a_queued_validator_and_passes_over_one_that_is_leaving_or_unknown()
    {
        TestRollup rollup = await StartAsync();
        await rollup.GoToSlotAsync(0);
        Address leaving = Anvil.AddressOf(rollup.ValidatorKeys[0]);
        await rollup.SendAsync(RollupAbi.RequestExit(leaving));
        await rollup.RegisterAsync(TestRollup.Key("queued"));
        Address queued = Anvil.AddressOf(TestRollup.Key("queued"));

        L1Receipt receipt =
            await rollup.GovernAsync(RollupAbi.Multicall([Eject(leaving), Eject(Payer), Eject(queued)]));
        Assert.Equal(queued.AsTopic(), receipt.LogOf("ValidatorEjected").Topics[1]);
        await anvil.WaitAsync(4_000);
        await rollup.SetUpAsync();
        Assert.Equal(1UL, await rollup.NumberAsync("validatorCount"));
        Assert.Equal(1UL, await rollup.NumberAsync("activeCount"));
    }

    private static Bytes Admit(Address account) =>
        RollupSteps.Call("setAdmitted", new AbiTuple().Add(account).Add(1UL));

    private static Bytes Eject(Address validator) => ByName.Rollup("eject", validator);

    private static L1Call SeatsOf(TestRollup rollup) => new(rollup.Address, ByName.Rollup("seatsOf", Payer));

    private static Task<L1Receipt> PayAsync(TestRollup rollup, byte[] key) =>
        rollup.SendAsync(rollup.Registration(key), rollup.Parameters.Stake, key: PayerKey);

    private static async Task<string> RefusalAsync(TestRollup rollup, byte[] key) =>
        (await rollup.RevertAsync(rollup.Registration(key), rollup.Parameters.Stake, key: PayerKey)).Name;

    /// <summary>Before genesis, with two validators of which a committee needs one.</summary>
    private async Task<TestRollup> StartAsync()
    {
        await anvil.FundAsync(PayerKey);
        return await TestRollup.DeployAsync(anvil, committee: 2);
    }
}
