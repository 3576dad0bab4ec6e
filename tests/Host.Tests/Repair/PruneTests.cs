using Cloud.Deployment.Folders;
using Cloud.Ethereum.Transactions;
using Cloud.Protocol.Time;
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

/// <summary>The prover has no money, and the committee goes on locking until L1 prunes the chain.</summary>
[Trait("Category", "EndToEnd")]
public sealed class PruneTests(ITestOutputHelper output) : IDisposable
{
    // The proof window is 20 minutes.
    private static readonly RollupPlan Plan = FundedAccounts.AddTo(
        Realistic.ShortPlan with { ProofWindow = 100 }, 3, throughInbox: false);

    private readonly string _folder = Directory.CreateTempSubdirectory("prune-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Category", "Long")]
    public async Task After_a_prune_the_chain_builds_within_two_slots_although_the_newest_locks_have_not_expired()
    {
        await RunAsync(async (host, l1) =>
        {
            Address prover = RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), 0).Prover.Address;
            await l1.Chain.GiveAsync(prover, 0, TestContext.Current.CancellationToken);
            await SettleAsync(host, account: 0);
        });
        StoppedChain.Skip(_folder, TimeSpan.FromMinutes(12));
        await RunAsync((host, _) => SettleAsync(host, account: 1));
        StoppedChain.Skip(_folder, TimeSpan.FromMinutes(10));
        await Assert.ThrowsAsync<StorageException>(
            () => RunAsync(static (host, _) => StoppedChain.UntilAsync(static () => false, host)));
        Assert.NotNull(RepairLog.FindDue(_folder));

        await RunAsync(async (host, _) =>
        {
            Hash256 sent = await SendAsync(host, account: 2);
            await StoppedChain.UntilAsync(
                () => host.Node.Alarms.Active.All(static alarm => alarm.Kind.Name != "rebuilding"), host);
            ulong rebuilt = host.Replica.Timetable.Consensus.BuildingSlotAt(host.Clock.GetUtcNow())!.Value;
            await StoppedChain.UntilAsync(
                () => host.Replica.FindReport(sent)?.Status is TransactionStatus.Checkpointed, host);
            ulong built = host.Replica.View.FindTransaction(sent)!.Block.Header.Timestamp;
            ConsensusTimetable timetable = host.Replica.Timetable.Consensus;
            output.WriteLine($"{(long)(built - timetable.ChunkTimestamp(rebuilt, 0))} s after slot {rebuilt} began");
            Assert.InRange(built, 0UL, timetable.ChunkTimestamp(rebuilt + 2, 0));
        });
    }

    private static async Task<Hash256> SendAsync(RollupHost host, int account)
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
        return transfer.Hash;
    }

    private static async Task SettleAsync(RollupHost host, int account)
    {
        Hash256 sent = await SendAsync(host, account);
        await StoppedChain.UntilAsync(() => host.Replica.Disk!.TryFindTransaction(sent, out _), host);
    }

    private async Task RunAsync(Func<RollupHost, DevNetL1, Task> act)
    {
        DevNetL1 l1 = Realistic.OwnL1();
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
            TestContext.Current.CancellationToken);
        await act(host, l1);
    }
}
