using Cloud.Cli.Clustering;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.Silo;
using Cloud.Silo.Clustering;
using Cloud.Silo.Logs;
using Npgsql;

namespace Cloud.Host.Tests.Clustering;

[Trait("Category", "EndToEnd")]
public sealed class PostgreSqlHostsTests
{
    [Fact]
    public async Task Writes_wait_for_the_standby_follow_its_promotion_and_do_not_return_to_the_old_primary()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using PostgreSqlServer? primary = await PostgreSqlServer.StartAsync();
        Assert.SkipWhen(primary is null, "PostgreSQL is not installed");
        await using PostgreSqlServer standby = await primary.StartStandbyAsync(SiloPorts.FindFree());
        Assert.Null(await ClusterTables.CreateAsync(standby.ConnectionWith(primary), token));

        // The operator's wish to cancel statements would turn a commit without the standby into a success.
        string connection =
            $"{primary.ConnectionWith(standby)};Target Session Attributes=primary;Cancellation Timeout=2000";
        await using PostgreSqlHosts hosts = new(connection, TimeSpan.FromSeconds(1));
        PostgreSqlLogStore logs = new(hosts, "rollup");
        await HostApi.UntilAsync(() => HasTermAsync("confirmed", begins: true));
        await using PostgreSqlHosts strict = new(connection, TimeSpan.FromSeconds(1), refusesLoss: true);
        await (await strict.OpenAsync(token)).DisposeAsync();
        await standby.FreezeAsync();
        NpgsqlException late = await Assert.ThrowsAsync<NpgsqlException>(() => logs.BeginAsync("late", "0", 1));
        Assert.Contains("synchronous standby", StoreFault.Of(late).Reason, StringComparison.Ordinal);
        Assert.Equal(0L, await primary.QueryAsync("SELECT count(*) FROM PreconfLog WHERE Name = 'rollup/late'"));
        await standby.ThawAsync();

        // This connection waits for the old primary, far longer than the test, unless the promotion ends its wait.
        await using PostgreSqlHosts patient = new($"{connection};Timeout=1000", TimeSpan.FromSeconds(1));
        await (await patient.OpenAsync(token)).DisposeAsync();
        await primary.FreezeAsync();
        patient.Clear();
        Task<NpgsqlConnection> opening = patient.OpenAsync(token).AsTask();
        await standby.PromoteAsync();
        await using NpgsqlConnection opened = await opening.WaitAsync(TimeSpan.FromMinutes(1), token);
        Assert.Equal(standby.Port, opened.Port);
        await HostApi.UntilAsync(() => HasTermAsync("confirmed", begins: false));

        // The promoted standby commits alone, so not one connection to it is given out.
        await Assert.ThrowsAsync<LossyDatabaseException>(() => HostApi.UntilAsync(async () =>
        {
            try
            {
                await using NpgsqlConnection given = await strict.OpenAsync(token);
                Assert.Equal(primary.Port, given.Port);
            }
            catch (NpgsqlException exception) when (exception.IsTransient)
            {
                strict.Clear();
            }

            return false;
        }));

        await primary.ThawAsync();
        await HostApi.UntilAsync(() => HasTermAsync("after", begins: true));

        // A process that starts now finds two primaries, and the old one first.
        await using PostgreSqlHosts later = new(connection, TimeSpan.FromMinutes(1));
        await HostApi.UntilAsync(
            async () => (await new PostgreSqlLogStore(later, "rollup").ReadAsync("after")).Term == 1);

        async Task<bool> HasTermAsync(string name, bool begins)
        {
            try
            {
                _ = begins ? await logs.BeginAsync(name, "0", 1) : null;
                return (await logs.ReadAsync(name)).Term == 1;
            }
            catch (NpgsqlException exception) when (exception.IsTransient)
            {
                return false;
            }
        }
    }
}
