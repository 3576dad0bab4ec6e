using System.Diagnostics.Metrics;
using Cloud.Grains.Attesting;
using Cloud.Grains.Batches;
using Cloud.Grains.Committees;
using Cloud.Grains.Duties;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Publishing;
using Cloud.Grains.Signing;
using Cloud.Grains.Validators;
using Cloud.Replica.Node;
using Cloud.Replica.Work;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.L1Events;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Feed;

/// <summary>One silo's part in the pipeline: opens the replica, and runs the parts that feed it, attest with the validators that are here, and pass on what it finds.</summary>
/// <remarks>Their code runs one turn at a time, on a scheduler of its own; in a simulation on the silo's.</remarks>
public sealed partial class SiloNode : ILifecycleParticipant<ISiloLifecycle>, ISiloStatusListener, IAsyncDisposable
{
    internal const string MeterName = "PreconfCloud.Silo";

    private readonly ReplicaOpener _open;
    private readonly IValidatorKeys _keys;
    private readonly IL1 _l1;
    private readonly PublisherPresence _publisher;
    private readonly IServiceProvider _services;
    private readonly TransactionGossip _gossip;
    private readonly Peers _peers;
    private readonly ValidatorSpread _spread;

    private readonly List<Task> _loops = [];

    // Orleans itself does not keep it alive.
    private FeedReceiver? _receiver;
    private SlotHeartbeat? _heartbeat;

    /// <summary>Makes the silo's part; it starts with the silo.</summary>
    /// <param name="rollup">The rollup.</param>
    /// <param name="options">What this process decides by itself.</param>
    /// <param name="open">Gives the replica.</param>
    /// <param name="grains">Where grains are.</param>
    /// <param name="committees">Known committees.</param>
    /// <param name="keys">The validators' keys.</param>
    /// <param name="l1">L1.</param>
    /// <param name="publisher">Whether the publisher's grain is here.</param>
    /// <param name="work">Where signatures are checked.</param>
    /// <param name="silo">The silo.</param>
    /// <param name="time">The clock.</param>
    /// <param name="services">Where the streams are.</param>
    /// <param name="logger">The log.</param>
    public SiloNode(
        RollupSettings rollup,
        PipelineOptions options,
        ReplicaOpener open,
        IGrainFactory grains,
        CommitteeCache committees,
        IValidatorKeys keys,
        IL1 l1,
        PublisherPresence publisher,
        IWorkRunner work,
        ILocalSiloDetails silo,
        TimeProvider time,
        IServiceProvider services,
        ILogger<SiloNode> logger)
    {
        ArgumentNullException.ThrowIfNull(rollup);
        ArgumentNullException.ThrowIfNull(silo);
        _open = open;
        _keys = keys;
        _l1 = l1;
        _publisher = publisher;
        _services = services;
        DutyRunner duties = services.GetRequiredService<DutyRunner>();
        Context = new SiloContext(silo.Name, rollup, options, rollup.GrainsOf(grains), committees, duties, time, logger)
        {
            Alarms = services.GetRequiredService<AlarmRegistry>(),
        };
        Certificates = new CertificateBook(Context, Residents, Locks = new LockVoter(Context, Residents, work), work);
        Grounds = new LockGrounds(Context, Certificates, Locks);
        Attester = new SiloAttester(Context, Residents, Certificates, work);
        _peers = new Peers(Context);
        _spread = new ValidatorSpread(Context, Residents, keys, silo.SiloAddress);
        Streams = new FeedSender(Context, _peers, services);
        L1 = new L1Follower(Context, Residents, l1);
        Batches = rollup.Batches is { } batches ? new SiloBatches(Context, batches, _peers, work) : null;
        _gossip = new TransactionGossip(Context, Streams, _peers, Batches);
        Follower = new ReplicaFollower(Context, Residents, _gossip);
        Meter? meter = services.GetService<IMeterFactory>()?.Create(MeterName);
        meter?
            .CreateObservableGauge("preconf.validators.awake", () => Residents.Validators.Count, "{validator}", "Validators that sign in this process");
        meter?.CreateObservableCounter(
            "preconf.evm.exceptions",
            () => Context.StartedReplica?.EvmExceptions ?? 0,
            "{exception}",
            "Exceptions of the EVM while blocks were built");
    }

    /// <summary>Name of the silo.</summary>
    public string Name => Context.Name;

    /// <summary>The process's replica.</summary>
    /// <exception cref="InvalidOperationException">The silo has not started.</exception>
    public ReplicaNode Replica => Context.Replica;

    /// <summary>Whether the replica has had, once since the start, what the cluster knows of the running slots.</summary>
    public bool HasCaughtUp => Context.Options.IsAlone || _heartbeat is { HasCaughtUp: true };

    internal SiloContext Context { get; }

    /// <summary>Whether another process of the cluster is there.</summary>
    internal bool HasPeers => _peers.All.Any();

    internal Residents Residents { get; } = new();

    internal CertificateBook Certificates { get; }

    internal LockVoter Locks { get; }

    internal LockGrounds Grounds { get; }

    internal SiloAttester Attester { get; }

    /// <summary>Null where the rollup has no certified batches.</summary>
    internal SiloBatches? Batches { get; }

    internal FeedSender Streams { get; }

    internal L1Follower L1 { get; }

    internal ReplicaFollower Follower { get; }

    internal RollupGrains Grains => Context.Grains;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        ArgumentNullException.ThrowIfNull(lifecycle);

        // The replica stands before any grain can be called; the loops start when grains can.
        lifecycle.Subscribe(nameof(SiloNode), ServiceLifecycleStage.RuntimeGrainServices, OpenAsync, _ => Task.CompletedTask);
        lifecycle.Subscribe(nameof(SiloNode), ServiceLifecycleStage.Active + 1, StartAsync, StopAsync);
    }

    /// <inheritdoc/>
    public void SiloStatusChangeNotification(SiloAddress updatedSilo, SiloStatus status)
    {
        if (status.IsTerminating())
        {
            if (_services.GetService<ISiloStatusOracle>()?.TryGetSiloName(updatedSilo, out string? name) == true)
            {
                _peers.Forget(name);
            }

            _heartbeat?.Hurry();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Context.StopAsync();
        Residents.Dispose();
        Context.Dispose();
    }

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        // In a simulation this is the silo's scheduler; a real silo starts on the thread pool and gets one that runs a turn at a time.
        TaskScheduler turns = TaskScheduler.Current == TaskScheduler.Default ? new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler : TaskScheduler.Current;
        Context.Open(await _open(_services, cancellationToken), turns, _services.GetService<IDepartures>());
    }

    private Task StartAsync(CancellationToken cancellationToken)
    {
        if (_services.GetService<IDepartures>() is not null)
        {
            // Orleans puts stack traces into its refusals when a silo dies. The first one loads its symbols, which takes a tenth of a second: better now.
            _ = Environment.StackTrace;
        }

        _receiver = new FeedReceiver(Context, Attester, Certificates, Locks, Streams, Batches?.Certified);
        Replica.Connect(new FeedSource(Context, _l1, Attester.Attested));
        Context.StartInTurn(DutyKind.Startup, null, () => BeginAsync(_receiver));
        return Task.CompletedTask;
    }

    private async Task BeginAsync(FeedReceiver receiver)
    {
        if (!HasGrains())
        {
            LogAlone(Context.Logger);
            await Context.Duties.RetryAsync(
                DutyKind.Startup, null, RetryPolicy.Forever, _ => Task.FromResult(HasGrains()), Context.Stopped);
        }

        if (!Context.Options.IsAlone)
        {
            Context.Duties.Start(DutyKind.Startup, null, () => receiver.SubscribeAsync(Context.Stopped));
        }

        _heartbeat = new SlotHeartbeat(Context, Residents, Attester, Certificates, Locks, _keys, _publisher, _peers, _spread, Grains.Factory.CreateObjectReference<ISiloFeed>(receiver));
        Loop(DutyKind.Heartbeat, _heartbeat.RunAsync);
        _services.GetService<ISiloStatusOracle>()?.SubscribeToSiloStatusEvents(this);
        if (_services.GetService<IDepartures>() is { } departures)
        {
            Loop(DutyKind.Probe, new PeerWatch(Context, _peers, departures).RunAsync);
        }

        if (Context.Options.SpreadsValidators)
        {
            Loop(DutyKind.Rebalance, cancellationToken => _spread.RunAsync(() => HasCaughtUp, cancellationToken));
        }

        Loop(DutyKind.FollowL1, L1.RunAsync);
        Loop(DutyKind.FollowReplica, Follower.RunAsync);
        if (Context.Options.ResendTransactionsAfter > TimeSpan.Zero)
        {
            Loop(DutyKind.Rebroadcast, _gossip.RunAsync);
        }

        if (Batches is not null)
        {
            Loop(DutyKind.Batch, Batches.RunAsync);
        }

        // Publications that a process left behind when it died go on at once, and not with the next one.
        Context.Duties.Start(DutyKind.Activate, null, () => Grains.Publisher().Wake());
    }

    /// <summary>Whether any process of the cluster hosts the pipeline's grains. A gateway hosts none, and may have started first.</summary>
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

    private async Task StopAsync(CancellationToken cancellationToken)
    {
        await Context.StopAsync();

        // Whoever stops the silo disposes of the replica next, which the loops still ask.
        Task loops;
        lock (_loops)
        {
            loops = Task.WhenAll(_loops);
        }

        await loops.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Replica.Connect(null);
    }

    /// <summary>Runs a loop until the silo stops, and restarts it when it fails.</summary>
    private void Loop(DutyKind kind, Func<CancellationToken, Task> body)
    {
        DutyRunner duties = Context.Duties;
        Task loop = duties.RunAsync(
            kind, null, () => duties.RetryAsync(kind, null, RetryPolicy.Forever, RunAsync, Context.Stopped));
        lock (_loops)
        {
            _loops.Add(loop);
        }

        async Task<bool> RunAsync(int attempt)
        {
            await body(Context.Stopped);
            return false;
        }
    }

    [LoggerMessage(6, LogLevel.Warning, "No silo of the cluster is there yet; this gateway waits for one")]
    private static partial void LogAlone(ILogger logger);
}
