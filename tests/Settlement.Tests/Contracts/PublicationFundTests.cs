using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class PublicationFundTests(Anvil anvil, ITestOutputHelper output)
{
    private const ulong Reward = 1_000_000;

    [Fact]
    public async Task All_of_the_reward_is_for_who_published_in_time_and_a_share_for_who_did_it_later()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        Address fund = (await anvil.SendAsync(null, PublicationFundCalls.Creation(rollup.Address, Reward, 4_000))).ContractAddress!.Value;
        byte[] stranger = TestRollup.Key("late publisher");
        await rollup.GoToSlotAsync(2);
        CheckpointHeader header = rollup.Header(1);
        await rollup.SendAsync(
            rollup.ProposeWith(header, Sidecars.One.VersionedHashes, stranger, CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1))), sidecar: Sidecars.One);
        rollup.Remember(header, Sidecars.One);
        await rollup.ProposeAsync(rollup.Header(2), Sidecars.One);
        Assert.Equal("NotProven(number: 1)", await ErrorAsync(Claim(1)));
        await rollup.SendAsync(rollup.SubmitProof(2, rollup.Records[2], null, await rollup.ProofAsync(2)));
        Assert.Equal("FundEmpty(balance: 0, reward: 400000)", await ErrorAsync(Claim(1)));

        await anvil.SendAsync(fund, default, Reward * 3);
        Assert.Equal("NotProven(number: 0)", await ErrorAsync(Claim(0)));
        await anvil.AskAsync("anvil_setCode", Anvil.AddressOf(stranger).ToString(), "0x60006000fd");
        Assert.Equal("RewardRefused", (await ErrorAsync(Claim(1))).Split('(')[0]);
        await anvil.AskAsync("anvil_setCode", Anvil.AddressOf(stranger).ToString(), "0x");
        L1Receipt late = await anvil.SendAsync(fund, Claim(1));
        Assert.True(late.Succeeded);
        Assert.Equal(400_000UL, await BalanceAsync(Anvil.AddressOf(stranger)));
        Assert.Equal("AlreadyRewarded(number: 1)", await ErrorAsync(Claim(1)));

        // A validator's reward goes where its stake goes.
        UInt256 before = await BalanceAsync(fund);
        L1Receipt inTime = await anvil.SendAsync(fund, Claim(2));
        Assert.True(inTime.Succeeded);
        Assert.Equal(before - Reward, await BalanceAsync(fund));
        Assert.Equal(rollup.CommitteeOf(2).ProposerAt(2), new Address(inTime.Logs[0].Topics[2].ToArray().AsSpan(12)));
        Assert.Equal(Anvil.Rich, new Address(inTime.Logs[0].Topics[3].ToArray().AsSpan(12)));
        Assert.Equal("AlreadyRewarded(number: 2)", await ErrorAsync(Claim(2)));
        output.WriteLine($"reward {inTime.GasUsed} gas");

        Bytes Claim(ulong number) => PublicationFundCalls.Claim(number, rollup.Records[(int)number], rollup.CommitteeOf(number));

        async Task<string> ErrorAsync(Bytes data)
        {
            CallOutcome outcome = await anvil.Client.CallAsync(new L1Call(fund, data), BlockTag.Latest, TestContext.Current.CancellationToken);
            return ContractArtifact.PublicationFund.Explain(Assert.IsType<CallOutcome.Reverted>(outcome).Data)!.ToString();
        }
    }

    [Theory]
    [InlineData(0UL, 100)]
    [InlineData(1UL, 10_001)]
    public async Task A_fund_pays_something_and_never_more_than_all_of_it(ulong reward, ushort lateShare)
    {
        JsonObject call = new() { ["data"] = PublicationFundCalls.Creation(Anvil.Rich, reward, lateShare).ToString() };
        L1Failure.Refused refused = Assert.IsType<L1Failure.Refused>(
            await anvil.Rpc.CallAsync("eth_call", [call, "latest"], TestContext.Current.CancellationToken)
                .FailureAsync());
        Assert.Equal("BadReward", ContractArtifact.PublicationFund.Explain(refused.Data)?.Name);
    }

    private async Task<UInt256> BalanceAsync(Address account) =>
        await anvil.Client.GetBalanceAsync(account, BlockTag.Latest, TestContext.Current.CancellationToken);
}
