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
using Cloud.Consensus.Voting;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Protocol.Batches;
using Cloud.Replica.Work;
using Cloud.Settlement.Rollups;

namespace Cloud.Consensus.Node;

/// <summary>Constructs the duties of one process from its ports, and starts and stops their loops.</summary>
internal sealed class SiloDuties : ITransportInbox
{
    private readonly RollupSettings _rollup;
    private readonly PipelineOptions _options;
    private readonly TransportPorts _transport;
    private readonly ICommittees _committees;
    private readonly IBatchMembers _members;
    private readonly IChunkTallies _chunkTallies;
    private readonly ISlotTallies _slotTallies;
    private readonly IPublisher _publisher;
    private readonly PublicationSender _sender;
    private readonly AlarmRegistry _alarms;
    private readonly DutyScope _scope;
    private readonly Requests _requests;
    private readonly DutyLoops _loops;
    private readonly AgreementPulse _pulse;
    private readonly Agreement _agreement;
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
        IBatchMembers members,
        IChunkTallies chunkTallies,
        ISlotTallies slotTallies,
        IArchive archive,
        ISlasher slasher,
        IPublisher publisher,
        PublicationSender sender,
        IL1 l1,
        IWorkRunner work,
        SiloTurns turns,
        AlarmRegistry alarms,
        DutyScope scope,
        ILockArchive? lockArchive = null)
    {
        (_rollup, _options, _transport, _committees, _members) =
            (rollup, options, transport, committees, members);
        (_chunkTallies, _slotTallies, _publisher, _sender) = (chunkTallies, slotTallies, publisher, sender);
        (_alarms, _scope) = (alarms, scope);
        (Local, Residents, Turns) = (replica, residents, turns);
        _requests = new Requests(options.CallTimeout, scope);
        _loops = new DutyLoops(scope);

        _pulse = new AgreementPulse(scope.Time);
        _source = new FeedSource(l1, replica, rollup, committees, chunkTallies, archive, scope.Time);
        PromptCommittees prompt = new(committees, _requests);
        CertificateBook certificates = new(_pulse, work, rollup, replica, prompt, scope);
        IsolatedVerdicts? isolated = options.Isolated ? new IsolatedVerdicts(rollup, replica, scope) : null;
        LockPacker packer = new(l1, replica, chunkTallies, slotTallies, lockArchive, keys, options, scope);
        LockVoter locks = new(
            residents, certificates, packer, _pulse, work, rollup, replica, prompt, slotTallies, _requests, scope);
        VotingInbox votes = new(certificates, locks, _pulse, work, rollup, replica, prompt, scope);
        VoterCalls voters =
            new(residents, votes, certificates, isolated, transport.Gossip, slotTallies, _requests, scope);
        Adoptions adoptions =
            new(residents, _pulse, _source, transport.Handover, chunkTallies, rollup, options, replica, scope);
        _agreement = new Agreement(
            votes, voters, locks, adoptions, new EpochCommittees(rollup, prompt), certificates, residents, keys,
            transport.Sync, _pulse, rollup, options, replica, scope);
        _attester = new SiloAttester(
            residents, certificates, isolated, _pulse, rollup, options, replica, chunkTallies, turns, _requests, alarms,
            scope);
        _l1 = new L1Follower(residents, l1, rollup, replica);
        Batches = rollup.Batches is { } batches ? NewBatches(batches, work, slasher) : null;
        _follower = new ReplicaFollower(
            residents, _pulse, NewFlashblockAttester, transport.Gossip, Batches, options, replica, archive, slasher,
            scope);
        Receiver = new FeedReceiver(
            _attester, certificates, votes, Batches, rollup, options, replica, committees, turns, scope);
        _backlog = new BacklogSync(locks, rollup, options, replica, committees, slotTallies, _requests, scope);
        _heartbeat = new SlotHeartbeat(
            residents, _attester, certificates, votes, voters, adoptions, _pulse, keys, transport.Gossip,
            transport.Membership, rollup, options, replica, committees, validators, slotTallies, scope);
    }

    internal LocalReplica Local { get; }

    internal Residents Residents { get; }

    internal SiloTurns Turns { get; }

    internal AgreementPulse Pulse => _pulse;

    /// <summary>Takes what tallies and peers send.</summary>
    internal FeedReceiver Receiver { get; }

    /// <summary>Null where the rollup has no certified batches.</summary>
    internal SiloBatches? Batches { get; }

    public Task TakeChunks(ImmutableArray<byte[]> messages) => Receiver.TakeChunks(messages);

    public Task TakeVotes(ImmutableArray<byte[]> messages) => Receiver.TakeVotes(messages);

    public void OnPeerLost() => _heartbeat.Hurry();

    /// <summary>Lets the replica pull what it lacks.</summary>
    internal void Connect() => Local.Node.Connect(_source);

    /// <summary>Starts the loops. Called once, in the silo's turns, when the ports can be called.</summary>
    internal void Start()
    {
        _transport.Gossip.Start(this, _loops);
        _loops.Start(DutyKind.Heartbeat, _heartbeat.RunAsync);
        _loops.Start(DutyKind.Attest, _agreement.RunAsync);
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
        _scope.Runner.Start(DutyKind.Activate, null, _publisher.Wake);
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
        new(self, ledger, _rollup, Local, _committees, _scope);

    internal Voter NewVoter(Address self, ISigningLedger ledger) => new(self, ledger, _pulse, _rollup);

    internal BatchSigner NewBatchSigner(SiloBatches batches, ISigningLedger ledger, IValidatorSigner key) =>
        new(batches, ledger, key, _rollup, _alarms, _scope.Stopped);

    internal BatchProducer NewBatchProducer(SiloBatches batches, ISigningLedger ledger, Address self) =>
        new(batches, NewCertifier(batches, ledger), self, _rollup, _options, Local, _committees, _scope);

    internal ProposerDuty NewProposer(Address self, ISigningLedger ledger, ulong slot)
    {
        ProposerMessages messages =
            new(_transport.Gossip, _transport.Handover, slot, _rollup, _options, _chunkTallies, _scope);
        SlotPublication publication =
            new(ledger, _sender, slot, _rollup, _options, Local, _chunkTallies, _slotTallies, _scope);
        ParentSearch parentSearch =
            new(slot, self, _pulse, _transport.Handover, _rollup, Local, _scope.Time, _scope.Logger);
        ListProposer? lists = Batches is null ? null : new(
            slot, self, Batches, NewCertifier(Batches, ledger), ledger, _rollup, _options, Local, _committees,
            _members, Turns, _requests, _scope);
        return new ProposerDuty(
            slot, self, ledger, messages, publication, lists, _transport.Handover, _transport.Sync, parentSearch,
            _pulse, Residents, _attester, _follower, _l1, _rollup, _options, Local, _scope);
    }

    private BatchCertifier NewCertifier(SiloBatches batches, ISigningLedger ledger) =>
        new(batches, ledger, _rollup, Local, _members, Turns, _requests, _scope);

    private FlashblockAttester NewFlashblockAttester() =>
        new(Residents, _rollup, _options, Local, _transport.Signing, _chunkTallies, _requests, _scope);

    private SiloBatches NewBatches(BatchValidator validator, IWorkRunner work, ISlasher slasher)
    {
        ListChecker lists = new(validator, work, _rollup, Local, _committees, _scope.Time);
        BatchIntake intake = new(
            validator, lists, work, _rollup, Local, _committees, _members, slasher, Turns, _requests, _scope.Time);
        CertifiedBatches certified = new(
            validator, _transport.Gossip, work, _rollup, _options, Local, _committees, _members, _requests, _scope);
        return new SiloBatches(validator, intake, certified, _rollup, _options, Local, _committees, _scope);
    }
}
