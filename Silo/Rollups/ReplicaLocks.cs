using System.Collections.Immutable;
using Cloud.Grains.Interfaces;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;

namespace Cloud.Silo.Rollups;

/// <summary>The locked checkpoints that the process's replica has and L1 has not.</summary>
/// <param name="replica">The replica.</param>
/// <param name="grains">The slots' grains, which keep the certificates.</param>
/// <param name="l1">Packs, and tells what L1 has.</param>
/// <param name="clock">The contract's time.</param>
/// <param name="queue">What is on its way to L1 with its proposer's signature; null where nobody publishes here.</param>
internal sealed class ReplicaLocks(ReplicaNode replica, RollupGrains grains, RollupL1 l1, RollupClock clock, PublicationQueue? queue) : ILockedCheckpoints, ILatePublications
{
    private volatile LockedCheckpoint? _last;

    /// <inheritdoc/>
    public async Task<LatePublication?> FindNextAsync(CancellationToken cancellationToken = default) =>
        l1.View is { State: { } state } && replica.View.Locks.FirstOrDefault(held => held.Checkpoint.Parent == state.Pending.Record.PayloadHash) is { } next
            && await CompleteAsync(next, cancellationToken).ConfigureAwait(false) is { } complete
            ? LatePublication.Of(complete, state, clock)
            : null;

    /// <inheritdoc/>
    public async Task<LockCertificate?> FindLockAfterAsync(Hash256 tip, CancellationToken cancellationToken = default)
    {
        LockCertificate? found = replica.View.Locks.FirstOrDefault(held => held.Checkpoint.Parent == tip);

        // The queue keeps an expired publication until L1 is final, which takes a quarter of an hour on Ethereum.
        bool isOnItsWay = found is not null && queue is not null && l1.View is { } view
            && (await queue.ReadAsync(cancellationToken).ConfigureAwait(false)).Queue
                .Any(queued => queued.Job.Checkpoint == found.Checkpoint.Hash && !queue.HasExpired(queued.Job, view.Head));
        return isOnItsWay ? null : found;
    }

    /// <inheritdoc/>
    public async Task<LockedCheckpoint?> CompleteAsync(LockCertificate locked, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(locked);
        CheckpointHeader header = locked.Checkpoint;
        if (_last is { } last && last.Header == header)
        {
            return last;
        }

        CheckpointCertificate? certificate = (await grains.Slot(header.Slot).View().WaitAsync(cancellationToken).ConfigureAwait(false))?.Certificate;
        ReplicaView view = replica.View;
        ImmutableArray<ChunkProposal> chunks = [.. view.Recent.Where(block => block.Slot == header.Slot).Select(block => block.Proposal).OfType<ChunkProposal>().Take((int)header.Chunks).Select(view.Complete)];
        return certificate?.CheckpointHash == header.Hash && header.CommitsTo([.. chunks.Select(chunk => chunk.Header.Hash)])
            && await l1.PackAsync(new CheckpointPublication(header, certificate, chunks, DateTimeOffset.MinValue, DateTimeOffset.MaxValue), cancellationToken).ConfigureAwait(false)
                is PackingOutcome.Packed packed
            ? _last = new LockedCheckpoint(locked, packed.Request.Payload.Blobs)
            : null;
    }
}
