using Cloud.L1.Client;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Publishing;

[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class BlobForkTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_fork_that_the_nodes_configuration_got_after_the_start_is_learned()
    {
        await using Anvil anvil = await Anvil.StartAsync();
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        int reads = 0;
        LyingRpc node = new(anvil.Rpc)
        {
            Lie = (method, _) =>
            {
                reads += method == "eth_config" ? 1 : 0;
                return null;
            },
        };
        L1Client client = new(node);
        RollupWatcher watcher = new(client, new WatcherOptions { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash });
        using Publisher publisher = new(client, [TestKeys.Signer("publisher 0")], new MemoryPublicationStore(), new PublisherOptions { ChainId = Anvil.ChainId, Rollup = rollup.Address });
        async Task TickAsync()
        {
            do
            {
                await watcher.PollAsync(Cancel);
            }
            while (watcher.View is null || watcher.Behind > 0);
            Assert.Null((await publisher.TickAsync(watcher.View, Cancel)).Failure);
        }

        await TickAsync();
        await TickAsync();
        Assert.Equal(1, reads);
        await anvil.AskAsync("anvil_mine", 32);
        await TickAsync();
        Assert.Equal(2, reads);
    }
}
