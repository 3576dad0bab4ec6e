using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Watching;
using Cloud.Settlement.Work;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Posts locked checkpoints whose proposers have not: what is promised then comes later, and is not lost. L1 shows what is missing, so that nothing is posted twice and nothing need be remembered.
/// Not safe for several threads.</summary>
/// <remarks>A node uses it where it posts no batches: on contract version 2, or without binding locks.</remarks>
/// <param name="poster">Signs and pays.</param>
/// <param name="options">When.</param>
/// <param name="time">The clock.</param>
internal sealed class LatePublisher(LockedCheckpointPoster poster, LatePublisherOptions options, TimeProvider time)
{
    private Retries _retries = new(options.FirstRetry, options.LongestRetry, time);
    private Hash256 _tip;
    private ulong _minedIn;

    /// <summary>Posts the checkpoint that has to come next, where it is due.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="locks">What is locked.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it; null where nothing was due.</returns>
    public async Task<LateStep?> TickAsync(WatcherView view, ILockedCheckpoints locks, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        ArgumentNullException.ThrowIfNull(locks);
        CheckpointRecord tip = view.State.Pending.Record;
        if (tip.PayloadHash != _tip)
        {
            _tip = tip.PayloadHash;
            _retries = new Retries(options.FirstRetry, options.LongestRetry, time);
        }

        if (options.Clock.SlotAt(view.Head.Timestamp) is not { } current || view.Head.Number < _minedIn || !_retries.IsDue)
        {
            return null;
        }

        if (await locks.FindLockAfterAsync(tip.PayloadHash, cancellationToken).ConfigureAwait(false) is not { } found)
        {
            return null;
        }

        // On version 3 no other checkpoint can land before a called one, so whoever has it posts it.
        bool isCalled = found.Data is not null && view.State.Reservation?.PayloadHash == found.Checkpoint.Hash;
        bool yields = options.YieldsToOthers && view.State.Pending.Block.Number != _minedIn
            && Drain.IsUnderWay(view, options.Clock);
        if (!isCalled && (yields || !options.IsTurn(current, found.Checkpoint.Slot)))
        {
            return null;
        }

        return await locks.CompleteAsync(found, cancellationToken).ConfigureAwait(false) is { } complete
            ? await PostAsync(complete, view, cancellationToken).ConfigureAwait(false)
            : Delay(found.Checkpoint.Slot, "its data is not here");
    }

    /// <summary>Posts a locked checkpoint on top of the chain, whosever turn it is.</summary>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it.</returns>
    public async Task<LateStep> PostAsync(LockedCheckpoint checkpoint, WatcherView view, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        ArgumentNullException.ThrowIfNull(view);
        ulong slot = checkpoint.Header.Slot;
        if (LatePublication.Of(checkpoint, view.State, options.Clock) is not { } publication)
        {
            return Delay(slot, "its committee, or messages that it consumes, are not on L1");
        }

        switch (await poster.PostAsync(publication, cancellationToken).ConfigureAwait(false))
        {
            case ContractCallOutcome.Mined { Receipt: { } receipt }:
                _minedIn = receipt.BlockNumber;
                return new LateStep.Posted(slot, receipt.TransactionHash);
            case ContractCallOutcome.Refused refused:
                return Delay(slot, refused.Reason);
            case ContractCallOutcome.Delayed delayed:
                return Delay(slot, delayed.Reason);
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    private LateStep.Delayed Delay(ulong slot, string reason) => new(slot, reason, _retries.Failed());
}
