using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;

namespace Cloud.Consensus.Peering;

/// <summary>Repairs gossip: each node lists what it has of recent slots, and its peers send the rest.</summary>
/// <remarks>Thread-safe. This covers a broken link, a restart, a skewed clock and a relay that withholds.</remarks>
internal sealed class PeerSync(
    PeerRouter router, GossipPool pool, PeerOptions options, LocalReplica replica, TimeProvider time)
{
    private const int MaxIds = 65_536;

    // In requests: a status costs a walk through the pool.
    private const int StatusCost = 40;

    private volatile bool _hasCaughtUp;

    /// <summary>Whether the replica has been, once since the start, about as far as one of its peers.</summary>
    internal bool HasCaughtUp => _hasCaughtUp;

    internal void SendStatus(IEnumerable<PeerSession> peers)
    {
        ulong[] inventory = [.. pool.Inventory().Take(MaxIds)];
        byte[] ids = new byte[inventory.Length * sizeof(ulong)];
        for (int i = 0; i < inventory.Length; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(ids.AsSpan(i * sizeof(ulong)), inventory[i]);
        }

        ulong head = replica.Node.View.Tips.Proposed.Number;
        foreach (PeerSession peer in peers)
        {
            (ulong stamp, ulong echo) = peer.RoundTrips.Next();
            peer.Send(new PeerFrame(FrameKind.Status, [head, router.HasLinks ? 1u : 0, stamp, echo], [ids]));
        }
    }

    /// <returns>False if the frame is no status.</returns>
    internal bool OnStatus(PeerSession peer, PeerFrame status)
    {
        if (status is not { Numbers: [var head, var hasLinks, var stamp, var echo], Items: [var ids] }
            || ids.Length > MaxIds * sizeof(ulong) || ids.Length % sizeof(ulong) != 0)
        {
            return false;
        }

        peer.RoundTrips.OnReceived(stamp, echo);
        if (peer.IsSilos && hasLinks != 0)
        {
            router.OnSilosLinked();
        }

        // The newest chunk may be on its way.
        if (peer.IsTrusted && hasLinks != 0 && head <= replica.Node.View.Tips.Proposed.Number + 1)
        {
            _hasCaughtUp = true;
        }

        if (peer.IsSilos || peer.Budget.Requests.TryTake(StatusCost))
        {
            SendMissing(peer, ids);
        }

        return true;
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
        GossipItem[] missing = pool.FindMissing(inventory, settled > peer.Since ? settled : peer.Since);
        foreach (ImmutableArray<byte[]> part in PeerFrame.Split(missing.Select(static item => item.Encode())))
        {
            if (!peer.IsSilos && !peer.Budget.Served.TryTake(part.Sum(static item => item.Length)))
            {
                return;
            }

            peer.Send(new PeerFrame(FrameKind.Gossip, [], part));
        }
    }
}
