using Cloud.Silo;
using Cloud.Silo.Clustering;

namespace Cloud.Host.Tests.Clustering;

public sealed class ClusterStoreTests
{
    [Fact]
    public async Task A_check_that_finds_no_primary_names_the_failure_of_each_host()
    {
        (int first, int second) = (SiloPorts.FindFree(), SiloPorts.FindFree());
        SiloOptions options = new()
        {
            GrainStorage = GrainStorageKind.PostgreSql,
            StorageConnection = $"Host=127.0.0.1:{first},127.0.0.1:{second};Username=nobody",
        };

        string? fault = await ClusterStore.FindFaultAsync(options, TestContext.Current.CancellationToken);

        Assert.Contains($":{first}", fault, StringComparison.Ordinal);
        Assert.Contains($":{second}", fault, StringComparison.Ordinal);
    }
}
