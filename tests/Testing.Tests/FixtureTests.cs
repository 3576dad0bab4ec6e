using System.Numerics;
using Cloud.Protocol.Primitives;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Testing.Dev;
using Nethereum.RPC.Eth.DTOs;
using Nethereum.Web3;

namespace Cloud.Testing.Tests;

/// <summary>What a dApp's tests do with the fixture.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class FixtureTests(PreconfFixture chain) : IClassFixture<PreconfFixture>
{
    private const string Shop = "0x00000000000000000000000000000000000a11ce";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_transfer_arrives()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1, Cancel);
        BigInteger before = await BalanceAsync(customer);

        await chain.AdvanceToAsync(await PayAsync(customer), DevStatus.Committed, Cancel);

        Assert.Equal(before + Web3.Convert.ToWei(0.5m), await BalanceAsync(customer));
    }

    [Fact]
    public async Task An_event_names_the_impersonated_caller()
    {
        // CALLER PUSH0 PUSH0 LOG1
        const string logger = "0x0000000000000000000000000000000000010995";
        await chain.SetCodeAsync(logger, "0x335f5fa1", Cancel);

        string hash = await chain.SendAsAsync(Shop, logger, 0, cancellationToken: Cancel);

        TransactionReceipt receipt =
            await new Web3($"{chain.RpcUrl}").Eth.Transactions.GetTransactionReceipt.SendRequestAsync(hash);
        Assert.EndsWith(Shop[2..], $"{Assert.Single(receipt.Logs).Topics[0]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_payment_settles()
    {
        string hash = await PayAsync(await chain.NewAccountAsync(ether: 1, Cancel));

        await chain.AdvanceToAsync(hash, DevStatus.Proven, Cancel);

        Assert.True(ReportOf(hash).Status is TransactionStatus.Proven or TransactionStatus.Finalized);
    }

    [Fact]
    public async Task A_month_passes_and_payments_go_on()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 2, Cancel);
        await PayAsync(customer);
        DateTimeOffset due = chain.Host.Clock.GetUtcNow().AddDays(31);

        await chain.AdvanceTimeAsync(TimeSpan.FromDays(31), Cancel);

        Assert.InRange((long)chain.Host.Replica.View.Latest.Header.Timestamp - due.ToUnixTimeSeconds(), 0, 3600);
        await chain.AdvanceToAsync(await PayAsync(customer), DevStatus.Committed, Cancel);
    }

    [Fact]
    public async Task A_payment_recovers_from_a_reorganisation_of_L1()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1, Cancel);
        await chain.BreakNextPromiseAsync(DevStatus.Checkpointed, Cancel);
        string hash = await PayAsync(customer);

        await chain.AdvanceToAsync(hash, DevStatus.Broken, Cancel);

        Assert.Contains(ReportOf(hash).History, static step => step.Broken is BreakReason.L1Reorged);
        await chain.AdvanceToAsync(hash, DevStatus.Checkpointed, Cancel);
    }

    [Fact]
    public async Task A_snapshot_takes_a_payment_and_a_day_back()
    {
        Web3 customer = await chain.NewAccountAsync(ether: 1, Cancel);
        (BigInteger balance, DateTimeOffset time) = (await BalanceAsync(customer), chain.Host.Clock.GetUtcNow());
        await using (await chain.SnapshotAsync(Cancel))
        {
            await PayAsync(customer);
            await chain.AdvanceTimeAsync(TimeSpan.FromDays(1), Cancel);
        }

        Assert.Equal(balance, await BalanceAsync(customer));
        Assert.InRange(chain.Host.Clock.GetUtcNow(), time, time.AddHours(1));
    }

    private static Task<string> PayAsync(Web3 from) =>
        from.Eth.GetEtherTransferService().TransferEtherAsync(Shop, 0.5m);

    private static async Task<BigInteger> BalanceAsync(Web3 web3) => await web3.Eth.GetBalance.SendRequestAsync(Shop);

    private TransactionReport ReportOf(string hash) => chain.Host.Replica.FindReport(Hash256.Parse(hash))!;
}
