using Cloud.Protocol.Locks;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Watching;
using Cloud.Settlement.Work;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Puts a locked checkpoint in the place of L1's tip, which has wrong blobs. Not thread-safe.</summary>
/// <remarks>
/// The contract allows it only while the checkpoint is the tip. Version 3 takes the blobs that the lock names from any
/// key. Version 2 wants a key without stake to have signed the wrong blobs, and a validator to sign the right ones. In
/// other cases it refuses the simulation, and the checkpoint stays until the prune.
/// </remarks>
/// <param name="poster">Pays.</param>
/// <param name="validators">Signs with a validator's key, for version 2.</param>
/// <param name="options">The contract's time and the attempts.</param>
/// <param name="time">The clock.</param>
public sealed class CheckpointRepairer(
    LockedCheckpointPoster poster, PublicationSigner validators, LatePublisherOptions options, TimeProvider time)
{
    private Retries _retries = new(options.FirstRetry, options.LongestRetry, time);
    private Hash256 _damagedBy;
    private ulong _minedIn;

    /// <summary>Replaces the tip, if an attempt is due.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="damaged">The lock of the checkpoint that belongs in the tip's place.</param>
    /// <param name="locks">Has its data.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it; null if that place is not the tip's, or nothing was due.</returns>
    public async Task<LateStep?> TickAsync(
        WatcherView view,
        LockCertificate damaged,
        ILockedCheckpoints locks,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        ArgumentNullException.ThrowIfNull(damaged);
        ArgumentNullException.ThrowIfNull(locks);
        PostedCheckpoint tip = view.State.Pending;
        if (tip.Transaction != _damagedBy)
        {
            (_damagedBy, _retries) = (tip.Transaction, new Retries(options.FirstRetry, options.LongestRetry, time));
        }

        if (view.State.At(tip.Number - 1) is not { } below || !Replaces(damaged, tip.Record, below.Record)
            || view.Head.Number < _minedIn || !_retries.IsDue)
        {
            return null;
        }

        ulong slot = damaged.Checkpoint.Slot;
        if (await locks.CompleteAsync(damaged, cancellationToken).ConfigureAwait(false) is not { } complete
            || LatePublication.Of(complete, view.State, options.Clock) is not { } publication)
        {
            return new LateStep.Delayed(slot, "its data is not here", _retries.Failed());
        }

        ContractCallOutcome outcome = await poster.PostAsync(
            publication with { ParentBlobsHash = below.Record.BlobsHash },
            new ReplacedCheckpoint(damaged.Checkpoint, tip.Record, below.Record),
            complete.Lock.Data is null ? validators : null,
            cancellationToken).ConfigureAwait(false);
        switch (outcome)
        {
            case ContractCallOutcome.Mined { Receipt: { } receipt }:
                _minedIn = receipt.BlockNumber;
                return new LateStep.Posted(slot, receipt.TransactionHash, receipt.GasUsed);
            case ContractCallOutcome.Refused refused:
                return new LateStep.Delayed(slot, refused.Reason, _retries.Failed());
            case ContractCallOutcome.Delayed delayed:
                return new LateStep.Delayed(slot, delayed.Reason, _retries.Failed());
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    /// <summary>Only version 3, whose locks name blobs, takes another checkpoint than the tip's own.</summary>
    private static bool Replaces(LockCertificate locked, CheckpointRecord tip, CheckpointRecord below) =>
        locked.Data is not { } data
            ? locked.Checkpoint.Hash == tip.PayloadHash
            : locked.Checkpoint.Parent == below.PayloadHash && locked.Checkpoint.Slot >= tip.Slot
                && data.Blobs.Hash != tip.BlobsHash;
}
