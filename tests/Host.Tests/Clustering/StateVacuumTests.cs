using System.Security.Cryptography;
using Cloud.Cli.Clustering;
using Cloud.Harness;
using Cloud.Silo.Clustering;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Cloud.Host.Tests.Clustering;

[Trait("Category", "EndToEnd")]
public sealed class StateVacuumTests
{
    private const int StateBytes = 4 << 20;

    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_state_that_is_overwritten_again_and_again_takes_no_more_room()
    {
        await using PostgreSqlServer? server = await PostgreSqlServer.StartAsync();
        Assert.SkipWhen(server is null, "PostgreSQL is not installed");
        Assert.Null(await ClusterTables.CreateAsync(server.Connection, _token));
        await using NpgsqlConnection database = new(server.Connection);
        await database.OpenAsync(_token);
        await RunAsync(database, "ALTER TABLE OrleansStorage SET (autovacuum_enabled = false)");
        await RunAsync(database, "INSERT INTO OrleansStorage VALUES (0, 0, 0, 0, 'ledger', '', 'rollup', '', now(), 1)");
        await using PostgreSqlHosts hosts = new(server.Connection, TimeSpan.FromMinutes(1));
        StateVacuum vacuum = new(hosts, TimeProvider.System, NullLogger<StateVacuum>.Instance);

        List<bool> vacuumed = [];
        for (int round = 0; round < 12; round++)
        {
            await RunAsync(database, "UPDATE OrleansStorage SET PayloadBinary = $1", RandomNumberGenerator.GetBytes(StateBytes));
            await RunAsync(database, "SELECT pg_stat_force_next_flush()");
            vacuumed.Add(await vacuum.TryAsync(_token));
        }

        Assert.Equal([false, false, false], vacuumed[..3]);
        Assert.InRange((long)(await RunAsync(database, "SELECT pg_total_relation_size('OrleansStorage')"))!, StateVacuum.SmallTable, StateVacuum.SmallTable + (2 * StateBytes));
    }

    private async Task<object?> RunAsync(NpgsqlConnection database, string statement, params object[] values)
    {
        await using NpgsqlCommand command = new(statement, database);
        foreach (object value in values)
        {
            command.Parameters.AddWithValue(value);
        }

        return await command.ExecuteScalarAsync(_token);
    }
}
