using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Cloud.Cli.Clustering;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Grains.Tallies;
using Cloud.Harness;
using Cloud.Silo;
using Cloud.Silo.Clustering;
using Cloud.Silo.Providers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Orleans.Storage;
using SiloBuilderExtensions = Cloud.Silo.Providers.SiloBuilderExtensions;

namespace Cloud.Host.Tests.Clustering;

[Trait("Category", "EndToEnd")]
public sealed class ClusterTablesTests
{
    private static readonly GrainId Grain = GrainId.Create("validator", "one");

    [Fact]
    public async Task A_silo_refuses_a_connection_without_the_key_in_the_clusters_store()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using PostgreSqlServer? server = await PostgreSqlServer.StartAsync();
        Assert.SkipWhen(server is null, "PostgreSQL is not installed");
        Assert.Null(await ClusterTables.CreateAsync(server.Connection, token));
        using IHost silo = await StartAsync(server, token);
        using X509Certificate2 shared = await ClusterCertificate.LoadAsync(
            silo.Services.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.ClusterStorage));
        string pem = ClusterCertificate.CreatePem();
        using X509Certificate2 strangers = X509Certificate2.CreateFromPem(pem, pem);

        ILocalSiloDetails details = silo.Services.GetRequiredService<ILocalSiloDetails>();
        Assert.True(await IsAdmittedAsync(details.SiloAddress.Endpoint.Port, shared, shared.Thumbprint, token));
        foreach (int port in (int[])[details.SiloAddress.Endpoint.Port, details.GatewayAddress.Endpoint.Port])
        {
            Assert.False(await IsAdmittedAsync(port, strangers, shared.Thumbprint, token));
            Assert.False(await IsAdmittedAsync(port, null, shared.Thumbprint, token));

            // Without TLS it gets at most an alert, whose record has 7 bytes.
            using TcpClient plain = new();
            await plain.ConnectAsync(IPAddress.Loopback, port, token);
            await plain.GetStream().WriteAsync(new byte[64], token);
            Assert.InRange(await plain.GetStream().ReadAtLeastAsync(new byte[8], 8, false, token), 0, 7);
        }

        await silo.StopAsync(token);
    }

    [Fact]
    public async Task Two_silos_find_each_other_and_of_two_that_create_one_state_one_fails()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using PostgreSqlServer? server = await PostgreSqlServer.StartAsync();
        Assert.SkipWhen(server is null, "PostgreSQL is not installed");
        Assert.Contains("OrleansQuery", await ClusterStore.FindFaultAsync(OptionsOf(server), token), StringComparison.OrdinalIgnoreCase);

        // A second time, as after an upgrade.
        Assert.Null(await ClusterTables.CreateAsync(server.Connection, token));
        Assert.Null(await ClusterTables.CreateAsync(server.Connection, token));
        Assert.Null(await ClusterStore.FindFaultAsync(OptionsOf(server), token));

        using IHost one = await StartAsync(server, token);
        using IHost two = await StartAsync(server, token);
        Assert.Equal(2, (await one.Services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true, token)).Count);

        IGrainStorage[] storages = [StorageOf(one), StorageOf(two)];
        for (int round = 0; round < 20; round++)
        {
            GrainId grain = GrainId.Create("validator", $"{round}");
            bool[] created = await Task.WhenAll(Enumerable.Range(0, 8).Select(writer => TryWriteAsync(storages[writer % 2], grain, new GrainState<LedgerState>(new LedgerState()))));
            Assert.Single(created, success => success);
        }

        GrainState<LedgerState> state = new(new LedgerState { Watermarks = [1, 2, 3, 4, 5, 6] });
        await storages[0].WriteStateAsync(GrainStates.Ledger, Grain, state);
        GrainState<LedgerState> read = new();
        await storages[1].ReadStateAsync(GrainStates.Ledger, Grain, read);
        Assert.Equal((state.ETag, 6UL), (read.ETag, read.State!.Watermarks[5]));
        await storages[1].WriteStateAsync(GrainStates.Ledger, Grain, read);
        Assert.False(await TryWriteAsync(storages[0], Grain, state));
        await storages[1].ClearStateAsync(GrainStates.Ledger, Grain, read);
        Assert.False(await TryWriteAsync(storages[0], Grain, state));
        await CheckLedgersShareWritesAsync(server, storages, token);
        await CheckTailsAsync(server, storages, token);

        // The migration finds a record whose key names no rollup.
        string unnamed = $"{default(Address)}";
        Assert.True(await TryWriteAsync(storages[0], GrainId.Create("validator", unnamed), new(new LedgerState())));
        Assert.Contains(unnamed, await PostgreSqlProviders.ListLedgersAsync(one.Services, OptionsOf(server), token));
        await two.StopAsync(token);
        await one.StopAsync(token);
    }

    [Theory]
    [InlineData("Host=db;Password='a;b'", 16)]
    [InlineData("Host=db;Password='a;b';Max Auto Prepare=0", 0)]
    [InlineData("maxautoprepare=0;Host=db;Password='a;b';", 0)]
    public void Statements_are_prepared_unless_the_operator_says_otherwise(string connection, int prepared)
    {
        NpgsqlConnectionStringBuilder used = PostgreSqlHosts.SettingsOf(connection, TimeSpan.FromSeconds(1));
        Assert.Equal((prepared, "db", "a;b"), (used.MaxAutoPrepare, used.Host, used.Password));
    }

    private static async Task CheckLedgersShareWritesAsync(
        PostgreSqlServer server, IGrainStorage[] storages, CancellationToken token)
    {
        GrainId[] members =
        [
            .. Enumerable.Range(1, 16).Select(static member => GrainId.Create(
                "validator", GrainKeys.Of(default(Address), Address.Parse($"0x{member:x40}")))),
        ];
        GrainState<LedgerState>[] states = [.. members.Select(static _ => new GrainState<LedgerState>(new()))];
        await Task.WhenAll(members.Zip(states, (member, state) => TryWriteAsync(storages[0], member, state)));

        // Another activation of one member has written since, and one member's write is asked for twice.
        Assert.True(await TryWriteAsync(storages[1], members[3], new(new LedgerState(), states[3].ETag)));
        GrainState<LedgerState> twin = new(new LedgerState { TermsFrom = 2 }, states[5].ETag);
        Array.ForEach(states, static state => state.State = new LedgerState { TermsFrom = 1 });

        // The first statement waits for this lock, so the others gather however fast the machine is.
        await using NpgsqlDataSource database = NpgsqlDataSource.Create(server.Connection);
        await using NpgsqlConnection holder = await database.OpenConnectionAsync(token);
        await using NpgsqlTransaction held = await holder.BeginTransactionAsync(token);
        await using NpgsqlCommand hold = new("LOCK OrleansStorage", holder);
        await hold.ExecuteNonQueryAsync(token);
        Task<bool>[] writes =
        [
            .. members.Zip(states, (member, state) => TryWriteAsync(storages[0], member, state)),
            TryWriteAsync(storages[0], members[5], twin),
        ];
        await held.CommitAsync(token);
        bool[] written = await Task.WhenAll(writes);
        Assert.Equal((15, false, true), (written.Count(static one => one), written[3], written[5] != written[^1]));
        GrainState<LedgerState> read = new();
        await storages[1].ReadStateAsync(GrainStates.Ledger, members[5], read);
        Assert.Equal(written[5] ? (states[5].ETag, 1UL) : (twin.ETag, 2UL), (read.ETag, read.State!.TermsFrom));
        await using NpgsqlCommand transactions = database.CreateCommand(
            "SELECT count(DISTINCT xmin::text) FROM OrleansStorage WHERE GrainIdExtensionString = ANY($1)");
        transactions.Parameters.AddWithValue(
            members.Where(member => member != members[3]).Select(static one => one.Key.ToString()).ToArray());
        Assert.InRange((long)(await transactions.ExecuteScalarAsync(token))!, 1, 2);
    }

    /// <summary>Tallies that grow, shrink and change at any place read back whole. One that grows logs little.</summary>
    private static async Task CheckTailsAsync(
        PostgreSqlServer server, IGrainStorage[] storages, CancellationToken token)
    {
        Random random = new(1);
        GrainId chunk = GrainId.Create("chunk", "tails");
        GrainState<TallyState> tally = new(new TallyState { Proposals = [Noise(100_000)] });
        await storages[0].WriteStateAsync(GrainStates.Tally, chunk, tally);
        TallyState state = tally.State!;
        await using NpgsqlDataSource database = NpgsqlDataSource.Create(server.Connection);
        await using NpgsqlCommand logged = database.CreateCommand("SELECT (pg_current_wal_lsn() - '0/0')::bigint");
        long before = (long)(await logged.ExecuteScalarAsync(token))!;
        state.Certificates.Add(Noise(300));
        await storages[0].WriteStateAsync(GrainStates.Tally, chunk, tally);
        Assert.InRange((long)(await logged.ExecuteScalarAsync(token))! - before, 300, 50_000);

        Action[] changes =
        [
            static () => { },
            () => state.Views = [Noise(random.Next(600))],
            () => state.Certificates = [Noise(random.Next(5_000))],
            () => state.Certificates = [],
            () => state.Proposals[0][^random.Next(1, Math.Min(400, state.Proposals[0].Length))] ^= 1,
            () => state.Proposals = [Noise(random.Next(2, 6_000))],
        ];
        for (int round = 0; round < 200; round++)
        {
            GrainState<TallyState> read = new();
            await storages[1].ReadStateAsync(GrainStates.Tally, chunk, read);
            Assert.Equal(JsonSerializer.Serialize(state), JsonSerializer.Serialize(read.State));
            changes[random.Next(changes.Length)]();
            await storages[round % 2].WriteStateAsync(GrainStates.Tally, chunk, tally);
        }

        byte[] Noise(int length)
        {
            byte[] bytes = new byte[length];
            random.NextBytes(bytes);
            return bytes;
        }
    }

    /// <summary>Whether a port of a silo goes on with a connection, and sends Orleans' preamble.</summary>
    private static async Task<bool> IsAdmittedAsync(
        int port, X509Certificate2? own, string server, CancellationToken token)
    {
        using TcpClient client = new();
        await client.ConnectAsync(IPAddress.Loopback, port, token);
        await using SslStream tls =
            new(client.GetStream(), false, (_, remote, _, _) => remote?.GetCertHashString() == server);
        try
        {
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "silo",
                    LocalCertificateSelectionCallback = (_, _, _, _, _) => own,
                },
                token);
            return await tls.ReadAsync(new byte[1], token) > 0;
        }
        catch (Exception refusal) when (refusal is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private static SiloOptions OptionsOf(PostgreSqlServer server) => new()
    {
        GrainStorage = GrainStorageKind.PostgreSql,
        StorageConnection = server.Connection,
        StorageTimeout = TimeSpan.FromMinutes(1),
        AdvertisedAddress = "127.0.0.1",
        SiloPort = SiloPorts.FindFree(),
        ClientPort = SiloPorts.FindFree(),
    };

    private static async Task<IHost> StartAsync(PostgreSqlServer server, CancellationToken cancellationToken)
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.AddPreconfCloud(OptionsOf(server)));
        IHost host = builder.Build();
        await host.StartAsync(cancellationToken);
        return host;
    }

    private static IGrainStorage StorageOf(IHost host) => host.Services.GetRequiredKeyedService<IGrainStorage>(GrainStates.Storage);

    private static async Task<bool> TryWriteAsync(IGrainStorage storage, GrainId grain, GrainState<LedgerState> state)
    {
        try
        {
            await storage.WriteStateAsync(GrainStates.Ledger, grain, state);
            return true;
        }
        catch (InconsistentStateException)
        {
            return false;
        }
    }
}
