using System.Data.Common;
using System.Net;
using Cloud.Cli.Clustering;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo;
using Cloud.Silo.Clustering;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing.BlobStores;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests.Clustering;

/// <summary>What a running silo says about its store.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Category", "Long")]
public sealed class StoreHealthTests : IDisposable
{
    private static readonly RollupPlan Plan = Realistic.ShortPlan with
    {
        CommitteeSize = 1, Chunk = TimeSpan.FromSeconds(2),
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("store-health-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_database_that_is_read_only_full_or_restored_is_named_and_a_later_format_is_refused()
    {
        await using PostgreSqlServer? server = await PostgreSqlServer.StartAsync();
        Assert.SkipWhen(server is null, "PostgreSQL is not installed");
        Assert.Null(await ClusterTables.CreateAsync(server.Connection, _token));
        await using LocalL1 l1 = await DeployAsync();
        await using (RollupHost silo = await StartAsync(l1, "PostgreSql", server.Connection))
        {
            await UntilAsync(silo, null);
            Assert.Equal(Storage.StoredFormat.Number, silo.Services.GetRequiredService<ClusterGuard>().Format);
            await server.QueryAsync("CREATE TABLE Backup AS TABLE OrleansStorage");

            await server.SetAsync("default_transaction_read_only", "on");
            await UntilAsync(silo, "database is read-only");
            await server.SetAsync("default_transaction_read_only", "off");
            await UntilAsync(silo, null);

            await server.SetAsync("fsync", "off");
            await UntilAsync(silo, "database can lose acknowledged writes: fsync is off");
            await Assert.ThrowsAnyAsync<DbException>(
                () => silo.Services.GetRequiredService<ClusterGuard>().WriteAsync(static record => record));
            await server.SetAsync("fsync", "on");
            await UntilAsync(silo, null);

            // As on a full disk, only a write that needs new room fails.
            await server.QueryAsync("""
                CREATE FUNCTION NoRoom() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE disk_full; END $$;
                CREATE TRIGGER NoRoom BEFORE INSERT ON OrleansStorage FOR EACH ROW EXECUTE FUNCTION NoRoom()
                """);
            await UntilAsync(silo, "database is full");
            await server.QueryAsync("DROP TRIGGER NoRoom ON OrleansStorage");
            await UntilAsync(silo, null);
            await silo.Services.GetRequiredService<ClusterGuard>()
                .WriteAsync(static record => record with { Format = Storage.StoredFormat.Number + 1 });
        }

        RollupStartException refusal = await Assert.ThrowsAsync<RollupStartException>(
            () => StartAsync(l1, "PostgreSql", server.Connection));
        Assert.Equal("The cluster uses format 7, and this release knows formats up to 6.", refusal.What);

        await server.QueryAsync("TRUNCATE OrleansStorage; INSERT INTO OrleansStorage TABLE Backup");
        await using RollupHost again = await StartAsync(l1, "PostgreSql", server.Connection);
        await UntilAsync(again, "database was restored to an earlier time");
    }

    [Fact]
    public Task Blobs_that_are_away_are_named_although_the_tables_answer() => OnAzureAsync(async (silo, blobs, _) =>
    {
        await blobs.DisposeAsync();
        await UntilAsync(silo, "database does not answer: Connection refused. ");
    });

    [Fact]
    public Task Tables_that_stand_still_are_named_until_they_answer_again() => OnAzureAsync(async (silo, _, tables) =>
    {
        Assert.True(RunningProgram.Send(tables.ProcessId, UnixSignal.Stop));
        await UntilAsync(silo, "database does not answer");
        Assert.True(RunningProgram.Send(tables.ProcessId, UnixSignal.Continue));
        await UntilAsync(silo, null);
    });

    /// <summary>Runs a test with a healthy silo, its blob service and its table service.</summary>
    private async Task OnAzureAsync(Func<RollupHost, AzuriteProcess, AzuriteProcess, Task> test)
    {
        Assert.SkipWhen(AzuriteProcess.Find() is null, "Azurite is not installed");
        await using AzuriteProcess blobs = await AzuriteProcess.StartAsync(_token);
        await using AzuriteProcess tables = await AzuriteProcess.StartTablesAsync(_token);
        await using LocalL1 l1 = await DeployAsync();
        await using RollupHost silo = await StartAsync(l1, "Azure", blobs.ConnectionWith(tables));
        await UntilAsync(silo, null);
        await test(silo, blobs, tables);
    }

    /// <summary>Waits until readiness fails with a cause; with null, until it says nothing of the database.</summary>
    private async Task UntilAsync(RollupHost silo, string? cause)
    {
        using HttpClient http = new();
        await HostApi.UntilAsync(async () =>
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri(silo.Address, "health/ready"), _token);
            string text = await answer.Content.ReadAsStringAsync(_token);
            return cause is null
                ? !text.Contains("\"database\"", StringComparison.Ordinal)
                : answer.StatusCode == HttpStatusCode.ServiceUnavailable
                    && text.Contains(cause, StringComparison.Ordinal);
        });
    }

    private async Task<LocalL1> DeployAsync()
    {
        LocalL1 l1 = await Realistic.StartL1Async(
            Path.Combine(_folder, "chain"), DateTimeOffset.UtcNow.AddMinutes(-1), _token);
        await ClusterOperationTests.DeployAsync(l1, Plan, _folder, _token);
        return l1;
    }

    private Task<RollupHost> StartAsync(LocalL1 l1, string kind, string connection) =>
        RollupHost.StartAsync(
            new RollupHostOptions
            {
                DataFolder = _folder,
                Listen = "http://127.0.0.1:0",
                Plan = Plan,
                Payer = LocalL1.Rich,
                L1 = [l1.Address],
                Overrides = new Dictionary<string, string?>(Realistic.BatchesOf(Plan))
                {
                    ["Silo:Role"] = "Silo",
                    ["Silo:GrainStorage"] = kind,
                    ["Silo:StorageConnection"] = connection,
                    ["Silo:AdvertisedAddress"] = "127.0.0.1",
                    ["Silo:SiloPort"] = $"{SiloPorts.FindFree()}",
                    ["Silo:ClientPort"] = $"{SiloPorts.FindFree()}",
                },
            },
            _token);
}
