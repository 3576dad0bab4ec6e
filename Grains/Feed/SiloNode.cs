using System.Diagnostics.Metrics;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Batches;
using Cloud.Consensus.Cluster;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Proposing;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Grains.Adapters;
using Cloud.Grains.Committees;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Primitives;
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

    private readonly RollupSettings _rollup;
    private readonly PipelineOptions _options;
    private readonly CommitteeCache _committees;
    private readonly GrainValidators _validators;
    private readonly GrainChunkTallies _chunkTallies;
    private readonly GrainSlotTallies _slotTallies;
    private readonly GrainArchive _archive;
    private readonly GrainSlasher _slasher;
    private readonly Requests _requests;
    private readonly DutyRunner _duties;
    private readonly AlarmRegistry _alarms;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ReplicaOpener _open;
    private readonly IValidatorKeys _keys;
    private readonly IL1 _l1;
    private readonly GrainPublisher _publisher;
    private readonly IServiceProvider _services;
    private readonly TransactionGossip _gossip;
    private readonly Peers _peers;
    private readonly ValidatorSpread _spread;

    private readonly List<Task> _loops = [];

    // Orleans itself does not keep it alive.
    private SiloFeed? _receiver;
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
        _services = services;
        (_rollup, _options, _committees, _time, _logger) = (rollup, options, committees, time, logger);
        Name = silo.Name;
        Grains = rollup.GrainsOf(grains);
        _duties = services.GetRequiredService<DutyRunner>();
        _alarms = services.GetRequiredService<AlarmRegistry>();
        Turns = new SiloTurns(_duties);
        _requests = new Requests(options.CallTimeout, _duties.Failures, time, Turns.Stopped);
        _validators = new GrainValidators(Grains);
        _chunkTallies = new GrainChunkTallies(Grains);
        _slotTallies = new GrainSlotTallies(Grains, Name);
        _publisher = new GrainPublisher(Grains, publisher);
        _archive = new GrainArchive(Grains, Name);
        _slasher = new GrainSlasher(Grains, _duties, logger);
        Locks = new LockVoter(
            Residents, work, _rollup, Local, _committees, _slotTallies, _slasher, _requests, _duties, _time, _logger,
            Turns.Stopped);
        Certificates = new CertificateBook(Residents, Locks, work, _rollup, Local, _committees, _time, _logger);
        Grounds = new LockGrounds(
            Certificates, Locks, _rollup, Local, _committees, _validators, _slotTallies, _requests, _duties, _time);
        Attester = new SiloAttester(
            Residents, Certificates, work, _rollup, _options, Local, _committees, _chunkTallies, _slotTallies, _slasher,
            Turns, _requests, _duties, _alarms, _time, _logger, Turns.Stopped);
        _peers = new Peers(_options, Name, _duties, _time);
        _spread = new ValidatorSpread(Residents, keys, silo.SiloAddress, _rollup, _options, Name, Grains, _time);
        Streams = new FeedSender(_peers, services, _rollup, _options, Name, _duties);
        L1 = new L1Follower(Residents, l1, _rollup, Local);
        Batches = rollup.Batches is { } batches
            ? new SiloBatches(
                batches, _peers, work, _rollup, _options, Local, _committees, _validators, _slasher, Turns, _requests,
                _duties, _time, _logger)
            : null;
        _gossip = new TransactionGossip(Streams, _peers, Batches, _options, Local, _validators, _duties, _time);
        Follower = new ReplicaFollower(
            Residents, _gossip, _rollup, _options, Local, _chunkTallies, _archive, _slasher, _requests, _duties, _time,
            Turns.Stopped);
        Meter? meter = services.GetService<IMeterFactory>()?.Create(MeterName);
        meter?
            .CreateObservableGauge("preconf.validators.awake", () => Residents.Validators.Count, "{validator}", "Validators that sign in this process");
        meter?.CreateObservableCounter(
            "preconf.evm.exceptions",
            () => Local.Started?.EvmExceptions ?? 0,
            "{exception}",
            "Exceptions of the EVM while blocks were built");
    }

    /// <summary>Name of the silo.</summary>
    public string Name { get; }

    /// <summary>The process's replica.</summary>
    /// <exception cref="InvalidOperationException">The silo has not started.</exception>
    public ReplicaNode Replica => Local.Node;

    /// <summary>Whether the replica has had, once since the start, what the cluster knows of the running slots.</summary>
    public bool HasCaughtUp => _options.IsAlone || _heartbeat is { HasCaughtUp: true };

    internal LocalReplica Local { get; } = new();

    internal SiloTurns Turns { get; }

    /// <summary>Whether the silo may act; null where nobody could take over its work.</summary>
    internal Standstill? Standstill { get; private set; }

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

    internal RollupGrains Grains { get; }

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
        await Turns.StopAsync();
        Residents.Dispose();
        Turns.Dispose();
    }

    // What a validator's grain runs. Each is made in a turn of that grain, whose scheduler it keeps.

    internal Member NewMember(Address self, ISigningLedger ledger) =>
        new(self, ledger, Grounds, _rollup, _options, Local, _committees, _duties, _time);

    internal BatchSigner NewBatchSigner(SiloBatches batches, ISigningLedger ledger, IValidatorSigner key) =>
        new(batches, ledger, key, _rollup, _alarms, Turns.Stopped);

    internal BatchProducer NewBatchProducer(SiloBatches batches, ISigningLedger ledger, Address self) =>
        new(batches, ledger, self, _rollup, _options, Local, _committees, _validators, Turns, _requests, _duties, _time,
            _logger, Turns.Stopped);

    internal ProposerDuty NewProposer(Address self, ISigningLedger ledger, PublicationSender sender, ulong slot)
    {
        ProposerMessages messages =
            new(Streams, slot, _rollup, _options, Local, _chunkTallies, _slotTallies, _duties, _time, _logger);
        SlotPublication publication =
            new(ledger, sender, slot, _rollup, _options, Local, _chunkTallies, _slotTallies, _duties, _time);
        SlotTakeover takeover =
            new(ledger, messages, self, slot, _rollup, Local, _chunkTallies, _duties, _time, _logger);
        ParentSearch parentSearch = new(slot, _rollup, Local, _time, _logger);
        return new ProposerDuty(
            slot, self, ledger, messages, publication, takeover, parentSearch, Residents, Attester, Certificates,
            Follower, L1, _rollup, _options, Local, _duties, _time, _logger, Turns.Stopped);
    }

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        // In a simulation this is the silo's scheduler; a real silo starts on the thread pool and gets one that runs a turn at a time.
        TaskScheduler turns = TaskScheduler.Current == TaskScheduler.Default ? new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler : TaskScheduler.Current;
        Local.Started = await _open(_services, cancellationToken);
        Turns.Open(turns);
        _duties.Failures.PublishZeros();
        if (_services.GetService<IDepartures>() is { } departures)
        {
            Standstill = new Standstill(_options.PeerPatience, _time, departures.IsMemberAsync);
        }
    }

    private Task StartAsync(CancellationToken cancellationToken)
    {
        if (_services.GetService<IDepartures>() is not null)
        {
            // Orleans puts stack traces into its refusals when a silo dies. The first one loads its symbols, which takes a tenth of a second: better now.
            _ = Environment.StackTrace;
        }

        FeedReceiver receiver = new(
            Attester, Certificates, Locks, Batches?.Certified, _rollup, _options, Local, _committees, Turns, _duties,
            _time, _logger, Turns.Stopped);
        _receiver = new SiloFeed(receiver, Streams, Name, Local, _duties);
        Replica.Connect(new FeedSource(_l1, Attester.Attested, _rollup, _committees, _chunkTallies, _archive, _time));
        Turns.StartInTurn(DutyKind.Startup, null, () => BeginAsync(_receiver));
        return Task.CompletedTask;
    }

    private async Task BeginAsync(SiloFeed receiver)
    {
        if (!HasGrains())
        {
            LogAlone(_logger);
            await _duties.RetryAsync(
                DutyKind.Startup, null, RetryPolicy.Forever, _ => Task.FromResult(HasGrains()), Turns.Stopped);
        }

        if (!_options.IsAlone)
        {
            _duties.Start(DutyKind.Startup, null, () => receiver.SubscribeAsync(Turns.Stopped));
        }

        _slotTallies.Feed = Grains.Factory.CreateObjectReference<ISiloFeed>(receiver);
        _heartbeat = new SlotHeartbeat(
            Residents, Attester, Certificates, Locks, _keys, _publisher, _peers, _spread.Note, Standstill, _rollup,
            _options, Name, Local, _committees, _validators, _slotTallies, _duties, _time, Turns.Stopped);
        Loop(DutyKind.Heartbeat, _heartbeat.RunAsync);
        _services.GetService<ISiloStatusOracle>()?.SubscribeToSiloStatusEvents(this);
        if (_services.GetService<IDepartures>() is { } departures)
        {
            Loop(DutyKind.Probe,
                new PeerWatch(_peers, departures, Standstill!, _options, _duties, _time, Turns.Stopped).RunAsync);
        }

        if (_options.SpreadsValidators)
        {
            Loop(DutyKind.Rebalance, cancellationToken => _spread.RunAsync(() => HasCaughtUp, cancellationToken));
        }

        Loop(DutyKind.FollowL1, L1.RunAsync);
        Loop(DutyKind.FollowReplica, Follower.RunAsync);
        if (_options.ResendTransactionsAfter > TimeSpan.Zero)
        {
            Loop(DutyKind.Rebroadcast, _gossip.RunAsync);
        }

        if (Batches is not null)
        {
            Loop(DutyKind.Batch, Batches.RunAsync);
        }

        // Publications that a process left behind when it died go on at once, and not with the next one.
        _duties.Start(DutyKind.Activate, null, () => Grains.Publisher().Wake());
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
        await Turns.StopAsync();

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
        Task loop = _duties.RunAsync(
            kind, null, () => _duties.RetryAsync(kind, null, RetryPolicy.Forever, RunAsync, Turns.Stopped));
        lock (_loops)
        {
            _loops.Add(loop);
        }

        async Task<bool> RunAsync(int attempt)
        {
            await body(Turns.Stopped);
            return false;
        }
    }

    [LoggerMessage(6, LogLevel.Warning, "No silo of the cluster is there yet; this gateway waits for one")]
    private static partial void LogAlone(ILogger logger);
}
