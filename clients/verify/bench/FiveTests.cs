// The five tests that ./bench.sh dev times, in a project outside the checkout that has the package for tests.
using Cloud.Testing;
using Cloud.Testing.Dev;
using Nethereum.Web3;
using Xunit;

public class FiveTests(PreconfFixture chain) : IClassFixture<PreconfFixture>
{
    private const string Shop = "0x00000000000000000000000000000000000a11ce";

    [Fact]
    public async Task A_transfer_arrives()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1);
        var before = await customer.Eth.GetBalance.SendRequestAsync(Shop);
        await chain.AdvanceToAsync(await PayAsync(customer), DevStatus.Committed);
        var after = await customer.Eth.GetBalance.SendRequestAsync(Shop);
        Assert.Equal(Web3.Convert.ToWei(0.5m), after.Value - before.Value);
    }

    [Fact]
    public async Task An_event_is_in_its_receipt()
    {
        // CALLER PUSH0 PUSH0 LOG1
        const string logger = "0x0000000000000000000000000000000000010995";
        await chain.SetCodeAsync(logger, "0x335f5fa1");
        string hash = await chain.SendAsAsync(Shop, logger, 0);
        var receipt = await new Web3($"{chain.RpcUrl}").Eth.Transactions.GetTransactionReceipt.SendRequestAsync(hash);
        Assert.Single(receipt.Logs);
    }

    [Fact]
    public async Task A_transfer_is_proven() =>
        await chain.AdvanceToAsync(await PayAsync(await chain.NewAccountAsync(ether: 1)), DevStatus.Proven);

    [Fact]
    public async Task A_month_passes()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 2);
        await PayAsync(customer);
        await chain.AdvanceTimeAsync(TimeSpan.FromDays(31));
        await chain.AdvanceToAsync(await PayAsync(customer), DevStatus.Committed);
    }

    [Fact]
    public async Task A_transfer_recovers_from_a_reorganisation_of_L1()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1);
        await chain.BreakNextPromiseAsync(DevStatus.Checkpointed);
        string hash = await PayAsync(customer);
        await chain.AdvanceToAsync(hash, DevStatus.Broken);
        await chain.AdvanceToAsync(hash, DevStatus.Checkpointed);
    }

    private static Task<string> PayAsync(Web3 from) =>
        from.Eth.GetEtherTransferService().TransferEtherAsync(Shop, 0.5m);
}
