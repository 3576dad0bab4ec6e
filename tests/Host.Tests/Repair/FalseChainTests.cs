using Cloud.Ethereum.Transactions;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Statuses;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests.Repair;

/// <summary>The node has followed a false L1, has posted there, and has heard that all of it is final.</summary>
[Trait("Category", "EndToEnd")]
public sealed class FalseChainTests : IDisposable
{
    private static readonly RollupPlan Plan = FundedAccounts.AddTo(
        Realistic.ShortPlan, 3, throughInbox: false);

    private readonly string _folder = Directory.CreateTempSubdirectory("false-chain-").FullName;
    private L1Habits _habits = Realistic.Habits;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Time", "Driven")]
    public async Task Back_on_the_true_L1_the_node_repairs_itself_and_the_chain_goes_on()
    {
        Hash256 promised = default;
        await Assert.ThrowsAsync<StorageException>(() => RunAsync(async (host, l1) =>
        {
            await FinalizeAsync(host, account: 0);
            ulong fork = await HeightAsync(l1);
            promised = await FinalizeAsync(host, account: 1);
            await RollBackAsync(host, l1, fork, TimeSpan.Zero);
        }));
        Assert.NotNull(RepairLog.FindDue(_folder));

        await RunAsync(async (host, _) =>
        {
            await FinalizeAsync(host, account: 2);
            Assert.IsType<TransactionStatus.Finalized>(host.Replica.FindReport(promised)?.Status);
        });
    }

    [Fact]
    [Trait("Time", "Driven")]
    public async Task A_lock_whose_committee_L1_has_never_drawn_is_given_up_and_the_chain_goes_on()
    {
        // The first draw is settled long before it is final, and before any checkpoint is settled.
        _habits = new L1Habits();
        Hash256 promised = default;
        StorageException stop = await Assert.ThrowsAsync<StorageException>(() => RunAsync(async (host, l1) =>
        {
            promised = await SendAsync(host, account: 0, static status => status is TransactionStatus.Locked);
            LogFilter all = new(host.Deployment.Genesis.Rollup, 0, await HeightAsync(l1));
            ulong drawnIn = (await l1.Chain.Client.GetLogsAsync(all, Cancel))
                .First(static log => RollupEvent.Read(log) is RollupEvent.CommitteeDrawn).BlockNumber;
            await RollBackAsync(host, l1, drawnIn - 1, later: TimeSpan.FromSeconds(24));
        }));
        Assert.Contains("taken back the draw", stop.Message, StringComparison.Ordinal);

        await RunAsync(async (host, _) =>
        {
            await StoppedChain.UntilAsync(
                () => host.Replica.FindReport(promised)?.Status is TransactionStatus.Checkpointed, host);
            Assert.Contains(host.Replica.FindReport(promised)!.History, static change => change.Broken is not null);
        });
    }

    /// <summary>Takes L1 back to a block, and waits until the node stops for its repair.</summary>
    private static async Task RollBackAsync(RollupHost host, DevNetL1 l1, ulong fork, TimeSpan later)
    {
        using HttpJsonRpc anvil = new(l1.Address, TimeSpan.FromMinutes(1), 1 << 20, TimeProvider.System);
        _ = await anvil.CallAsync("anvil_rollback", [await HeightAsync(l1) - fork], Cancel);
        await l1.AdvanceAsync(later, Cancel);
        await StoppedChain.UntilAsync(static () => false, host);
    }

    private static async Task<ulong> HeightAsync(DevNetL1 l1) =>
        (await l1.Chain.Client.GetBlockAsync(BlockTag.Latest, Cancel))!.Number;

    private static Task<Hash256> FinalizeAsync(RollupHost host, int account) =>
        SendAsync(host, account, static status => status is TransactionStatus.Finalized);

    private static async Task<Hash256> SendAsync(RollupHost host, int account, Func<TransactionStatus?, bool> isReached)
    {
        Transaction transfer = TestAccount.Of(account).Sign(new TransactionFields
        {
            ChainId = host.ChainId,
            GasLimit = 21_000,
            MaxFeePerGas = 10_000_000_000,
            MaxPriorityFeePerGas = 1_000_000,
            To = StoppedChain.Receiver,
        });
        await StoppedChain.SubmitAsync(host, transfer);
        await StoppedChain.UntilAsync(() => isReached(host.Replica.FindReport(transfer.Hash)?.Status), host);
        return transfer.Hash;
    }

    private async Task RunAsync(Func<RollupHost, DevNetL1, Task> act)
    {
        DevNetL1 l1 = new() { Habits = _habits };
        await using RollupHost host = await RollupHost.StartAsync(
            new RollupHostOptions
            {
                DataFolder = _folder,
                Plan = Plan,
                Payer = LocalL1.Rich,
                OwnL1 = l1,
                Listen = "http://127.0.0.1:0",
                LogLevel = LogLevel.Warning,
            },
            Cancel);
        await act(host, l1);
    }
}
