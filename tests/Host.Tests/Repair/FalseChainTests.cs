using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Statuses;
using Cloud.Settlement.JsonRpc;
using Cloud.Settlement.L1;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Cloud.Testing;
using Cloud.Testing.L1;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests.Repair;

/// <summary>The node has followed a false L1, has posted there, and has heard that all of it is final.</summary>
[Trait("Category", "EndToEnd")]
public sealed class FalseChainTests : IDisposable
{
    private static readonly RollupPlan Plan = FundedAccounts.AddTo(
        PreconfCloudOptions.Quick with { Slot = TimeSpan.FromSeconds(6) }, 3, throughInbox: false);

    private readonly string _folder = Directory.CreateTempSubdirectory("false-chain-").FullName;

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

            using HttpJsonRpc anvil = new(l1.Address, TimeSpan.FromMinutes(1), 1 << 20, TimeProvider.System);
            _ = (await anvil.CallAsync("anvil_rollback", [await HeightAsync(l1) - fork], Cancel)).Require();
            await l1.AdvanceAsync(TimeSpan.Zero, Cancel);
            await StoppedChain.UntilAsync(static () => false, host);
        }));
        Assert.NotNull(RepairLog.FindDue(_folder));

        await RunAsync(async (host, _) =>
        {
            await FinalizeAsync(host, account: 2);
            Assert.IsType<TransactionStatus.Finalized>(host.Replica.FindReport(promised)?.Status);
        });
    }

    private static async Task<ulong> HeightAsync(DevNetL1 l1) =>
        (await l1.Chain.Client.GetBlockAsync(BlockTag.Latest, Cancel)).Require()!.Number;

    private static async Task<Hash256> FinalizeAsync(RollupHost host, int account)
    {
        Transaction transfer = TestAccount.Of(account).Sign(new TransactionFields
        {
            ChainId = host.ChainId,
            GasLimit = 21_000,
            MaxFeePerGas = 10_000_000_000,
            MaxPriorityFeePerGas = 1_000_000,
            To = StoppedChain.Receiver,
        });
        _ = await host.Replica.SubmitAsync(transfer.Raw.Memory);
        await StoppedChain.UntilAsync(
            () => host.Replica.FindReport(transfer.Hash)?.Status is TransactionStatus.Finalized, host);
        return transfer.Hash;
    }

    private async Task RunAsync(Func<RollupHost, DevNetL1, Task> act)
    {
        DevNetL1 l1 = new();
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
