using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Publishing;

namespace Cloud.Silo.Rollups;

/// <summary>The backlog as the process's replica and blob store have it.</summary>
internal sealed class LockedBacklog(ReplicaNode replica, BlobArchive blobs) : IBacklog
{
    /// <inheritdoc/>
    public ImmutableArray<LockCertificate> Locks => replica.View.Locks;

    /// <inheritdoc/>
    public ulong? FirstUnlockedSlot
    {
        get
        {
            ReplicaView view = replica.View;
            return view.Recent.FirstOrDefault(block => block.Number > view.Tips.Locked.Number)?.Slot;
        }
    }

    /// <inheritdoc/>
    public BlobArchive Blobs => blobs;

    /// <inheritdoc/>
    public Earnings? EarningsOf(CheckpointHeader header)
    {
        ReplicaView view = replica.View;
        Earnings earned = default;
        for (ulong number = header.FirstBlock; number < header.FirstBlock + header.Chunks; number++)
        {
            if (view.FindHeader(number) is not { } block)
            {
                return null;
            }

            earned = earned.Add(Earnings.Of(block.GasUsed, block.BaseFeePerGas));
        }

        return earned;
    }
}
