using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.L1.Client;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Silo;
using Cloud.Silo.Health;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Cloud.Testing.Clusters;
using Cloud.Testing.L1;

namespace Cloud.Testing;

/// <summary>A whole chain in this process: an L1 with the contracts, a committee, silo, replica, publisher, keeper, prover, follower and gateway.</summary>
/// <remarks>
/// On an L1 of its own the chain lives as long as the process: its clock stands still in between, so that a restart, also after a kill, goes on where it was and no slot is missed.
/// On another L1 the real clock counts.
/// </remarks>
public sealed class PreconfCloud : IAsyncDisposable
{
    // The keeper draws a committee and the next slot begins within these. A chain that needs longer has stopped.
    private const int SlotsAfterJump = 6;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private readonly PreconfCloudOptions _options;
    private readonly bool _isTemporary;
    private readonly DevNetL1? _l1;
    private RollupHost? _host;
    private bool _isDisposed;

    private PreconfCloud(PreconfCloudOptions options)
    {
        _options = options;
        _isTemporary = options.DataFolder is null;
        _l1 = options.L1 is null ? new DevNetL1(options.Progress) { Habits = options.L1Habits } : null;
        DataFolder = options.DataFolder ?? Directory.CreateTempSubdirectory("preconf-cloud-").FullName;
    }

    /// <summary>The process that runs the chain.</summary>
    public RollupHost Host => _host!;

    /// <summary>The silos behind <see cref="Host"/>; null without <see cref="PreconfCloudOptions.Silos"/>.</summary>
    public SiloCluster? Cluster { get; private set; }

    /// <summary>Everything that survives a restart.</summary>
    public string DataFolder { get; }

    /// <summary>Whether this process serves users; a silo of a cluster only answers health checks and gives metrics.</summary>
    public bool IsGateway => Host.IsGateway;

    /// <summary>The gateway's address: dashboard, REST.</summary>
    public Uri Address => Host.Address;

    /// <summary>Ethereum JSON-RPC over HTTP.</summary>
    public Uri RpcUrl => Host.RpcUrl;

    /// <summary>Ethereum JSON-RPC over WebSocket.</summary>
    public Uri WebSocketUrl => Host.WebSocketUrl;

    /// <summary>Accounts with money on the chain.</summary>
    public ImmutableArray<TestAccount> Accounts { get; private set; } = [];

    /// <summary>The rollup as it stands on L1.</summary>
    public RollupDeployment Deployment => Host.Deployment;

    /// <summary>Chain id of the L2.</summary>
    public ulong ChainId => Host.ChainId;

    /// <summary>What runs the rollup.</summary>
    public RollupNode Node => Host.Node;

    /// <summary>The process's replica.</summary>
    public ReplicaNode Replica => Host.Replica;

    /// <summary>L1 as this chain sees it.</summary>
    public IL1Client L1Client => Host.L1Client;

    /// <summary>The L1 of its own; null on another one.</summary>
    public LocalL1? L1 => _l1?.Chain;

    /// <summary>Fails requests to L1; null where that was not asked for.</summary>
    public L1FaultProxy? L1Faults { get; private set; }

    /// <summary>The clock by which slots are counted.</summary>
    public TimeProvider Clock => Host.Clock;

    /// <summary>The host's services.</summary>
    public IServiceProvider Services => Host.Services;

    /// <summary>A chain is the process that runs it.</summary>
    /// <param name="cloud">The chain.</param>
    public static implicit operator RollupHost(PreconfCloud cloud) => cloud?.Host!;

    /// <summary>Starts a chain, or goes on with the one in the data folder.</summary>
    /// <param name="options">How it is set up; null for a short-lived one.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <returns>The chain, which takes transactions; to be disposed.</returns>
    /// <exception cref="PreconfCloudException">L1 does not work as it must, or has another rollup.</exception>
    /// <exception cref="StorageException">The data folder is in use, damaged, full, or of another rollup.</exception>
    public static async Task<PreconfCloud> StartAsync(PreconfCloudOptions? options = null, CancellationToken cancellationToken = default)
    {
        if (options is { Silos: < 0 } or { Silos: > 0, DataFolder: not null })
        {
            throw new ArgumentException("Silos must be 0, or above 0 without a DataFolder.", nameof(options));
        }

        PreconfCloud cloud = new(options ?? new PreconfCloudOptions());
        try
        {
            await cloud.OpenAsync(cancellationToken).ConfigureAwait(false);
            return cloud;
        }
        catch (Exception exception)
        {
            await cloud.DisposeAsync().ConfigureAwait(false);
            if (exception is RollupStartException refused)
            {
                throw new PreconfCloudException(refused.What, refused.Remedy, refused.InnerException);
            }

            throw;
        }
    }

    /// <summary>Waits until a transaction has reached a rung.</summary>
    /// <typeparam name="TStatus">The rung, such as <see cref="TransactionStatus.Checkpointed"/>; a higher one does as well.</typeparam>
    /// <param name="transaction">The transaction.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What is known of its way.</returns>
    /// <exception cref="InvalidOperationException">It was dropped.</exception>
    public Task<TransactionReport> WaitForAsync<TStatus>(Hash256 transaction, CancellationToken cancellationToken = default)
        where TStatus : TransactionStatus => Replica.WaitForAsync<TStatus>(transaction, cancellationToken);

    /// <summary>Waits until everything that was accepted is on L1, then moves both chains' clocks forward. No promise is broken by it.</summary>
    /// <remarks>It returns when the newest block has the new time, or after six slots if the chain may idle.</remarks>
    /// <param name="by">By how much.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="InvalidOperationException">The chain is on an L1 that is not its own.</exception>
    /// <exception cref="TimeoutException">The clocks have moved, and no block has come in six slots.</exception>
    public async Task AdvanceTimeAsync(TimeSpan by, CancellationToken cancellationToken = default)
    {
        if (_l1 is null)
        {
            throw new InvalidOperationException("Time can be moved only on a chain with an L1 of its own.");
        }

        await SettleAsync(cancellationToken).ConfigureAwait(false);
        await QuietMoment.WaitAsync(Replica, Clock, cancellationToken).ConfigureAwait(false);
        await _l1.AdvanceAsync(by, cancellationToken).ConfigureAwait(false);

        // Until the node has read L1 at the new time, it knows neither the rules nor the committee of the next block.
        ulong now = (ulong)Clock.GetUtcNow().ToUnixTimeSeconds();
        TimeSpan patience = Replica.Timetable.Consensus.Timing.Slot * SlotsAfterJump;
        long begun = TimeProvider.System.GetTimestamp();
        while (Replica.View.Latest.Header.Timestamp is var latest && latest < now && L1Faults is not { IsDead: true })
        {
            if (TimeProvider.System.GetElapsedTime(begun) >= patience)
            {
                if (TimeSpan.FromSeconds(now - latest) < Replica.Options.LongestRest)
                {
                    return;
                }

                string causes = string.Join(' ', Host.Alarms.Active.Select(one => $"{one.Kind.Name}: {one.Cause}"));
                throw new TimeoutException(
                    $"The clocks have moved, but the chain has built no block in {SlotsAfterJump} slots. "
                    + (causes.Length > 0 ? causes : "No alarm is active, so the machine may be too busy."));
            }

            await Task.Delay(Poll, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until everything that was accepted is on L1.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task SettleAsync(CancellationToken cancellationToken = default) => Replica.SettleAsync(cancellationToken);

    /// <summary>Waits until the host is asked to stop, by Ctrl-C or the like.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task WaitForShutdownAsync(CancellationToken cancellationToken = default) => Host.WaitForShutdownAsync(cancellationToken);

    /// <summary>Stops everything. What is in the data folder stays, unless it is a temporary one.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        if (Cluster is { } cluster)
        {
            await cluster.CloseAsync().ConfigureAwait(false);
        }
        else if (_host is { } host)
        {
            await host.DisposeAsync().ConfigureAwait(false);
        }

        if (L1Faults is { } faults)
        {
            await faults.DisposeAsync().ConfigureAwait(false);
        }

        if (_isTemporary && Directory.Exists(DataFolder))
        {
            Directory.Delete(DataFolder, recursive: true);
        }
    }

    private RollupPlan DefaultPlan() => DevNetL1.PlanWith(
        _isTemporary ? PreconfCloudOptions.Quick : _l1 is not null ? DevNetL1.Plan : new RollupPlan(), _options.L1Habits);

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        RollupHostOptions host = new()
        {
            DataFolder = DataFolder,
            Plan = FundedAccounts.AddTo(_options.Plan ?? DefaultPlan(), _options.Accounts, _options.FundThroughInbox && _l1 is not null),
            Payer = _options.Payer ?? LocalL1.Rich,
            HasDefaultPayer = _options.Payer is null,
            L1 = _options.L1 is { } named ? [named, .. _options.L1Fallbacks] : [],
            OwnL1 = _l1,
            L1Beacon = _options.L1Beacon,
            L1Route = _options.WithL1Faults ? AddFaultsAsync : null,
            Listen = _options.Listen,
            Blobs = _options.Blobs,
            KeyPassword = _options.KeyPassword,
            FlashblockInterval = _options.FlashblockInterval,
            LogLevel = _options.LogLevel,
            Overrides = _options.Settings,
            Configure = _options.Configure,
            Progress = _options.Progress,
        };
        if (_options.Silos > 0)
        {
            Cluster = new SiloCluster(host, _options.SiloSettings);
            await Cluster.StartAsync(_options.Silos, cancellationToken).ConfigureAwait(false);
            RollupHost gateway = Cluster.Gateway;
            await SyncWatch.WaitAsync(gateway.Replica, gateway.Alarms, gateway.Clock, cancellationToken)
                .ConfigureAwait(false);
        }

        _host = Cluster?.Gateway ?? await RollupHost.StartAsync(host, cancellationToken).ConfigureAwait(false);
        if (_isTemporary)
        {
            L1?.StopSaving();
        }

        Accounts = await FundedAccounts.FindAsync(_host, _options.Accounts, _options.Progress, cancellationToken).ConfigureAwait(false);
        _options.Progress?.Invoke("running");
    }

    private async Task<Uri> AddFaultsAsync(Uri l1, CancellationToken cancellationToken)
    {
        L1Faults = await L1FaultProxy.StartAsync(new L1FaultProxyOptions { Target = l1 }, cancellationToken).ConfigureAwait(false);
        L1Faults.BlobBaseFee = _options.L1BlobBaseFee;
        return L1Faults.Address;
    }
}
