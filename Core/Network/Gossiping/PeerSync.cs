using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Network.Links;
using Cloud.Protocol.Batches;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Network.Gossiping;

/// <summary>Repairs gossip: each node lists what it has of recent slots, and its peers send the rest.</summary>
/// <remarks>Thread-safe. This covers a broken link, a restart, a skewed clock and a relay that withholds.</remarks>
internal sealed class PeerSync(
    PeerRouter router,
    GossipPool pool,
    PeerOptions options,
    ILocal<IReplicaReader> replica,
    TimeProvider time)
{
    private const int MaxIds = 65_536;

    // Bytes of batches in answer to one status. All that a peer has missed at once could overfill its link.
    private const int MaxBatchBytes = 4 << 20;

    // In requests: a status costs a walk through the pool.
    private const int StatusCost = 40;

    // In sync intervals. When all nodes start together, none has caught up, and they go by each other.
    private const int StartUp = 5;

    private volatile bool _hasCaughtUp = !options.Dials;

    /// <summary>Whether the replica has been, once since the start, about as far as half of its peers.</summary>
    internal bool HasCaughtUp => _hasCaughtUp;

    /// <summary>The statuses of members and dialed peers.</summary>
    internal PeerStatus[] Statuses =>
        [.. from peer in router.Audience where peer is { IsTrusted: true, Status: not null } select peer.Status!];

    internal void SendStatus(IEnumerable<PeerSession> peers)
    {
        ulong[] inventory = [.. pool.Inventory().Take(MaxIds)];
        byte[] ids = new byte[inventory.Length * sizeof(ulong)];
        for (int i = 0; i < inventory.Length; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(ids.AsSpan(i * sizeof(ulong)), inventory[i]);
        }

        ReplicaView view = replica.Node.View;
        ImmutableArray<ulong> chain =
        [
            view.Tips.Proposed.Number,
            router.HasLinks ? 1u : 0,
            _hasCaughtUp ? 1u : 0,
            view.Locks is [.., var newest] ? newest.Checkpoint.Slot + 1 : 0,
        ];

        // A link that has gone dark is closed much later, and until then the others must relay again.
        IEnumerable<byte[]> heard = router.Audience.Where(peer => peer.Silence < options.SyncInterval * 2)
            .Select(static peer => peer.Member).OfType<Address>().Distinct().Take(PeerFrame.MaxItems - 1)
            .Select(static member => Address.AsSpan(member).ToArray());
        ImmutableArray<byte[]> items = [ids, .. heard];
        foreach (PeerSession peer in peers)
        {
            (ulong stamp, ulong echo) = peer.RoundTrips.Next();
            peer.Send(new PeerFrame(FrameKind.Status, [.. chain, stamp, echo], items));
        }
    }

    /// <returns>False if the frame is no status.</returns>
    internal bool OnStatus(PeerSession peer, PeerFrame status)
    {
        if (status.Numbers is not [var head, var hasLinks, var hasCaughtUp, var lockedBefore, var stamp, var echo]
            || status.Items is not [var ids, .. var heard] || ids.Length > MaxIds * sizeof(ulong)
            || ids.Length % sizeof(ulong) != 0 || heard.Any(static member => member.Length != Address.Length))
        {
            return false;
        }

        peer.RoundTrips.OnReceived(stamp, echo);
        if (peer.IsSilos && hasLinks != 0)
        {
            router.OnSilosLinked();
        }

        if (peer.IsTrusted && hasLinks != 0)
        {
            peer.Status = new PeerStatus(head, hasCaughtUp != 0, lockedBefore);
            if (!_hasCaughtUp && IsLevel(isStarting: time.GetUtcNow() - peer.Since < options.SyncInterval * StartUp))
            {
                _hasCaughtUp = true;
            }
        }

        if (peer.IsSilos || peer.Budget.Requests.TryTake(StatusCost))
        {
            // The one session of all other silos has no single set of links.
            peer.Hears = peer.IsSilos ? [] : [.. heard.Select(static member => new Address(member))];
            SendMissing(peer, ids);
        }

        return true;
    }

    private bool IsLevel(bool isStarting)
    {
        PeerStatus[] all = Statuses;
        PeerStatus[] ready = Array.FindAll(all, static peer => peer.HasCaughtUp);
        PeerStatus[] counted = ready.Length > 0 || isStarting ? ready : all;

        // The newest chunk may be on its way.
        ulong next = replica.Node.View.Tips.Proposed.Number + 1;
        return counted.Length > 0 && 2 * counted.Count(peer => peer.Head <= next) >= counted.Length;
    }

    private void SendMissing(PeerSession peer, byte[] ids)
    {
        HashSet<ulong> inventory = new(ids.Length / sizeof(ulong));
        for (int at = 0; at < ids.Length; at += sizeof(ulong))
        {
            inventory.Add(BinaryPrimitives.ReadUInt64BigEndian(ids.AsSpan(at)));
        }

        // What came just now is still on its way to the peer, unless the link is newer.
        DateTimeOffset settled = time.GetUtcNow() - (options.SyncInterval / 2);
        long batchBytes = 0;

        // Offers wait for a vote, and lists lead to the batches that matter. Other batches get the bytes that are left.
        IEnumerable<GossipItem> missing = pool.FindMissing(inventory, settled > peer.Since ? settled : peer.Since)
            .OrderBy(static item => item.Key is { Topic: GossipTopic.CertifiedBatch, Chunk: 0 })
            .Select(item => item.Restored(FindBatch)).OfType<GossipItem>();
        foreach (ImmutableArray<byte[]> part in PeerFrame.Split(missing.Select(static item => item.Encode())))
        {
            if (!peer.IsSilos && !peer.Budget.Served.TryTake(part.Sum(static item => item.Length)))
            {
                return;
            }

            peer.Send(new PeerFrame(FrameKind.Gossip, [], part));
        }

        Batch? FindBatch(Hash256 hash) => replica.Node.Batches!.Find(in hash).Batch is { } batch
            && !replica.Node.Lists!.HasExpired(batch.Header, time.GetUtcNow())
            && (batchBytes += batch.Header.Length) <= MaxBatchBytes
                ? batch
                : null;
    }
}
