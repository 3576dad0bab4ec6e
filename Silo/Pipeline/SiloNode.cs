using System.Diagnostics.Metrics;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Node;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Network.Node;
using Cloud.Replica.Node;
using Cloud.Silo.Adapters;
using Cloud.Silo.Clustering;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Pipeline;

/// <summary>Ties the committee's duties to a silo's life: opens the replica, and starts and stops them.</summary>
/// <remarks>The duties run one turn at a time, on a scheduler of their own; in a simulation on the silo's.</remarks>
public sealed partial class SiloNode : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    private readonly IServiceProvider _services;
    private readonly ISyncStatus _sync;
    private readonly DutyRunner _runner;
    private readonly SiloDuties _duties;
    private readonly LocalReplica _local;

    // A field, because Orleans itself does not keep it alive.
    private readonly SiloFeed _feed;
    private volatile bool _waitsForSilo;

    internal SiloNode(IServiceProvider services)
    {
        _services = services;
        TransportPorts transport = services.GetRequiredService<TransportPorts>();
        _sync = transport.Sync;
        _runner = services.GetRequiredService<DutyRunner>();
        Name = services.GetRequiredService<ILocalSiloDetails>().Name;
        Grains = services.GetRequiredService<RollupGrains>();
        _duties = services.GetRequiredService<SiloDuties>();
        _local = services.GetRequiredService<LocalReplica>();
        Residents = services.GetRequiredService<Residents>();
        Turns = services.GetRequiredService<SiloTurns>();
        _feed = new SiloFeed(
            services.GetRequiredService<FeedReceiver>(), transport.Membership, _local,
            services.GetService<PeerNetwork>()?.Router);
        Meter? meter = SiloMeter.Of(services);
        meter?.CreateObservableGauge(
            "preconf.validators.awake",
            () => Residents.Validators.Count,
            "{validator}",
            "Validators that sign in this process");
        meter?.CreateObservableCounter(
            "preconf.evm.exceptions",
            () => _local.Started?.EvmExceptions ?? 0,
            "{exception}",
            "Exceptions of the EVM while blocks were built");
    }

    /// <summary>Name of the silo.</summary>
    public string Name { get; }

    /// <summary>The process's replica.</summary>
    /// <exception cref="InvalidOperationException">The silo has not started.</exception>
    public ReplicaNode Replica => _local.Node;

    /// <summary>Whether the replica has had, once since the start, what others know of the running slots.</summary>
    public bool HasCaughtUp => _sync.HasCaughtUp;

    internal Residents Residents { get; }

    internal SiloTurns Turns { get; }

    /// <summary>Whether it is a gateway that has started before any silo. Its duties begin with the first.</summary>
    internal bool WaitsForSilo => _waitsForSilo;

    /// <summary>The validators that sign in this silo now.</summary>
    internal IEnumerable<Address> Validators => Residents.Validators.Keys;

    internal RollupGrains Grains { get; }

    /// <summary>Whether a slot's proposer works in this silo.</summary>
    internal bool Proposes(ulong slot) => Residents.Proposers.Any(duty => duty.Slot == slot);

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        ArgumentNullException.ThrowIfNull(lifecycle);

        // The replica stands before any grain can be called; the loops start when grains can.
        lifecycle.Subscribe(
            nameof(SiloNode), ServiceLifecycleStage.RuntimeGrainServices, OpenAsync, _ => Task.CompletedTask);
        lifecycle.Subscribe(nameof(SiloNode), ServiceLifecycleStage.Active + 1, StartAsync, _duties.StopAsync);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Turns.StopAsync();
        Residents.Dispose();
    }

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        // In a simulation this is the silo's scheduler. A real silo starts on the thread pool.
        TaskScheduler turns = TaskScheduler.Current == TaskScheduler.Default
            ? new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler
            : TaskScheduler.Current;
        _local.Started = await _services.GetRequiredService<ReplicaOpener>()(_services, cancellationToken);
        Replica.Trace(_services.GetRequiredService<Spans>());
        Turns.Open(turns);
        _runner.Failures.PublishZeros();
    }

    private Task StartAsync(CancellationToken cancellationToken)
    {
        _duties.Connect();
        Turns.StartInTurn(DutyKind.Startup, null, BeginAsync);
        return Task.CompletedTask;
    }

    private async Task BeginAsync()
    {
        if (!HasGrains())
        {
            _waitsForSilo = true;
            LogAlone(_services.GetRequiredService<ILogger<SiloNode>>());
            await _runner.RetryAsync(
                DutyKind.Startup, null, RetryPolicy.Forever, _ => Task.FromResult(HasGrains()), Turns.Stopped);
            _waitsForSilo = false;
        }

        _services.GetRequiredService<GrainSlotTallies>().Feed = Grains.Factory.CreateObjectReference<ISiloFeed>(_feed);
        _duties.Start();
    }

    /// <summary>Whether any process hosts the grains. A gateway hosts none, and may have started first.</summary>
    private bool HasGrains()
    {
        try
        {
            _ = Grains.Publisher();
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    [LoggerMessage(6, LogLevel.Warning, "No silo of the cluster is there yet; this gateway waits for one")]
    private static partial void LogAlone(ILogger logger);
}
