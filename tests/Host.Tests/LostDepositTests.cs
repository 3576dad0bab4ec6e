using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Harness;
using Cloud.Host.Tests.Repair;
using Cloud.L1.Sending;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Settlement.Rollups;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests;

/// <summary>L1 takes back a deposit that the chain has consumed, and nobody sends another one.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class LostDepositTests : IDisposable
{
    private static readonly Address Receiver = Address.Parse(new string('d', 40));

    private readonly string _folder = Directory.CreateTempSubdirectory("lost-deposit-").FullName;
    private readonly CancellationTokenSource _limit =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

    private string Data => Path.Combine(_folder, "data");

    public void Dispose()
    {
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task The_keeper_deposits_one_wei_in_its_place_once_and_the_chain_goes_on()
    {
        DevNetL1 own = NewL1();
        await using RollupHost host = await StartAsync(own);
        RollupL1 l1 = host.Services.GetRequiredService<RollupL1>();
        SenderOutcome.Mined mined = await DepositAsync(host);
        ulong consumer = host.Replica.View.Latest.Number;
        await UntilAsync(() => host.Replica.View.Tips.Attested.Number > consumer);

        // One more, in case the watcher has not seen the newest block.
        int depth = (int)(l1.View!.Head.Number - mined.Receipt.BlockNumber) + 2;
        Assert.True(depth <= 12, $"A reorganisation of {depth} blocks takes settled ones, which restarts the node.");
        await own.Chain.ReorganiseAsync(depth, _limit.Token);
        await UntilAsync(() => l1.View.State.Pending.Record.DepositCount > 0 && !IsPaid(host));

        Inbox inbox = l1.View.State.Inbox;
        Address keeper = RollupKeys.LoadOrCreate(Path.Combine(Data, RollupKeys.FileName), 0).Keeper.Address;
        Assert.Equal((1UL, keeper, (UInt256)1UL), (inbox.Count, inbox[1].To, inbox[1].Value));
    }

    [Fact]
    public async Task A_node_that_has_lost_its_chain_too_reports_the_locked_transaction_from_its_archive()
    {
        Hash256 promised;
        DevNetL1 own = NewL1();
        await using (RollupHost host = await StartAsync(own))
        {
            ulong deposited = (await DepositAsync(host)).Receipt.BlockNumber;
            promised = await StoppedChain.ProbeAsync(host, static status => status is TransactionStatus.Locked, 1);
            ulong head = host.Services.GetRequiredService<RollupL1>().View!.Head.Number;
            await own.Chain.ReorganiseAsync((int)(head - deposited) + 2, _limit.Token);
        }

        Directory.Delete(Path.Combine(Data, "replica"), recursive: true);
        File.Delete(Path.Combine(Data, "promises"));
        await using RollupHost restored = await StartAsync(NewL1());
        await StoppedChain.UntilAsync(() => restored.Replica.FindReport(promised) is not null, restored);

        Assert.Contains(restored.Replica.FindReport(promised)!.History, step => step.Broken is BreakReason.DataLost);
    }

    private static DevNetL1 NewL1() => new() { Habits = new L1Habits { EpochBlocks = 8 } };

    private Task<RollupHost> StartAsync(DevNetL1 own)
    {
        _limit.CancelAfter(TimeSpan.FromMinutes(8));
        RollupPlan plan = PreconfCloudOptions.Quick with { CommitteeSize = 4, L1Slot = TimeSpan.FromSeconds(2) };
        RollupHostOptions options = new()
        {
            DataFolder = Data,
            Blobs = Path.Combine(_folder, "archive"),
            Plan = FundedAccounts.AddTo(plan, 2, throughInbox: false),
            Payer = LocalL1.Rich,
            OwnL1 = own,
            Listen = "http://127.0.0.1:0",
            Settings = new ConfigurationBuilder().AddInMemoryCollection([new("Silo:MaxPostDelay", "00:00:00")]).Build(),
        };
        return RollupHost.StartAsync(options, _limit.Token);
    }

    /// <summary>Deposits, and waits until the chain has consumed that.</summary>
    private async Task<SenderOutcome.Mined> DepositAsync(RollupHost host)
    {
        // The chain must consume the deposit well before the 12 blocks that settle it. So a transaction ends its idle
        // pace, and the deposit is sent early in a whole slot.
        await StoppedChain.ProbeAsync(host, static status => status is not TransactionStatus.Pending);
        await UntilAsync(() => NewestChunk(host)?.Index > 0);
        ulong woken = NewestChunk(host)!.Slot;
        await UntilAsync(() => NewestChunk(host) is { Index: 0 } chunk && chunk.Slot > woken);

        (TimeSpan timeout, TimeSpan poll) = (TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(50));
        L1Sender sender = new(host.L1Client, LocalL1.Rich, AnvilProcess.ChainId, timeout, poll, TimeProvider.System);
        SenderOutcome.Mined mined = Assert.IsType<SenderOutcome.Mined>(
            await new RollupDeployer(sender).DepositAsync(host.Deployment.Genesis.Rollup, Receiver, 5, _limit.Token));
        await UntilAsync(() => IsPaid(host));
        return mined;
    }

    private static ChunkHeader? NewestChunk(RollupHost host) =>
        host.Replica.View.Recent.MaxBy(static block => block.Number)?.Proposal?.Header;

    private static bool IsPaid(RollupHost host) =>
        host.Replica.View.Latest.State.TryGetAccount(Receiver, out Account account) && !account.Balance.IsZero;

    private async Task UntilAsync(Func<bool> holds)
    {
        while (!holds())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, _limit.Token);
        }
    }
}
