using System.Diagnostics.Metrics;
using Cloud.Consensus.Cluster;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Duties.Memory;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Ports;
using Cloud.Network.Pulls;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Views;

namespace Cloud.Network.Node;

/// <summary>Constructs the protocol between installations around one's own ports, and runs its loops.</summary>
/// <remarks>The loops start with the first link, so a node without peers has none.</remarks>
internal sealed class PeerNetwork : IFrameHandler
{
    // Shorter than this a relay still remembers a transaction, and drops it.
    private static readonly TimeSpan ShortestResend = TimeSpan.FromSeconds(3);

    private readonly PeerOptions _options;
    private readonly LocalReplica _replica;
    private readonly SiloTurns _turns;
    private readonly DutyScope _scope;
    private readonly PullClient _client;
    private readonly PullServer _server;
    private readonly PeerPulls _pulls;
    private readonly PeerSync _sync;
    private readonly TransactionRelay _relay;
    private readonly LockedDataKeeper _keeper;
    private readonly PeerAlarms _alarms;
    private readonly Func<FeedReceiver, IHandover, GossipDelivery> _newDelivery;
    private GossipDelivery? _delivery;
    private DutyLoops? _loops;
    private int _isRunning;

    public PeerNetwork(
        PeerOptions options,
        OwnPorts own,
        RollupSettings rollup,
        PipelineOptions pipeline,
        LocalReplica replica,
        IValidatorKeys keys,
        Residents residents,
        ICommittees committees,
        SiloTurns turns,
        AlarmRegistry alarms,
        Meter? meter,
        MemoryBudget? memory,
        DutyScope scope)
    {
        (_options, _replica, _turns, _scope) = (options, replica, turns, scope);
        TimeProvider time = scope.Time;
        PeerMetrics metrics = new(meter);
        Handshake handshake = new(rollup, options, keys, committees, scope);
        Router = new PeerRouter(handshake, options, metrics, scope);
        Pool = new GossipPool(() => replica.Node.View.NeededFrom, time)
        {
            Memory = memory?[MemoryPart.Peers].Open(1),
            PassedFrom = slot => replica.Node.View.Views.All.Select(static known => known.Proposal.Next).Concat(
            [
                default,
                new(slot - (slot % (ulong)rollup.Committees.SlotsPerEpoch), 0),
                new(Math.Max(replica.Node.View.NeededFrom, replica.Node.View.CheckpointedSlot ?? 0) + 1, 0),
            ]),
        };
        metrics.Observe(Router, () => Pool.Count);

        NoteRules noteRules = new(rollup, committees);
        GossipRules rules = new(rollup, committees, noteRules, Pool, replica, time);
        Gossip = new Gossip(Router, Pool, rules, keys, metrics, scope);
        NoteSigner notes = new(Gossip, Pool, keys, rollup, scope);
        _sync = new PeerSync(Router, Pool, options, replica, time);

        _client = new PullClient(Router, pipeline, scope);
        _server = new PullServer(Router, Pool, replica, own.Blobs, scope);
        PeerPulls pulls = _pulls = new(_client, rules, own.Blobs, scope.Stopped);

        BatchVotes = new PeerBatchVotes(
            own.BatchSigners, Router, Pool, notes, keys, rollup, replica, committees, scope);
        BatchMembers = new PeerBatchMembers(
            new OwnBatchMembers(own.Validators), Router, Gossip, Pool, pulls, keys, rollup, pipeline, scope);
        ChunkTallies = new PeerChunkTallies(own.ChunkTallies, Router, Gossip, Pool, pulls, committees);
        SlotTallies = new PeerSlotTallies(own.SlotTallies, Router, Gossip, Pool, pulls, rollup, options, time);
        Archive = new PeerArchive(own.Archive, Router, pulls);

        _relay = new TransactionRelay(Router, replica, scope);
        PipelineOptions resending = pipeline.ResendTransactionsAfter > ShortestResend
            ? pipeline
            : pipeline with { ResendTransactionsAfter = ShortestResend };
        Transactions = new TransactionGossip(_relay, resending, replica, own.Validators, scope);
        _keeper = new LockedDataKeeper(pulls, replica);
        _alarms = new PeerAlarms(Router, Gossip, keys, rollup, options, committees, alarms, time);
        Requests requests = new(pipeline.CallTimeout, scope);
        _newDelivery = (receiver, handover) => new GossipDelivery(
            receiver, handover, BatchVotes,
            new OfferAnswers(receiver, residents, keys, committees, Gossip, Pool, requests, scope),
            Pool, rollup, replica, own.ChunkTallies, own.SlotTallies, own.Slasher, scope);
    }

    internal PeerRouter Router { get; }

    internal GossipPool Pool { get; }

    internal Gossip Gossip { get; }

    internal TransactionGossip Transactions { get; }

    internal PeerBatchVotes BatchVotes { get; }

    internal PeerBatchMembers BatchMembers { get; }

    internal PeerChunkTallies ChunkTallies { get; }

    internal PeerSlotTallies SlotTallies { get; }

    internal PeerArchive Archive { get; }

    internal bool HasCaughtUp => _sync.HasCaughtUp;

    /// <summary>The block that more than half of the members and dialed peers have reached; null without one.</summary>
    internal ulong? PeersHead =>
        _sync.Statuses.Select(static peer => peer.Head).Order().ToArray() is { Length: > 0 } heads
            ? heads[(heads.Length - 1) / 2]
            : null;

    public void OnActive()
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 0)
        {
            _turns.InTurn(DutyKind.Startup, null, () =>
            {
                _loops!.Start(DutyKind.Heartbeat, stopped => RepeatAsync(SyncAsync, stopped));
                _loops.Start(DutyKind.Notify, stopped => RepeatAsync(_alarms.UpdateAsync, stopped));
                _loops.Start(DutyKind.Import, stopped => RepeatAsync(KeepLockedDataAsync, stopped));
                _loops.Start(DutyKind.Rebroadcast, Transactions.RunAsync);
            });
        }
    }

    public void OnEstablished(PeerSession peer)
    {
        _sync.SendStatus([peer]);
        if (peer.IsTrusted)
        {
            Transactions.SendAllAgain();
        }
    }

    public async ValueTask HandleAsync(PeerSession peer, PeerFrame frame)
    {
        switch (frame)
        {
            case { Kind: FrameKind.Gossip }:
                _delivery!.Deliver(await Gossip.ReceiveAsync(peer, frame.Items), isTallied: peer.IsSilos, peer);
                break;
            case { Kind: FrameKind.Transactions }:
                await _relay.ReceiveAsync(peer, frame.Items, hops: frame.Numbers.FirstOrDefault());
                break;
            case { Kind: FrameKind.Status } when _sync.OnStatus(peer, frame):
                break;
            case { Kind: FrameKind.Request } when PeerRequest.Read(frame) is { } request:
                _scope.Runner.Start(
                    DutyKind.Request, null, () => _server.AnswerAsync(peer, frame.Numbers[0], request));
                break;
            case { Kind: FrameKind.Answer, Numbers: [var id] }:
                _client.OnAnswer(peer, id, frame.Items);
                break;
            default:
                peer.Refuse(PeerFault.Undecodable, $"The peer has sent a malformed or misplaced {frame.Kind} frame.");
                break;
        }
    }

    /// <summary>Accepts links from now on. Called once, in the silo's turns.</summary>
    internal void Start(IHandover handover, IFeedSender? silos, FeedReceiver receiver, DutyLoops loops)
    {
        (_delivery, _loops) = (_newDelivery(receiver, handover), loops);
        Router.Start(this, silos);
        if (_options.Dials)
        {
            OnActive();
        }
    }

    private async Task RepeatAsync(Func<Task> step, CancellationToken cancellationToken)
    {
        while (true)
        {
            await step();
            await Task.Delay(_options.SyncInterval, _scope.Time, cancellationToken);
        }
    }

    private Task SyncAsync()
    {
        Router.CloseSilent();
        if (Router.HasPeers)
        {
            OfferChain(_replica.Node.View);
            _sync.SendStatus(Router.Audience);
        }

        return Task.CompletedTask;
    }

    /// <summary>The replica has more than the pool after a restart, and after a time without peers.</summary>
    private void OfferChain(ReplicaView view)
    {
        foreach (ExecutedBlock block in view.Recent.Where(block => block.Number > view.Tips.Checkpointed.Number))
        {
            if (block.Proposal is { } chunk && chunk.Signature != default)
            {
                Gossip.Publish(chunk.WithoutBodies(), isUrgent: false);
            }
        }

        foreach (VotingMessage certificate in view.Locks.Concat<VotingMessage>(view.Views.All))
        {
            Gossip.Publish(certificate, isUrgent: false);
        }

        foreach (BatchCertificate? newest in
            _replica.Node.Lists is { } lists ? lists.Unlocked.Select(lists.NewestOf).Append(lists.Newest) : [])
        {
            if (newest is not null && _replica.Node.Batches!.Find(newest.Header.Hash).Batch is { } list)
            {
                Gossip.Publish(new CertifiedBatch(newest, list), isUrgent: false);
            }
        }
    }

    private async Task KeepLockedDataAsync()
    {
        if (Router.IsActive)
        {
            await PullNewestLocksAsync();
            await _keeper.KeepAsync();
        }
    }

    /// <summary>Gossip forgets a lock, and a pull can miss it. The replica notices all but the newest one.</summary>
    private async Task PullNewestLocksAsync()
    {
        foreach (ulong before in _sync.Statuses.Select(static peer => peer.LockedBefore).Distinct())
        {
            ReplicaView view = _replica.Node.View;
            ulong? known = view.Locks is [.., var newest] ? newest.Checkpoint.Slot : view.CheckpointedSlot;
            if (before > (known + 1 ?? 0) && await _replica.Node.FindLockAsync(before - 1) is null
                && await _pulls.PullLockAsync(before - 1) is ({ } held, _))
            {
                _delivery!.Deliver([GossipItem.Of(held)], isTallied: true);
            }
        }
    }
}
