using Cloud.Consensus.Ports;
using Cloud.Network.Pulls;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Network.Node;

/// <summary>Stores the blobs of each lock, so that this node can post it when the others are gone.</summary>
/// <remarks>A follower has packed none, and a member may have packed another certificate. Not thread-safe.</remarks>
internal sealed class LockedDataKeeper(PeerPulls pulls, ILocal<IReplicaReader> replica)
{
    private readonly HashSet<Hash256> _kept = [];

    internal async Task KeepAsync()
    {
        // The replica can execute a checkpoint from its blobs if no peer has the signed chunks any more.
        ReplicaView view = replica.Node.View;
        LockCertificate[] locks =
            view.MissingLocked is { } header && await replica.Node.FindLockAsync(header.Slot) is { } missing
                ? [missing, .. view.Locks]
                : [.. view.Locks];
        Hash256[] named = [.. locks.Select(static held => held.Data?.Blobs.Hash ?? default)];
        _kept.IntersectWith(named);
        foreach (LockCertificate held in locks)
        {
            if (held.Data?.Blobs is { } blobs && !_kept.Contains(blobs.Hash)
                && await pulls.PullBlobsAsync(blobs))
            {
                _kept.Add(blobs.Hash);
            }
        }
    }
}
