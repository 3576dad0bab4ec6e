using Cloud.Settlement.BlobStores;
using Cloud.Testing.BlobStores;

namespace Cloud.Host.Tests.Repair;

[Trait("Category", "EndToEnd")]
public sealed class NamedStoreTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_blob_container_replaces_reads_and_deletes_the_files_of_snapshots()
    {
        Assert.SkipWhen(AzuriteProcess.Find() is null, "Azurite is not installed");
        await using AzuriteProcess azurite = await AzuriteProcess.StartAsync(Token);
        AzureBlobStore container = new(new AzureBlobOptions
        {
            Container = new Uri(azurite.Address, "snapshots"),
            Account = AzuriteProcess.Account,
            AccountKey = AzuriteProcess.AccountKey,
        });
        await container.CreateContainerAsync(Token);
        INamedStore store = container;

        await store.WriteAsync("rollup/index.json", [1], Token);
        await store.WriteAsync("rollup/index.json", [2, 3, 4], Token);
        Assert.Equal([2, 3, 4], await store.ReadAsync("rollup/index.json", 100, Token));
        Assert.Equal([2, 3], await store.ReadAsync("rollup/index.json", 2, Token));
        await store.DeleteAsync("rollup/index.json", Token);
        await store.DeleteAsync("rollup/index.json", Token);
        Assert.Null(await store.ReadAsync("rollup/index.json", 100, Token));
    }
}
