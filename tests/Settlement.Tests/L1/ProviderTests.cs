using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.L1;

/// <summary>L1 as providers and freshly started nodes give it.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ProviderTests : IAsyncLifetime
{
    private Anvil _anvil = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _anvil = await Anvil.StartAsync("--slots-in-an-epoch", "2");

    public ValueTask DisposeAsync() => _anvil.DisposeAsync();

    [Fact]
    public async Task History_is_read_through_an_endpoint_that_gives_events_of_five_blocks_and_limits_the_rate()
    {
        TestRollup rollup = await TestRollup.StartAsync(_anvil);
        await rollup.ProposeInAsync(1);
        await _anvil.AskAsync("anvil_mine", 60);
        await using L1FaultProxy proxy = await ProxyAsync(new ProviderLimits { LogBlocks = 5, RefusedEvery = 3, HasNoFinalBlock = true });
        using HttpJsonRpc one = new(proxy.Address, TimeSpan.FromMinutes(1), 64 << 20, TimeProvider.System);
        L1Client client = new(new FailoverJsonRpc([one], 4, TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(4), new InstantTime()));
        RollupWatcher watcher = new(client, new WatcherOptions { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash, ReorgDepth = 10 });
        for (int look = 0; watcher.View is null; look++)
        {
            Assert.True(look < 100, $"{watcher.Behind} blocks behind: {watcher.Problem}");
            await watcher.PollAsync(Cancel);
            Assert.Null(watcher.Problem);
        }

        Assert.Equal(1UL, watcher.State.Pending.Number);
        Assert.Null(watcher.Finalized);

        // Whoever asks for a range gets all of it.
        L1Block head = await _anvil.HeadAsync();
        LogFilter all = new(rollup.Address, 0, head.Number);
        Assert.Equal(await _anvil.Client.GetLogsAsync(all, Cancel), await client.GetLogsAsync(all, Cancel), (left, right) =>
            left.Index == right.Index && left.BlockHash == right.BlockHash);
    }

    [Fact]
    public async Task A_transaction_that_is_older_than_the_nodes_index_is_found_in_its_block()
    {
        L1Receipt receipt = await _anvil.SendAsync(Anvil.Rich, new byte[] { 1, 2, 3 });
        await _anvil.AskAsync("anvil_mine", 10);
        await using L1FaultProxy proxy = await ProxyAsync(new ProviderLimits { IndexedBlocks = 5 });
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([proxy.Address], TimeProvider.System);
        L1Client client = new(rpc);
        Assert.Null(await client.GetTransactionAsync(receipt.TransactionHash, Cancel));
        Assert.Equal((byte[])[1, 2, 3], (await client.GetTransactionAsync(receipt.TransactionHash, receipt.BlockHash, Cancel))!.Input.ToArray());
        Assert.Null(await client.GetTransactionAsync(receipt.BlockHash, receipt.BlockHash, Cancel));
    }

    [Fact]
    public async Task Where_no_bid_is_below_the_nodes_limit_the_limit_and_the_price_are_named_and_nothing_is_paid()
    {
        await using L1FaultProxy proxy = await ProxyAsync(new ProviderLimits());
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([proxy.Address], TimeProvider.System);
        Address verifier = Anvil.AddressOf(TestRollup.Key("verifier"));
        await _anvil.AskAsync("anvil_setCode", verifier.ToString(), "0x00");
        await DearAsync(1000);
        RollupParameters parameters = new() { ChainId = 7, GenesisTime = (await _anvil.HeadAsync()).Timestamp + 1000, SlotDuration = 12, CommitteeSize = 3, ExitDelay = RollupParameters.MinExitDelay(12, 32, 2, 1), Verifier = verifier };
        SenderOutcome.NotSent refused = Assert.IsType<SenderOutcome.NotSent>(await new RollupDeployer(SenderOf(rpc)).DeployAsync(parameters, Cancel));
        Assert.Contains("1000 gwei", refused.Message, StringComparison.Ordinal);
        Assert.Contains("--rpc.txfeecap", refused.Message, StringComparison.Ordinal);
        Assert.Equal(0UL, await _anvil.Client.GetNonceAsync(Anvil.Rich, BlockTag.Latest, Cancel));
    }

    [Fact]
    public async Task A_rollup_is_deployed_while_gas_is_dear_and_the_node_refuses_fees_above_one_ether()
    {
        // The largest transaction takes 2.9 million gas, and a quarter more is signed.
        const int gwei = 200;
        await using L1FaultProxy proxy = await ProxyAsync(new ProviderLimits());
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([proxy.Address], TimeProvider.System);
        RollupDeployer deployer = new(SenderOf(rpc));
        await DearAsync(gwei);
        Address verifier = Receipt(await deployer.DeployVerifierAsync([Anvil.Rich], 1, Cancel)).ContractAddress!.Value;
        RollupParameters parameters = new()
        {
            ChainId = 7,
            GenesisTime = (await _anvil.HeadAsync()).Timestamp + 1000,
            SlotDuration = 12,
            CommitteeSize = 3,
            ExitDelay = RollupParameters.MinExitDelay(12, 32, 2, 1),
            Verifier = verifier,
        };
        await DearAsync(gwei);
        Address rollup = Receipt(await deployer.DeployAsync(parameters, Cancel)).ContractAddress!.Value;
        await DearAsync(gwei);
        Receipt(await deployer.WarmAsync(rollup, 128, Cancel));
    }

    private static L1Sender SenderOf(IJsonRpc rpc) => new(
        new L1Client(rpc), Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(Anvil.RichKey)).Signer, Anvil.ChainId, TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(5), TimeProvider.System);

    /// <summary>Sets the price of the newest block, by which the next transaction is priced.</summary>
    private async Task DearAsync(int gwei)
    {
        await _anvil.AskAsync("anvil_setNextBlockBaseFeePerGas", ((UInt256)(ulong)gwei * 1_000_000_000UL).ToQuantity());
        await _anvil.AskAsync("evm_mine");
    }

    private Task<L1FaultProxy> ProxyAsync(ProviderLimits limits) => L1FaultProxy.StartAsync(new L1FaultProxyOptions { Target = _anvil.Address, Limits = limits }, Cancel);

    private static L1Receipt Receipt(SenderOutcome outcome) => outcome is SenderOutcome.Mined mined ? mined.Receipt : throw new InvalidOperationException(outcome.ToString());
}
