using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Statuses;
using Cloud.Testing.L1;
using Cloud.Testing.Time;

namespace Cloud.Testing.Tests;

/// <summary>
/// A whole chain on an L1 with finality after 64 blocks and a real proof window, while L1 misbehaves.
/// </summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class L1OutageTests : IAsyncLifetime
{
    private readonly HttpClient _http = new();
    private readonly CancellationTokenSource _limit =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

    private PreconfCloud _cloud = null!;
    private RollupKeys _keys = null!;

    private CancellationToken Cancel => _limit.Token;

    private LocalL1 L1 => _cloud.L1!;

    public async ValueTask InitializeAsync()
    {
        _limit.CancelAfter(TimeSpan.FromMinutes(5));
        PreconfCloudOptions options = new()
        {
            L1Habits = new L1Habits(),
            WithL1Faults = true,
            Accounts = 1,
        };
        _cloud = await PreconfCloud.StartAsync(options, Cancel);
        _keys = RollupKeys.LoadOrCreate(Path.Combine(_cloud.DataFolder, RollupKeys.FileName), 0);
    }

    public async ValueTask DisposeAsync()
    {
        await _cloud.DisposeAsync();
        _http.Dispose();
        _limit.Dispose();
    }

    [Fact]
    public async Task A_locked_checkpoint_that_a_pause_of_28_s_kept_from_L1_lands_within_3_blocks()
    {
        Hash256 transaction = await _http.SendAsync(_cloud, 0, 0, Cancel);
        await L1.RunAsync(TimeSpan.Zero, Cancel);
        while (!await HasPendingAsync(_keys.Publisher.Address))
        {
            await L1.MineAsync(Cancel);
            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, Cancel);
        }

        await _cloud.WaitForAsync<TransactionStatus.Locked>(transaction, Cancel);
        ulong before = await PostedAsync();
        await AdvanceAsync(TimeSpan.FromSeconds(28));

        // The first block takes the publisher's transaction, too late. Each further one waits for its next.
        await L1.MineAsync(Cancel);
        Assert.Equal(before, await PostedAsync());
        for (int block = 2; block <= 3 && await PostedAsync() == before; block++)
        {
            await UntilAsync(() => HasPendingAsync(_keys.Publisher.Address));
            await L1.MineAsync(Cancel);
        }

        Assert.Equal(before + 1, await PostedAsync());
        await L1.RunAsync(TimeSpan.FromSeconds(1), Cancel);
        await AssertLandsUnbrokenAsync(transaction);
    }

    [Fact]
    public async Task After_an_outage_of_120_blocks_and_5_epochs_the_chain_builds_again_within_two_epochs()
    {
        Hash256 before = await _http.SendAsync(_cloud, 0, 0, Cancel);
        await _cloud.WaitForAsync<TransactionStatus.Locked>(before, Cancel);
        _cloud.L1Faults!.IsDead = true;
        for (int block = 0; block < 120; block++)
        {
            await L1.MineAsync(Cancel);
        }

        await AdvanceAsync(TimeSpan.FromSeconds(125));
        _cloud.L1Faults.IsDead = false;
        DateTimeOffset returned = _cloud.Clock.GetUtcNow();

        Hash256 after = await _http.SendAsync(_cloud, 0, 1, Cancel);
        await _cloud.WaitForAsync<TransactionStatus.Attested>(after, Cancel);
        TimeSpan epoch = PreconfCloudOptions.Quick.Slot * PreconfCloudOptions.Quick.EpochSlots;
        Assert.InRange(_cloud.Clock.GetUtcNow() - returned, TimeSpan.Zero, epoch * 2);
        await AssertLandsUnbrokenAsync(before);
        await _cloud.WaitForAsync<TransactionStatus.Checkpointed>(after, Cancel);
    }

    [Fact]
    public async Task Through_a_fee_spike_of_10_times_for_20_blocks_every_duty_lands_once()
    {
        using HttpJsonRpc rpc = new(L1.Address, TimeSpan.FromMinutes(1), 1 << 24, TimeProvider.System);
        Hash256 transaction = await _http.SendAsync(_cloud, 0, 0, Cancel);
        await L1.RunAsync(TimeSpan.Zero, Cancel);
        ulong first = (await L1.Client.GetBlockAsync(BlockTag.Latest, Cancel))!.Number + 1;

        // The spike begins when a checkpoint waits in the mempool with a bid for 10 gwei.
        await MineAsync(gwei: 10);
        while (!await HasPendingAsync(_keys.Publisher.Address))
        {
            await MineAsync(gwei: 10);
        }

        for (int block = 0; block < 20; block++)
        {
            await MineAsync(gwei: 100);
        }

        await MineAsync(gwei: 10);
        await L1.RunAsync(TimeSpan.FromSeconds(1), Cancel);
        await AssertLandsUnbrokenAsync(transaction);
        await _cloud.WaitForAsync<TransactionStatus.Proven>(transaction, Cancel);

        // The contract refuses a duty that is done, so a second transaction for one would have reverted.
        HashSet<Address> senders = [];
        ulong last = (await L1.Client.GetBlockAsync(BlockTag.Latest, Cancel))!.Number;
        for (ulong number = first; number <= last; number++)
        {
            var receipts = await rpc.CallAsync("eth_getBlockReceipts", [BlockTag.Of(number).Text], Cancel);
            Assert.All(
                receipts.EnumerateArray(), receipt => Assert.Equal("0x1", receipt.GetProperty("status").GetString()));
            senders.UnionWith(
                receipts.EnumerateArray().Select(receipt => Address.Parse(receipt.GetProperty("from").GetString()!)));
        }

        Assert.Equal([_keys.Publisher.Address, _keys.Keeper.Address, _keys.Prover.Address], senders);

        async Task MineAsync(ulong gwei)
        {
            UInt256 fee = gwei * 1_000_000_000;
            await rpc.CallAsync("anvil_setNextBlockBaseFeePerGas", [fee.ToQuantity()], Cancel);
            await L1.MineAsync(Cancel);
            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, Cancel);
        }
    }

    private async Task AssertLandsUnbrokenAsync(Hash256 transaction)
    {
        var report = await _cloud.WaitForAsync<TransactionStatus.Checkpointed>(transaction, Cancel);
        Assert.DoesNotContain(report.History, entry => entry.Broken is not null);
    }

    private Task AdvanceAsync(TimeSpan by)
    {
        ((ChainClock)_cloud.Clock).Advance(by);
        return L1.SetTimeAsync(_cloud.Clock.GetUtcNow(), Cancel);
    }

    private async Task UntilAsync(Func<Task<bool>> holds)
    {
        while (!await holds())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, Cancel);
        }
    }

    private async Task<bool> HasPendingAsync(Address key) =>
        await L1.Client.GetNonceAsync(key, BlockTag.Pending, Cancel)
        > await L1.Client.GetNonceAsync(key, BlockTag.Latest, Cancel);

    /// <summary>Number of the contract's newest checkpoint.</summary>
    private async Task<ulong> PostedAsync()
    {
        L1Call call = new(_cloud.Deployment.Genesis.Rollup, ByName.Rollup("tips"));
        CallOutcome outcome = await L1.Client.CallAsync(call, BlockTag.Latest, Cancel);
        return RollupTips.Read(Assert.IsType<CallOutcome.Returned>(outcome).Data)!.PendingNumber;
    }
}
