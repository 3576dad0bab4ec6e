using System.Collections.Immutable;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Events;
using Cloud.Replica.Node;

namespace Cloud.Network.Node;

/// <summary>One installation among others. It wraps the installation's own transport, and gossips beside it.</summary>
/// <param name="own">The local or the clustered transport.</param>
/// <param name="silos">Reaches the other silos; null outside a cluster.</param>
/// <param name="receiver">The duties' receiver, which is constructed after the transport.</param>
/// <param name="network">The protocol between installations.</param>
/// <param name="replica">This process's replica.</param>
/// <param name="duties">Runs what is sent beside the caller.</param>
/// <param name="time">The clock.</param>
internal sealed class PeerTransport(
    TransportPorts own,
    IFeedSender? silos,
    Func<FeedReceiver> receiver,
    PeerNetwork network,
    ILocal<IReplicaReader> replica,
    DutyRunner duties,
    TimeProvider time) : IGossip, ISyncStatus
{
    // Under load this bounds the frames of transactions: a peer closes a link that sends too many.
    private static readonly TimeSpan TransactionPause = TimeSpan.FromMilliseconds(5);

    private bool _hasOffered;

    public bool HasCaughtUp => own.Sync.HasCaughtUp && network.HasCaughtUp;

    public bool IsOnlyProcess => own.Sync.IsOnlyProcess;

    /// <summary>With peers it is now: clients ask them too, and this node does not hear of it.</summary>
    public DateTimeOffset AwaitedAt => network.Router.HasPeers ? time.GetUtcNow() : own.Sync.AwaitedAt;

    private bool IsActive => network.Router.IsActive;

    public void Start(ITransportInbox inbox, DutyLoops loops)
    {
        own.Gossip.Start(inbox, loops);
        network.Start(own.Handover, silos, receiver(), loops);
    }

    public void Announce(Flashblock flashblock)
    {
        own.Gossip.Announce(flashblock);
        if (network.Router.HasPeers)
        {
            network.Gossip.Publish(flashblock);
        }
    }

    public void Announce(ChunkProposal proposal)
    {
        own.Gossip.Announce(proposal);
        Publish(proposal);
    }

    public void Announce(ImmutableArray<Skip> skips)
    {
        own.Gossip.Announce(skips);
        if (IsActive)
        {
            duties.Start(DutyKind.Broadcast, null, () => network.Gossip.PublishAsync(skips));
        }
    }

    public void Announce(BatchCertificate certificate, Batch batch, bool isRepeated)
    {
        own.Gossip.Announce(certificate, batch, isRepeated);
        if (IsActive)
        {
            network.Gossip.Publish(new CertifiedBatch(certificate, batch));
        }
    }

    public void Offer(ReplicaEvent.TransactionAccepted accepted, TransactionRoute route)
    {
        own.Gossip.Offer(accepted, route);
        if (IsActive)
        {
            _hasOffered = true;
            network.Transactions.Add(accepted, TransactionRoute.All);
        }
    }

    public void OfferPoolAgain()
    {
        own.Gossip.OfferPoolAgain();
        if (IsActive)
        {
            network.Transactions.SendAllAgain();
        }
    }

    public TimeSpan Flush()
    {
        TimeSpan pause = own.Gossip.Flush();
        if (!_hasOffered)
        {
            return pause;
        }

        _hasOffered = false;
        network.Transactions.Flush();
        return pause > TransactionPause ? pause : TransactionPause;
    }

    public void OnEntered(SlotSnapshot slot)
    {
        own.Gossip.OnEntered(slot);
        if (IsActive)
        {
            network.Gossip.PublishTally(slot);
        }
    }

    /// <summary>With its transactions, so that a peer which has missed a flashblock needs no round trip.</summary>
    private void Publish(ChunkProposal? chunk)
    {
        if (chunk is not null && IsActive)
        {
            ChunkProposal whole = replica.Node.View.Complete(chunk);
            long bytes = whole.Bodies?.Sum(static body => (long)body.Length + (2 * Hash256.Length)) ?? 0;
            network.Gossip.Publish(bytes < ChunkProposal.MaxLength / 2 ? whole : chunk.WithoutBodies());
        }
    }
}
