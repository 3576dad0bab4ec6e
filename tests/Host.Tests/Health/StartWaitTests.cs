using Cloud.Deployment.Genesis;
using Cloud.Duties.Alarms;
using Cloud.Execution.Pool;
using Cloud.Execution.Processing;
using Cloud.Fleet;
using Cloud.Host.Tests.Fleet;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Replica.Statuses;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo;
using Cloud.Silo.Health;
using Cloud.Silo.Hosting;
using Cloud.Testing;
using Cloud.Testing.L1;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Host.Tests.Health;

/// <summary>A replica at block 0 that nothing moves.</summary>
public sealed class StartWaitTests : IAsyncLifetime
{
    private static readonly TestAccount Account = TestAccount.Of(0);

    private readonly string _folder = Directory.CreateTempSubdirectory("start").FullName;
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(1));
    private readonly InstantTime _time = new();
    private ReplicaNode _replica = null!;

    public async ValueTask InitializeAsync()
    {
        TimeSpan block = TimeSpan.FromSeconds(2);
        DateTimeOffset start = DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds());
        GenesisConfig genesis = new()
        {
            Chain = new ChainConfig { ChainId = 901 },
            Rollup = Account.Address,
            Timing = ConsensusTiming.WithDefaults(TimingProfile.Continuous, start, 6 * block, block, block),
            Committee = new CommitteeRules(32, 1, 2, 2),
            Validators = [Account.Address],
            Accounts = [new GenesisAccount(Account.Address, ulong.MaxValue)],
        };
        _replica = await ReplicaNode.OpenAsync(genesis, new ReplicaOptions
        {
            DataFolder = Path.Combine(_folder, "replica"),
            Pool = new PoolOptions { Lifetime = TimeSpan.FromMinutes(3) },
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _replica.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(true, "planted")]
    [InlineData(false, "a blob is missing")]
    public async Task The_wait_for_a_sync_ends_with_the_cause_when_it_fails_or_is_stuck(bool fails, string cause)
    {
        AlarmRegistry alarms = new(_time);
        await _replica.BeginSyncAsync(Path.Combine(_folder, "promises"));
        if (fails)
        {
            _replica.Fail(new IOException(cause));
        }
        else
        {
            alarms.Raise(SyncRules.Stuck, cause);
        }

        RollupStartException end = await Assert.ThrowsAsync<RollupStartException>(
            () => SyncWatch.WaitAsync(_replica, alarms, _time, _limit.Token));
        Assert.Contains(cause, end.What, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Handed_over_transactions_say_what_they_wait_for_and_are_dropped_after_their_lifetime()
    {
        // Its sender got its funds in one of the blocks that do not come.
        Transaction waiting = HostApi.Transfer(TestAccount.Of(99), 901);
        HandedOverPool pool = new(Block: 5, [new(waiting.Raw.ToArray(), null)]);
        List<string> lines = [];

        Assert.Equal(0, await pool.SubmitAsync(_replica, _folder, lines.Add, _time, _limit.Token));

        Assert.Contains("the chain is at block 0, and had reached block 5", lines[0], StringComparison.Ordinal);
        string reason = Assert.IsType<TransactionStatus.Dropped>(_replica.FindReport(waiting.Hash)?.Status).Reason;
        Assert.EndsWith("the chain has stayed below block 5", reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 3600, HealthStatus.Unhealthy)]
    [InlineData(true, -3600, HealthStatus.Healthy)]
    [InlineData(false, 3600, HealthStatus.Healthy)]
    public async Task Without_L1_a_node_is_ready_only_with_a_block_from_after_its_start(
        bool startsWithoutL1, int blockAge, HealthStatus status)
    {
        using RollupL1 l1 = new(
            L1Client.Create(new L1Options { Endpoints = [new Uri("http://127.0.0.1:1")] }, _time),
            null,
            new BlobArchive(new FolderStore(Path.Combine(_folder, "blobs")), null),
            new RollupL1Options
            {
                Watcher = new WatcherOptions { Rollup = Account.Address, GenesisHash = default },
                Context = _replica.Genesis.Context,
                Clock = new RollupClock(0, 12, 32, 2, 2, 2),
                StartsWithoutL1 = startsWithoutL1,
            },
            _time);
        RestorePause pause = new(_replica.Timetable.Consensus, signFrom: 0);
        DateTimeOffset start = _replica.Genesis.Timing.Genesis.AddSeconds(blockAge);
        SyncWatch watch = new(_replica, l1, new(_time), static () => null, pause, static () => false, start)
        {
            WaitsForSilo = static () => false,
        };

        await watch.PollAsync(_limit.Token);

        Assert.Equal(status, (await watch.CheckHealthAsync(new HealthCheckContext(), _limit.Token)).Status);
    }

    [Fact]
    public async Task A_hosted_rollup_is_started_again_also_after_a_failure_to_report_its_failure()
    {
        TaskCompletionSource again = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int reports = 0;
        RollupHostOptions options = new()
        {
            // A file is in the place of its folder.
            DataFolder = Path.Combine(_folder, "file", "data"),
            Plan = PreconfCloudOptions.Quick,
            Payer = LocalL1.Rich,
            Listen = "http://127.0.0.1:0",
            Progress = line => _ = !line.StartsWith("does not run", StringComparison.Ordinal)
                || (++reports > 1 ? again.TrySetResult() : throw new IOException("planted")),
        };
        await File.WriteAllTextAsync(Path.Combine(_folder, "file"), "", _limit.Token);
        using SemaphoreSlim starts = new(1);
        await using HostedRollup rollup = new("one", options, starts);

        rollup.Start();

        await again.Task.WaitAsync(_limit.Token);
    }
}
