using System.Collections.Immutable;
using Cloud.Consensus.Cluster;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Events;
using Cloud.Silo.Archiving;
using Cloud.Silo.Clustering;

namespace Cloud.Silo.Transports;

/// <summary>
/// The silos of one Orleans cluster. They gossip, keep in shared storage what a successor needs, watch each other, and
/// spread the validators among them.
/// </summary>
internal sealed class ClusteredTransport : IGossip, ISyncStatus, IMembership, IHandover, ISigningHost
{
    // One lost notice does not end a silo's standby.
    private const int StandbyBeats = 3;

    private readonly RollupSettings _rollup;
    private readonly PipelineOptions _options;
    private readonly string _name;
    private readonly LocalReplica _replica;
    private readonly ILogStore _logs;
    private readonly ClusterGuard? _guard;
    private readonly ArchiveLease? _lease;
    private readonly FlashblockCopies _copies;
    private readonly IPublisher _publisher;
    private readonly DutyScope _scope;
    private readonly IDeathNotices _deaths;
    private readonly ValidatorSpread? _spread;
    private readonly Peers _peers;
    private readonly GossipQueues _queues;
    private readonly StandbyNotices? _standby;
    private readonly FeedSender _streams;
    private readonly ProposalRelay _relay;
    private readonly TransactionGossip _gossip;

    // Both null in a cluster that leaves the detection of failures to Orleans.
    private readonly Standstill? _standstill;
    private readonly PeerWatch? _watch;

    private volatile bool _hasCaughtUp;

    public ClusteredTransport(
        RollupSettings rollup,
        PipelineOptions options,
        ILocalSiloDetails silo,
        LocalReplica replica,
        Residents residents,
        IValidators validators,
        IChunkTallies chunkTallies,
        ILogStore logs,
        IPublisher publisher,
        SiloTurns turns,
        DutyScope scope,
        IServiceProvider services,
        IDeathNotices deaths,
        IDepartures? departures = null,
        ValidatorSpread? spread = null,
        ClusterGuard? guard = null,
        ArchiveLease? lease = null)
    {
        _lease = lease;
        (_rollup, _options, _name, _replica, _guard) = (rollup, options, silo.Name, replica, guard);
        _logs = guard is null ? logs : new GuardedLogs(logs, guard);
        (_publisher, _scope, _deaths, _spread) = (publisher, scope, deaths, spread);
        _peers = new Peers(options, _name, scope.Time);
        _queues = new GossipQueues(
            _peers, message => AnchoredTransaction.IsNeeded(replica, message), options.Heartbeat * StandbyBeats, turns,
            scope);
        _streams = new FeedSender(_queues, services, rollup, _name, scope.Runner);
        _copies = new FlashblockCopies(chunkTallies, options, turns, scope);
        _relay = new ProposalRelay(_streams, _peers, _queues, _copies, rollup, replica, scope.Runner);
        _gossip = new TransactionGossip(_streams, options, replica, validators, scope);

        // Every member of a rollup with batches works on transactions, not only the proposer.
        if (options.MayStandBy && rollup.Batches is null)
        {
            _standby = new StandbyNotices(_streams, residents, rollup.Timetable.Consensus, scope.Time);
        }

        if (departures is not null)
        {
            // A machine that was suspended must ask at once, and not when L1 has confirmed its clock.
            TimeProvider machine = SteadyClock.Unwrap(scope.Time);
            _standstill = new Standstill(options.PeerPatience, machine, departures.IsMemberAsync);
            _watch = new PeerWatch(_peers, departures, _standstill, options, scope);
        }
    }

    /// <summary>Gossip to the other silos.</summary>
    internal IFeedSender Silos => _streams;

    public bool HasCaughtUp => _hasCaughtUp;

    public bool IsOnlyProcess => false;

    public ulong SignFrom => _guard?.SignFrom ?? 0;

    public bool HasPeers => _peers.All.Any();

    /// <summary>Now: clients ask other silos too, and this one does not hear of it.</summary>
    public DateTimeOffset AwaitedAt => _scope.Now;

    /// <summary>Half of the shortest time between two rounds, each of which writes every member's ledger.</summary>
    public TimeSpan SigningBudget { get; } = TimeSpan.FromMilliseconds(100);

    public void Start(ITransportInbox inbox, DutyLoops loops)
    {
        _replica.Node.JournalIsCache = true;
        _scope.Runner.Start(DutyKind.Startup, null, () => _streams.SubscribeAsync(inbox, _scope.Stopped));
        _deaths.Subscribe(name =>
        {
            if (name is not null)
            {
                _peers.Forget(name);
            }

            inbox.OnPeerLost();
        });
        if (_watch is not null)
        {
            // Orleans puts stack traces into its refusals when a silo dies. The first one loads symbols for 0.1 s.
            _ = Environment.StackTrace;
            loops.Start(DutyKind.Probe, _watch.RunAsync);
        }

        if (_spread is not null)
        {
            loops.Start(DutyKind.Rebalance, stopped => _spread.RunAsync(() => HasCaughtUp, stopped));
        }

        if (_options.ResendTransactionsAfter > TimeSpan.Zero)
        {
            loops.Start(DutyKind.Rebroadcast, _gossip.RunAsync);
        }
    }

    public async Task<bool> MayActAsync() =>
        (_standstill is null || await _standstill.MayActAsync()) && (_lease is null || await _lease.MayActAsync());

    public IFlashblockLog OpenLog(Address key, ulong slot) =>
        new SharedLog(_logs, _rollup.Context.Rollup, key, slot, _scope.Runner);

    /// <summary>Never: the shared log has it before the key is asked.</summary>
    public bool NeedsIntent(IValidatorSigner key) => false;

    /// <summary>With its transactions, which other replicas pull from the tally.</summary>
    public ChunkProposal ForTally(ChunkProposal proposal) => _replica.Node.View.Complete(proposal);

    public ChunkProposal? FromBatches(ChunkProposal outline) => _replica.Started?.Lists?.Complete(outline);

    public Task TakeOverAsync(
        ulong slot, Address proposer, ISigningLedger ledger, CancellationToken cancellationToken)
    {
        _standby?.Send();
        return new SlotTakeover(ledger, _relay, proposer, slot, _rollup, _replica, _copies, _scope)
            .RunAsync(cancellationToken);
    }

    public async Task<bool> EndUnusedAsync(ulong slot, Address proposer, CancellationToken cancellationToken)
    {
        SharedLog log = new(_logs, _rollup.Context.Rollup, proposer, slot, _scope.Runner);
        RetryPolicy policy = new(_rollup.Timetable.Consensus.SyncedDeadline(slot)) { RetriesExceptions = true };
        bool isEnded = false;
        await _scope.Runner.RetryAsync(DutyKind.Propose, slot, policy, TryAsync, cancellationToken);
        return isEnded;

        async Task<bool> TryAsync(int attempt)
        {
            isEnded = await log.EndIfEmptyAsync();
            return true;
        }
    }

    public void Announce(Flashblock flashblock) => _relay.Send(flashblock);

    public void Announce(ChunkProposal proposal) => _relay.Send(proposal);

    public void Announce(ImmutableArray<Skip> skips) => _relay.Send(skips);

    public void Announce(BatchCertificate certificate, Batch batch, bool isRepeated) =>
        _relay.Send(certificate, batch, isRepeated);

    public void Offer(ReplicaEvent.TransactionAccepted accepted, TransactionRoute route) =>
        _gossip.Add(accepted, route);

    public void OfferPoolAgain() => _gossip.SendAllAgain();

    public TimeSpan Flush()
    {
        _gossip.Flush();
        return TimeSpan.Zero;
    }

    /// <summary>Also wakes the publisher, whose silo may have died.</summary>
    public void OnBeat()
    {
        _standby?.Send();
        if (!_publisher.IsHere)
        {
            _scope.Runner.Start(DutyKind.Activate, null, _publisher.Wake);
        }
    }

    public void OnEntered(SlotSnapshot slot) => _peers.Note(slot.Silos);

    public void OnCaughtUp() => _hasCaughtUp = true;

    public bool NoteHost(Address validator, string host)
    {
        _peers.NoteHost(host);
        _spread?.Note(validator, host);
        return host != _name && _watch is not null;
    }

    public void NoteStandby(string silo, bool isOnStandby) => _queues.Note(silo, isOnStandby);
}
