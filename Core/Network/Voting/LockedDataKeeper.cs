using Cloud.Consensus.Attesting;
using Cloud.Consensus.Ports;
using Cloud.Network.Ports;
using Cloud.Network.Pulls;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Network.Voting;

/// <summary>Stores the blobs of each lock, so that this node can post it when the others are gone.</summary>
/// <remarks>A follower has packed none, and a member may have packed another certificate. Not thread-safe.</remarks>
internal sealed class LockedDataKeeper(
    LockPacker packer, CertificateChoice choice, PeerPulls pulls, ILocal<IReplicaReader> replica, IBlobShelf shelf)
{
    private readonly HashSet<Hash256> _kept = [];
    private readonly HashSet<Hash256> _packed = [];

    internal async Task KeepAsync(CancellationToken cancellationToken)
    {
        // The replica can execute a checkpoint from its blobs if no peer has the signed chunks any more.
        ReplicaView view = replica.Node.View;
        LockCertificate[] locks =
            view.MissingLocked is { } header && await replica.Node.FindLockAsync(header.Slot) is { } missing
                ? [missing, .. view.Locks]
                : [.. view.Locks];
        Hash256[] named = [.. locks.Select(static held => held.Data?.Blobs.Hash ?? default)];
        _kept.IntersectWith(named);
        _packed.IntersectWith(named);
        foreach (LockCertificate held in locks)
        {
            if (held.Data?.Blobs is { } blobs && !_kept.Contains(blobs.Hash)
                && await KeepAsync(held, blobs, cancellationToken))
            {
                _kept.Add(blobs.Hash);
            }
        }
    }

    private async Task<bool> KeepAsync(LockCertificate held, LockedBlobs blobs, CancellationToken cancellationToken)
    {
        foreach (Hash256 hash in blobs.VersionedHashes)
        {
            if (await shelf.FindAsync(hash, cancellationToken) is not null)
            {
                continue;
            }

            // Packing needs no peer, and usually gives these blobs.
            if (choice.Find(held.Checkpoint.Slot) is { } chosen && chosen.CheckpointHash == held.Checkpoint.Hash
                && _packed.Add(blobs.Hash) && await packer.PackAsync(held.Checkpoint, chosen) == blobs)
            {
                return true;
            }

            if (!await pulls.PullBlobAsync(hash))
            {
                return false;
            }
        }

        return true;
    }
}
