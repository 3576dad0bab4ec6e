using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Network.Links;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;

namespace Cloud.Network.Gossiping;

/// <summary>Floods signed messages: each is verified, pooled, and relayed once. Thread-safe.</summary>
internal sealed class Gossip(
    PeerRouter router, GossipPool pool, GossipRules rules, IValidatorKeys keys, PeerMetrics metrics, DutyScope scope)
    : IEvidenceListener
{
    // What a useless message costs its sender, in messages: it may have taken two signature recoveries.
    private const int UselessCost = 4;

    private static readonly Validity.Rejected Undecodable = new(RejectReason.Undecodable, PeerPenalty.LowTolerance);

    private readonly ConcurrentDictionary<Address, DateTimeOffset> _heard = new();

    public void OnRecorded(Evidence evidence)
    {
        if (GossipRules.Travels(evidence))
        {
            scope.Runner.Start(DutyKind.Evidence, null, () => PublishAsync([evidence]));
        }
    }

    /// <summary>When a new message of a member last came from a peer; null for never.</summary>
    internal DateTimeOffset? HeardAt(Address member) => _heard.TryGetValue(member, out DateTimeOffset at) ? at : null;

    /// <summary>Sends a proposal or certificate that this node has verified, unless the pool has it.</summary>
    /// <param name="message">The message.</param>
    /// <param name="isUrgent">False if each peer is likely to have it: those that do not will ask.</param>
    internal void Publish(IMessage message, bool isUrgent = true)
    {
        GossipItem item = GossipItem.Of(message);
        if (!rules.IsCurrent(item.Key) || !pool.Wants(item))
        {
            return;
        }

        byte[] wire = item.Encode();
        if (pool.TryAdd(item, Keccak256.Hash(wire), wire.Length, rules.ExpiryOf(item.Key)) && isUrgent)
        {
            router.Broadcast(FrameKind.Gossip, [wire]);
        }
    }

    /// <summary>Offers what a slot's tally has, for a peer that has missed some of the votes.</summary>
    internal void PublishTally(SlotSnapshot tally)
    {
        foreach (IMessage certificate in tally.Certificates.Concat<IMessage>(tally.OfCheckpoint))
        {
            Publish(certificate, isUrgent: false);
        }
    }

    /// <summary>Sends messages whose position names their signer, in one frame.</summary>
    /// <returns>Whether one of them was new.</returns>
    internal async Task<bool> PublishAsync(IEnumerable<IMessage> messages)
    {
        List<(GossipKey, byte[])> fresh = [];
        foreach (GossipItem item in messages.Select(GossipItem.Of))
        {
            byte[] wire = item.Encode();
            Hash256 hash = Keccak256.Hash(wire);
            if (!pool.HasEncoding(hash) && rules.IsCurrent(item.Key) && await rules.VerifyAsync(item) is ({ } valid, _)
                && pool.TryAdd(valid, hash, wire.Length, rules.ExpiryOf(item.Key)))
            {
                fresh.Add((valid.Key, wire));
            }
        }

        Send(fresh, null);
        return fresh.Count > 0;
    }

    /// <summary>Checks a peer's messages, and relays those that are new and valid, except offers.</summary>
    /// <returns>Those messages.</returns>
    internal async ValueTask<List<GossipItem>> ReceiveAsync(PeerSession peer, ImmutableArray<byte[]> wires)
    {
        List<GossipItem> accepted = [];
        List<(GossipKey, byte[])> relayed = [];
        foreach (byte[] wire in wires.TakeWhile(_ => !peer.IsClosed))
        {
            Hash256 hash = Keccak256.Hash(wire);
            if (pool.HasEncoding(hash))
            {
                metrics.OnMessage("duplicate");
                continue;
            }

            (GossipItem? valid, Validity.Rejected? fault) = GossipItem.Decode(wire) is not { } item
                ? (null, Undecodable)
                : IsWanted(item) ? await rules.VerifyAsync(item) : (null, null);
            if (fault is not null)
            {
                metrics.OnMessage("rejected");
                peer.Penalize(fault);
            }
            else if (valid is not null && pool.TryAdd(valid, hash, wire.Length, rules.ExpiryOf(valid.Key)))
            {
                metrics.OnMessage("accepted");
                accepted.Add(valid);
                if (valid.Message is not BatchOffer)
                {
                    relayed.Add((valid.Key, wire));
                }

                if (valid.Key.Topic != GossipTopic.Evidence)
                {
                    _heard[valid.Key.Signer] = scope.Now;
                }
            }
            else
            {
                metrics.OnMessage("ignored");
                _ = peer.TryCharge(UselessCost);
            }
        }

        Send(relayed, peer);
        return accepted;
    }

    /// <summary>Relays an offer that is stored here. Only the store checks its body and its budget.</summary>
    internal void Relay(BatchOffer offer, PeerSession? source) =>
        PeerRouter.Send(router.Audience, FrameKind.Gossip, [GossipItem.Of(offer).Encode()], source);

    private void Send(List<(GossipKey Key, byte[] Wire)> messages, PeerSession? source)
    {
        foreach (IGrouping<Address?, byte[]> wires in messages.GroupBy(
            static one => one.Key.Topic == GossipTopic.BatchReceipt ? one.Key.Producer : (Address?)null,
            static one => one.Wire))
        {
            PeerRouter.Send(AudienceOf(wires.Key), FrameKind.Gossip, wires, source);
        }
    }

    /// <summary>Only its producer needs a receipt. If their link loses it, the next status floods it.</summary>
    private IReadOnlyList<PeerSession> AudienceOf(Address? producer) =>
        producer is { } key && (keys.IsInCluster(key) || router.Audience.Any(peer => peer.Member == key))
            ? [.. router.Audience.Where(peer => peer.IsSilos || peer.Member == key)]
            : router.Audience;

    /// <summary>A flashblock precedes its votes on every link. Votes for others would crowd the tally.</summary>
    private bool IsWanted(GossipItem item) => rules.IsCurrent(item.Key) && pool.Wants(item)
        && (item.Key.Topic != GossipTopic.FlashblockVote
            || pool.At<StrippedFlashblock>(item.Key with { Topic = GossipTopic.Flashblock })
                .Any(shown => shown.BlockHash == item.Subject));
}
