using Azure.Storage.Blobs;
using Cloud.Cli.Clustering;
using Cloud.Consensus.Cluster;
using Cloud.Harness;
using Cloud.Silo.Clustering;
using Cloud.Silo.Logs;
using Cloud.Testing.BlobStores;
using Npgsql;

namespace Cloud.Host.Tests.Clustering;

[Trait("Category", "EndToEnd")]
public sealed class LogStoreTests
{
    private const string Name = "log";

    [Fact]
    public async Task PostgreSql_takes_one_write_for_each_version()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using PostgreSqlServer? server = await PostgreSqlServer.StartAsync();
        Assert.SkipWhen(server is null, "PostgreSQL is not installed");
        Assert.Null(await ClusterTables.CreateAsync(server.Connection, token));
        await using PostgreSqlHosts hosts = new(server.Connection, TimeSpan.FromMinutes(1));
        PostgreSqlLogStore store = new(hosts, "one");
        await CheckAsync(store);
        PostgreSqlLogStore other = new(hosts, "two");
        Assert.Equal(0UL, (await other.ReadAsync(Name)).Term);

        // The server returns the statement's row before it commits, and then this fails.
        await using NpgsqlDataSource database = NpgsqlDataSource.Create(server.Connection);
        await using NpgsqlCommand trap = database.CreateCommand(
            "CREATE TABLE Nothing (Id bigint PRIMARY KEY); ALTER TABLE PreconfLogEntry "
            + "ADD FOREIGN KEY (Log) REFERENCES Nothing DEFERRABLE INITIALLY DEFERRED NOT VALID");
        await trap.ExecuteNonQueryAsync(token);
        string version = (await store.ReadAsync(Name)).Version;
        await Assert.ThrowsAsync<PostgresException>(() => store.AppendAsync(Name, version, [1]));
    }

    [Fact]
    public async Task An_append_blob_takes_one_write_for_each_version()
    {
        Assert.SkipWhen(AzuriteProcess.Find() is null, "Azurite is not installed");
        await using AzuriteProcess blobs = await AzuriteProcess.StartAsync(TestContext.Current.CancellationToken);
        await CheckAsync(new AzureLogStore(new BlobServiceClient(
            $"DefaultEndpointsProtocol=http;AccountName={AzuriteProcess.Account};"
            + $"AccountKey={AzuriteProcess.AccountKey};BlobEndpoint={blobs.Address.ToString().TrimEnd('/')}")));
    }

    private static async Task CheckAsync(ILogStore store)
    {
        StoredLog none = await store.ReadAsync(Name);
        Assert.Equal((0UL, 0), (none.Term, none.Entries.Count));
        (string version, _) = await RaceAsync(_ => store.BeginAsync(Name, none.Version, 5));
        string begun = version;
        List<byte[]> entries = [];
        for (int round = 0; round < 8; round++)
        {
            string seen = version;
            (version, byte winner) = await RaceAsync(writer => store.AppendAsync(Name, seen, [writer, 0, 1]));
            entries.Add([winner, 0, 1]);
        }

        version = (await store.AppendAsync(Name, version, []))!;
        entries.Add([]);
        StoredLog log = await store.ReadAsync(Name);
        Assert.Equal((5UL, version), (log.Term, log.Version));
        Assert.Equal(entries, log.Entries);

        // A writer that stood still finds the log as empty as it had left it, and must still be refused.
        Assert.Null(await store.BeginAsync(Name, begun, 7));
        Assert.NotNull(await store.BeginAsync(Name, version, 7));
        Assert.Null(await store.AppendAsync(Name, begun, [1]));
        Assert.Null(await store.AppendAsync(Name, version, [1]));
        log = await store.ReadAsync(Name);
        Assert.Equal((7UL, 0), (log.Term, log.Entries.Count));
    }

    private static async Task<(string Version, byte Writer)> RaceAsync(Func<byte, Task<string?>> write)
    {
        string?[] versions = await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => write((byte)writer)));
        string version = Assert.Single(versions.OfType<string>());
        return (version, (byte)Array.IndexOf(versions, version));
    }
}
