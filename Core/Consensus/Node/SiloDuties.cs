using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Batches;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Proposing;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Work;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.L1Events;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Node;

/// <summary>Constructs the duties of one process from its ports, and starts and stops their loops.</summary>
internal sealed class SiloDuties : ITransportInbox
{
    private readonly RollupSettings _rollup;
    private readonly PipelineOptions _options;
    private readonly TransportPorts _transport;
    private readonly ICommittees _committees;
    private readonly IValidators _validators;
    private readonly IChunkTallies _chunkTallies;
    private readonly ISlotTallies _slotTallies;
    private readonly IPublisher _publisher;
    private readonly PublicationSender _sender;
    private readonly DutyRunner _duties;
    private readonly AlarmRegistry _alarms;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Requests _requests;
    private readonly DutyLoops _loops;
    private readonly CertificateBook _certificates;
    private readonly LockGrounds _grounds;
    private readonly SiloAttester _attester;
    private readonly L1Follower _l1;
    private readonly ReplicaFollower _follower;
    private readonly FeedSource _source;
    private readonly SlotHeartbeat _heartbeat;
    private readonly BacklogSync _backlog;

    public SiloDuties(
        RollupSettings rollup,
        PipelineOptions options,
        TransportPorts transport,
        LocalReplica replica,
        Residents residents,
        IValidatorKeys keys,
        ICommittees committees,
        IValidators validators,
        IChunkTallies chunkTallies,
        ISlotTallies slotTallies,
        IArchive archive,
        ISlasher slasher,
        IPublisher publisher,
        PublicationSender sender,
        IL1 l1,
        IWorkRunner work,
        SiloTurns turns,
        DutyRunner duties,
        AlarmRegistry alarms,
        TimeProvider time,
        ILogger logger)
    {
        (_rollup, _options, _transport, _committees, _validators) =
            (rollup, options, transport, committees, validators);
        (_chunkTallies, _slotTallies, _publisher, _sender) = (chunkTallies, slotTallies, publisher, sender);
        (_duties, _alarms, _time, _logger) = (duties, alarms, time, logger);
        (Local, Residents, Turns) = (replica, residents, turns);
        CancellationToken stopped = turns.Stopped;
        _requests = new Requests(options.CallTimeout, duties.Failures, time, stopped);
        _loops = new DutyLoops(duties, time, stopped);
        LockPacker packer = new(l1, replica, chunkTallies, options, time, logger, stopped);
        LockVoter locks = new(
            residents, packer, work, rollup, replica, committees, slotTallies, slasher, _requests, duties, time, logger,
            stopped);
        _certificates = new CertificateBook(residents, locks, work, rollup, replica, committees, time, logger);
        _grounds = new LockGrounds(
            _certificates, locks, rollup, replica, committees, validators, slotTallies, _requests, duties, time);
        _attester = new SiloAttester(
            residents, _certificates, work, rollup, options, replica, committees, chunkTallies, slotTallies, slasher,
            turns, _requests, duties, alarms, time, logger, stopped);
        _l1 = new L1Follower(residents, l1, rollup, replica);
        Batches = rollup.Batches is { } batches
            ? new SiloBatches(
                batches, transport.Gossip, work, rollup, options, replica, committees, validators, slasher, turns, _requests,
                duties, time, logger)
            : null;
        _follower = new ReplicaFollower(
            residents, NewFlashblockAttester, transport.Gossip, Batches, options, replica, archive, slasher, duties,
            time);
        Receiver = new FeedReceiver(
            _attester, _certificates, locks, Batches?.Certified, rollup, options, replica, committees, turns, duties,
            time, logger, stopped);
        _source = new FeedSource(l1, replica, rollup, committees, chunkTallies, archive, time);
        _backlog = new BacklogSync(locks, rollup, options, replica, committees, slotTallies, _requests, duties, time);
        _heartbeat = new SlotHeartbeat(
            residents, _attester, _certificates, locks, keys, transport.Gossip, transport.Membership, rollup, options,
            replica, committees, validators, slotTallies, duties, time, stopped);
    }

    internal LocalReplica Local { get; }

    internal Residents Residents { get; }

    internal SiloTurns Turns { get; }

    /// <summary>Takes what tallies and peers send.</summary>
    internal FeedReceiver Receiver { get; }

    /// <summary>Null where the rollup has no certified batches.</summary>
    internal SiloBatches? Batches { get; }

    public Task TakeChunks(ImmutableArray<byte[]> messages) => Receiver.TakeChunks(messages);

    public Task TakeCheckpoints(ImmutableArray<byte[]> messages) => Receiver.TakeCheckpoints(messages);

    public void OnPeerLost() => _heartbeat.Hurry();

    /// <summary>Lets the replica pull what it lacks.</summary>
    internal void Connect() => Local.Node.Connect(_source);

    /// <summary>Starts the loops. Called once, in the silo's turns, when the ports can be called.</summary>
    internal void Start()
    {
        _transport.Gossip.Start(this, _loops);
        _loops.Start(DutyKind.Heartbeat, _heartbeat.RunAsync);
        _loops.Start(DutyKind.FollowL1, _l1.RunAsync);
        _loops.Start(DutyKind.FollowReplica, _follower.RunAsync);
        if (Local.Node.Options.Chain.BacklogSlots > 0)
        {
            _loops.Start(DutyKind.Import, _backlog.RunAsync);
        }

        if (Batches is not null)
        {
            _loops.Start(DutyKind.Batch, Batches.RunAsync);
        }

        // Publications that a process left behind when it died go on at once, and not with the next one.
        _duties.Start(DutyKind.Activate, null, _publisher.Wake);
    }

    internal async Task StopAsync(CancellationToken cancellationToken)
    {
        await Turns.StopAsync();

        // Whoever stops the silo disposes of the replica next, which the loops still ask.
        await _loops.Completion.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Local.Node.Connect(null);
    }

    // What a validator's grain runs. Each is made in a turn of that grain, whose scheduler it keeps.

    internal Member NewMember(Address self, ISigningLedger ledger) =>
        new(self, ledger, _grounds, _rollup, _options, Local, _committees, _duties, _time);

    internal BatchSigner NewBatchSigner(SiloBatches batches, ISigningLedger ledger, IValidatorSigner key) =>
        new(batches, ledger, key, _rollup, _alarms, Turns.Stopped);

    internal BatchProducer NewBatchProducer(SiloBatches batches, ISigningLedger ledger, Address self) =>
        new(batches, NewCertifier(batches, ledger), self, _rollup, _options, Local, _committees, _duties, _time,
            Turns.Stopped);

    internal ProposerDuty NewProposer(Address self, ISigningLedger ledger, ulong slot)
    {
        ProposerMessages messages =
            new(_transport.Gossip, _transport.Handover, slot, _rollup, _options, _chunkTallies, _slotTallies, _duties, _time, _logger);
        SlotPublication publication =
            new(ledger, _sender, slot, _rollup, _options, Local, _chunkTallies, _slotTallies, _duties, _time);
        ParentSearch parentSearch = new(slot, _rollup, Local, _time, _logger);
        PrefixSearch prefixSearch = new(slot, _rollup, _options, _committees, _chunkTallies, _duties, _time);
        ListProposer? lists = Batches is null ? null : new(
            slot, self, Batches, NewCertifier(Batches, ledger), ledger, _rollup, _options, Local, _committees,
            _validators, Turns, _requests, _duties, _time);
        return new ProposerDuty(
            slot, self, ledger, messages, publication, lists, _transport.Handover, _transport.Sync, parentSearch, prefixSearch, Residents,
            _attester, _certificates, _follower, _l1, _rollup, _options, Local, _duties, _time, _logger, Turns.Stopped);
    }

    private FlashblockAttester NewFlashblockAttester() =>
        new(Residents, _rollup, _options, Local, _transport.Signing, _chunkTallies, _requests, _duties, _time, Turns.Stopped);

    private BatchCertifier NewCertifier(SiloBatches batches, ISigningLedger ledger) =>
        new(batches, ledger, _rollup, Local, _validators, Turns, _requests, _duties, _logger);
}
