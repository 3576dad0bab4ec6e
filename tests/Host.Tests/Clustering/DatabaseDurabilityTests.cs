using Cloud.Cli.Clustering;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests.Clustering;

/// <summary>Databases that can lose a write which they have acknowledged.</summary>
[Trait("Category", "EndToEnd")]
public sealed class DatabaseDurabilityTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("durability-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_node_does_not_start_on_one_and_the_doctor_names_the_same_cause()
    {
        await using PostgreSqlServer? server = await PostgreSqlServer.StartAsync();
        Assert.SkipWhen(server is null, "PostgreSQL is not installed");
        Assert.Null(await ClusterTables.CreateAsync(server.Connection, _token));
        FleetListTests.Store(_folder, 1, 7357);
        string twoHosts = server.ConnectionWith(server);

        await server.SetAsync("fsync", "off");
        await RefusedAsync(server.Connection, "fsync is off");
        Assert.Contains("fsync is off", await DoctorAsync(server.Connection), StringComparison.Ordinal);
        await server.SetAsync("fsync", "on");

        await RefusedAsync($"{server.Connection};Options=-c synchronous_commit=off", "synchronous_commit is off");
        await RefusedAsync(twoHosts, "synchronous_standby_names is empty");
        await server.QueryAsync("ALTER TABLE PreconfLogEntry SET UNLOGGED");
        await RefusedAsync(server.Connection, "preconflogentry is unlogged");
        await server.QueryAsync("ALTER TABLE PreconfLogEntry SET LOGGED");

        await server.SetAsync("synchronous_standby_names", "*");
        await server.SetAsync("synchronous_commit", "local");
        await RefusedAsync(twoHosts, "synchronous_commit is local");
    }

    private async Task RefusedAsync(string connection, string cause)
    {
        RollupStartException refusal = await Assert.ThrowsAsync<RollupStartException>(async () =>
        {
            await using RollupHost host = await RollupHost.StartAsync(
                new RollupHostOptions
                {
                    DataFolder = _folder,
                    Listen = "http://127.0.0.1:0",
                    Plan = PreconfCloudOptions.Quick,
                    Payer = LocalL1.Rich,

                    // The database is checked first, so nothing needs to listen here.
                    L1 = [new Uri($"http://127.0.0.1:{SiloPorts.FindFree()}")],
                    Overrides = new Dictionary<string, string?>
                    {
                        ["Silo:GrainStorage"] = "PostgreSql",
                        ["Silo:StorageConnection"] = connection,
                        ["Silo:AdvertisedAddress"] = "127.0.0.1",
                    },
                },
                _token);
        });
        Assert.Contains(cause, refusal.What, StringComparison.Ordinal);
        Assert.Contains("Silo:AcceptsLostWrites", refusal.Remedy, StringComparison.Ordinal);
    }

    private async Task<string> DoctorAsync(string connection)
    {
        (_, string output, _) = await Command.RunAsync(
            _folder,
            new Dictionary<string, string?>
            {
                ["Silo__GrainStorage"] = "PostgreSql", ["Silo__StorageConnection"] = connection,
            },
            "dotnet",
            Path.Combine(AppContext.BaseDirectory, "cloud.dll"),
            "doctor", "--json", "--url", $"http://127.0.0.1:{SiloPorts.FindFree()}");
        return output;
    }
}
