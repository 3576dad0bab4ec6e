using System.Text.Json.Nodes;
using Cloud.Deployment.Fees;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>Amounts are so small that the seconds between two blocks add no wei to an allowance.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class TreasuryTests(Anvil anvil)
{
    private const string Reverts = "0x5f5ffd";
    private const string BurnsGas = "0xfe";

    private readonly Address _first = NewAccount();
    private readonly Address _second = NewAccount();
    private readonly Address _owner = NewAccount();
    private Address _treasury;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Payees_are_refilled_a_reserve_stays_and_the_recipient_gets_the_rest()
    {
        await StartAsync(1000);
        await SetBalanceAsync(_first, 90);

        // The reserve is what the payees still lack, 0 and 140, and their daily limits, 20 and 60.
        Assert.Equal((UInt256)780UL, (await StateAsync()).Payable);
        Assert.Equal([100UL, 60, 710, 220], await DistributeAsync());
        Assert.Equal([100UL, 60, 710, 220], await DistributeAsync());
    }

    [Fact]
    public async Task When_money_is_short_each_payee_gets_the_same_share_and_the_recipient_nothing()
    {
        await StartAsync(40);
        Assert.Equal([10UL, 30, 0, 0], await DistributeAsync());
    }

    [Fact]
    public async Task A_key_that_is_emptied_again_and_again_gets_its_daily_limit_and_no_more()
    {
        await StartAsync(380);
        Assert.Equal(20UL, (await DistributeAsync())[0]);
        foreach ((ulong hours, ulong refill) in new (ulong, ulong)[] { (0, 0), (6, 5), (240, 20) })
        {
            await SetBalanceAsync(_first, 0);
            await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + (hours * 3600) + 1);
            Assert.Equal(refill, (await DistributeAsync())[0]);
        }
    }

    [Theory]
    [InlineData(Reverts)]
    [InlineData(BurnsGas)]
    public async Task A_receiver_that_fails_blocks_nobody_and_its_money_waits(string code)
    {
        await StartAsync(1000);
        await SetCodeAsync(code, _first, _owner);
        Assert.Equal([0UL, 60, 0, 940], await DistributeAsync());
        await SetCodeAsync("0x", _first, _owner);
        Assert.Equal([20UL, 60, 620, 300], await DistributeAsync());
    }

    [Fact]
    public async Task A_caller_cannot_starve_a_receiver_of_gas()
    {
        await StartAsync(1000);
        JsonObject call = new()
        {
            ["to"] = $"{_treasury}",
            ["data"] = $"{TreasuryCalls.Distribute}",
            ["gas"] = "0x40000",
        };
        L1Failure? failure = await anvil.Rpc.CallAsync("eth_call", [call, "latest"], Cancel).FailureAsync();
        Bytes error = Assert.IsType<L1Failure.Refused>(failure).Data;
        Assert.Equal("TooLittleGas", TreasuryCalls.Artifact.Explain(error)?.Name);
    }

    [Theory]
    [InlineData("distribute")]
    [InlineData("removePayee")]
    [InlineData("repay")]
    [InlineData("enrolProver")]
    public async Task A_receiver_cannot_call_back_even_as_the_governor(string function)
    {
        await StartAsync(1000);

        // It calls its caller with the selector and a zero word, and logs the answer.
        string selector = Convert.ToHexString(TreasuryCalls.Artifact.Selector(function).Span);
        await SetCodeAsync($"0x63{selector}60e01b5f525f5f60245f5f335af1503d5f5f3e3d5fa000", _first);
        L1Receipt receipt = await anvil.SendAsync(_treasury, TreasuryCalls.Distribute);
        Bytes answer = receipt.Logs.Single(log => log.Address == _first).Data;
        Assert.Equal("Reentered", TreasuryCalls.Artifact.Explain(answer)?.Name);
    }

    [Fact]
    public async Task Values_out_of_range_are_refused_by_name()
    {
        await StartAsync(0);
        UInt256 tooMuch = TreasuryPayee.MaxAmount + 1UL;
        (GovernedChange Change, string Name)[] cases =
        [
            (new GovernedChange.SetPayee(new(default, 1UL, 1UL)), "account"),
            (new GovernedChange.SetPayee(new(_treasury, 1UL, 1UL)), "account"),
            (new GovernedChange.SetPayee(new(_owner, 0UL, 1UL)), "target"),
            (new GovernedChange.SetPayee(new(_owner, tooMuch, 1UL)), "target"),
            (new GovernedChange.SetPayee(new(_owner, 1UL, 0UL)), "dailyLimit"),
            (new GovernedChange.SetPayee(new(_owner, 1UL, tooMuch)), "dailyLimit"),
            (new GovernedChange.SetRecipient(default), "recipient"),
            (new GovernedChange.SetFeeTerms(new(99, 1, 1)), "marginPercent"),
            (new GovernedChange.SetFeeTerms(new(1001, 1, 1)), "marginPercent"),
            (new GovernedChange.SetFeeTerms(new(100, 0, 1)), "minFloor"),
            (new GovernedChange.SetFeeTerms(new(100, 2, 1)), "minFloor"),
            (new GovernedChange.SetFeeTerms(new(100, 1, 1_000_000_000_001)), "maxFloor"),
        ];
        foreach ((GovernedChange change, string name) in cases)
        {
            Assert.Equal($"BadParameter(name: {name})", $"{await ErrorAsync(change, _first)}");
        }

        Assert.Equal("UnknownPayee", (await ErrorAsync(new GovernedChange.RemovePayee(_owner), _first))?.Name);
        await StartAsync(0, [.. Enumerable.Range(0, 15).Select(_ => TreasuryPayee.Of(NewAccount(), 1UL))]);
        Assert.Null(await ErrorAsync(new GovernedChange.SetPayee(new(_first, 1UL, 1UL)), _first));
        Assert.Equal(
            "TooManyPayees", (await ErrorAsync(new GovernedChange.SetPayee(new(_owner, 1UL, 1UL)), _first))?.Name);
    }

    [Fact]
    public async Task Only_the_governor_changes_it_and_a_scheduled_change_reads_as_a_sentence()
    {
        TestRollup rollup = await TestRollup.DeployAsync(
            anvil, committee: 1, treasury: address => DeployAsync(address, TreasuryPayee.Of(_first, 100UL)));
        Governing governing = await Governing.OfAsync(rollup);
        TreasuryPayee payee = TreasuryPayee.Of(_second, 2_000_000_000_000_000_000UL);
        FeeTerms terms = new(150, 1_000_000, 2_000_000_000);
        (GovernedChange Change, string Text)[] changes =
        [
            (new GovernedChange.SetPayee(payee), $"refills {_second} to 2 ETH, with at most 0.5 ETH a day."),
            (new GovernedChange.RemovePayee(_first), $"no longer refills {_first}."),
            (new GovernedChange.SetRecipient(_first), $"{_first} gets the treasury's surplus."),
            (new GovernedChange.SetFeeTerms(terms), "150 % of L1's price of data, from 0.001 to 2 gwei."),
        ];
        foreach ((GovernedChange change, string text) in changes)
        {
            Assert.Equal("OnlyGovernor", (await ErrorAsync(change, Anvil.Rich))?.Name);
            ScheduledChange scheduled = await governing.ScheduleAsync(change);
            Assert.EndsWith(text, scheduled.Description, StringComparison.Ordinal);
            await anvil.GoToAsync(scheduled.ReadyAt);
            await governing.SendAsync(governing.Execution(scheduled));
        }

        TreasuryState state = (await governing.StateAsync()).Treasury!;
        Assert.Equal((_first, terms, payee), (state.Recipient, state.Terms, state.Payees.Single().Payee));
    }

    private static Address NewAccount() => Anvil.AddressOf(TestRollup.Key($"{Guid.NewGuid()}"));

    /// <summary>The rollup is a contract that names the first payee as its governor.</summary>
    private async Task StartAsync(ulong funds, TreasuryPayee[]? others = null)
    {
        Address rollup = NewAccount();
        await SetCodeAsync($"0x73{Convert.ToHexString(_first.ToArray())}5f5260a05ff3", rollup);
        await DeployAsync(rollup, [new(_first, 100UL, 20UL), .. others ?? [new(_second, 200UL, 60UL)]]);
        Assert.True((await anvil.SendAsync(_treasury, default, funds)).Succeeded);
    }

    private async Task<Address> DeployAsync(Address rollup, params TreasuryPayee[] payees) => _treasury =
        (await anvil.SendAsync(null, TreasuryCalls.Creation(rollup, _owner, FeeTerms.Default, payees)))
        .ContractAddress!.Value;

    /// <summary>The balances of both payees, the recipient and the treasury afterwards.</summary>
    private async Task<List<ulong>> DistributeAsync()
    {
        Assert.True((await anvil.SendAsync(_treasury, TreasuryCalls.Distribute)).Succeeded);
        List<ulong> balances = [];
        foreach (Address account in (Address[])[_first, _second, _owner, _treasury])
        {
            balances.Add((ulong)await anvil.Client.GetBalanceAsync(account, BlockTag.Latest, Cancel));
        }

        return balances;
    }

    private async Task<TreasuryState> StateAsync() =>
        (await TreasuryState.ReadAsync(new PinnedViews(anvil.Client, default, BlockTag.Latest, Cancel), _treasury))!;

    private async Task SetBalanceAsync(Address account, ulong wei) =>
        await anvil.AskAsync("anvil_setBalance", $"{account}", ((UInt256)wei).ToQuantity());

    private async Task SetCodeAsync(string code, params Address[] accounts)
    {
        foreach (Address account in accounts)
        {
            await anvil.AskAsync("anvil_setCode", $"{account}", code);
        }
    }

    private async Task<ContractError?> ErrorAsync(GovernedChange change, Address from)
    {
        L1Call call = new GovernanceCalls(default, default) { Treasury = _treasury }.Encode(change);
        return await anvil.Client.CallAsync(call with { From = from }, BlockTag.Latest, Cancel)
            is CallOutcome.Reverted reverted
                ? Assert.IsType<ContractError>(TreasuryCalls.Artifact.Explain(reverted.Data))
                : null;
    }
}
