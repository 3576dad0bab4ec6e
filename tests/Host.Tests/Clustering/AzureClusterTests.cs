using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.L1.Contracts;
using Cloud.Migrations;
using Cloud.Migrations.Clusters;
using Cloud.Silo;
using Cloud.Silo.Providers;
using Cloud.Silo.Tenants;
using Cloud.Tenants;
using Cloud.Testing.BlobStores;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;
using static Cloud.Silo.Providers.SiloBuilderExtensions;

namespace Cloud.Host.Tests.Clustering;

[Trait("Category", "EndToEnd")]
public sealed class AzureClusterTests
{
    [Fact]
    public async Task Two_silos_find_each_other_by_a_connection_string_and_share_grain_state()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        Assert.SkipWhen(AzuriteProcess.Find() is null, "Azurite is not installed");
        await using AzuriteProcess blobs = await AzuriteProcess.StartAsync(token);
        await using AzuriteProcess tables = await AzuriteProcess.StartTablesAsync(token);
        string connection = blobs.ConnectionWith(tables);
        using IHost one = await StartAsync(connection, token);
        using IHost two = await StartAsync(connection, token);
        Assert.Equal(2, (await one.Services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true, token)).Count);

        GrainId grain = GrainId.Create("validator", GrainKeys.Of(default(Address), Address.Parse($"0x{1:x40}")));
        GrainState<LedgerState> written = new(new LedgerState { Watermarks = [1, 2, 3, 4, 5, 6] });
        await StorageOf(one).WriteStateAsync(GrainStates.Ledger, grain, written);
        GrainState<LedgerState> read = new();
        await StorageOf(two).ReadStateAsync(GrainStates.Ledger, grain, read);
        Assert.Equal(written.State!.Watermarks, read.State!.Watermarks);
        await Assert.ThrowsAsync<InconsistentStateException>(() => StorageOf(two).WriteStateAsync(GrainStates.Ledger, grain, new GrainState<LedgerState>(new LedgerState())));

        // An earlier release has left a record in a blob.
        IGrainStorage provider = one.Services.GetRequiredKeyedService<IGrainStorage>(ClusterStorage);
        GrainId key = GrainId.Create("validator", GrainKeys.Of(default(Address), default(Address)));
        await provider.WriteStateAsync(GrainStates.Ledger, key, new GrainState<LedgerState>(written.State));
        ClusterStates states = new(
            default,
            ContractVersions.Newest,
            provider,
            AzureProviders.StatesOf(one.Services),
            ending => AzureProviders.ListLedgersAsync(one.Services, ending),
            static what => throw new InvalidOperationException(what));
        await ClusterMigration.RunAsync(states, static _ => { }, token);
        await StorageOf(two).ReadStateAsync(GrainStates.Ledger, key, read);
        Assert.Equal(written.State.Watermarks, read.State.Watermarks);

        // The tenants' state is read again by a silo that has never had it in memory.
        await TenantsOf(one).ExecuteAsync(new BookL1Cost("0x01", DateTimeOffset.UnixEpoch, 7), token);
        await two.StopAsync(token);
        await one.StopAsync(token);
        using IHost later = await StartAsync(connection, token);
        TenantArchive kept = await TenantArchive.ReadAsync(TenantsOf(later), withBacklog: false, token);
        Assert.Equal(7, kept.Usage.State.Months.Single().L1CostWei);
        await later.StopAsync(token);

        static GrainTenantStore TenantsOf(IHost host) =>
            new(new RollupGrains(host.Services.GetRequiredService<IGrainFactory>(), default), null);
    }

    private static async Task<IHost> StartAsync(string connection, CancellationToken cancellationToken)
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.AddPreconfCloud(new SiloOptions
        {
            GrainStorage = GrainStorageKind.Azure,
            StorageConnection = connection,
            StorageTimeout = TimeSpan.FromMinutes(1),
            AdvertisedAddress = "127.0.0.1",
            SiloPort = SiloPorts.FindFree(),
            ClientPort = SiloPorts.FindFree(),
        }));
        IHost host = builder.Build();
        await host.StartAsync(cancellationToken);
        return host;
    }

    private static IGrainStorage StorageOf(IHost host) => host.Services.GetRequiredKeyedService<IGrainStorage>(GrainStates.Storage);
}
