using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Work;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Replaces, mends or drops a wrong checkpoint, and posts a withheld one. Not thread-safe.</summary>
/// <remarks>Without mends only L1's tip can be repaired. Any other stays until the prune.</remarks>
/// <param name="poster">Sends what has blobs.</param>
/// <param name="caller">Sends a drop, which has none.</param>
/// <param name="locks">Has the data.</param>
/// <param name="options">The contract's time, this process's turns and the attempts.</param>
/// <param name="time">The clock.</param>
internal sealed class CheckpointRepairer(
    LockedCheckpointPoster poster,
    ContractCaller caller,
    ILockedCheckpoints locks,
    LatePublisherOptions options,
    TimeProvider time)
{
    // L1 takes any number of mends. One that has not helped after so many L1 blocks may have been reorganised away.
    // The wait doubles, because the cause can also be that this node does not read L1.
    private const ulong FirstWait = 16;

    // Under an hour on Ethereum: at most 30 blobs a day are paid in vain, and the chain never waits longer for a mend.
    private const ulong LongestWait = 256;

    private const string StoodIn = "was posted in its proposer's place";

    private static readonly ContractCallOutcome NoData = new ContractCallOutcome.Delayed("its data is not here");

    private Retries _retries = new(options.FirstRetry, options.LongestRetry, time);
    private PostedCheckpoint? _place;
    private ulong _minedIn;
    private ulong _againFrom;
    private ulong _wait;

    /// <summary>Sends a repair and waits for it, if an attempt is due.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="damage">What is wrong in that view.</param>
    /// <param name="token">Ends the wait.</param>
    /// <returns>Null if nothing was due.</returns>
    public async Task<LateStep?> TickAsync(WatcherView view, Damage damage, CancellationToken token)
    {
        (PostedCheckpoint wrong, LockCertificate locked, bool isMendable) = damage;
        if (!IsAttemptDue(wrong, view))
        {
            return null;
        }

        ulong slot = locked.Checkpoint.Slot;
        bool isOwn = locked.Checkpoint.Hash == wrong.Record.PayloadHash;
        ContractCallOutcome? outcome = wrong == view.State.Pending && !isMendable
            ? await ReplaceAsync(locked, view.State, token).ConfigureAwait(false)
            : null;
        if (outcome is ContractCallOutcome.Mined)
        {
            return Note(slot, outcome, StoodIn);
        }

        if (isMendable && view.Head.Number >= _againFrom
            && options.Clock.SlotAt(view.Head.Timestamp) is { } current && options.IsTurn(current, slot))
        {
            outcome = isOwn
                ? await MendAsync(wrong.Number, locked, token).ConfigureAwait(false)
                : await DropAsync(wrong.Number, locked, view.State, token).ConfigureAwait(false);
        }

        return Note(slot, outcome, isOwn
            ? $"had a wrong body as checkpoint {wrong.Number}, and was mended"
            : $"has made L1 drop its rival, checkpoint {wrong.Number}");
    }

    /// <summary>Posts the child of L1's tip in place of the members' publishers.</summary>
    /// <returns>Null if nothing was due.</returns>
    public async Task<LateStep?> PostMissingAsync(WatcherView view, CancellationToken token)
    {
        PostedCheckpoint tip = view.State.Pending;
        if (!IsAttemptDue(tip, view) || options.Clock.SlotAt(view.Head.Timestamp) is not { } current
            || await locks.FindLockAfterAsync(tip.Record.PayloadHash, token).ConfigureAwait(false) is not { } next)
        {
            return null;
        }

        // If its lock names blobs, no other checkpoint can land before a called one, so anybody posts it.
        bool isCalled = next.Data is not null && view.State.Reservation?.PayloadHash == next.Checkpoint.Hash;
        bool yields = options.YieldsToOthers && tip.Block.Number != _minedIn && Drain.IsUnderWay(view, options.Clock);
        if (!isCalled && (yields || !options.IsTurn(current, next.Checkpoint.Slot)))
        {
            return null;
        }

        ContractCallOutcome outcome = await ProposeAsync(next, view.State, late => poster.PostAsync(late, token), token)
            .ConfigureAwait(false);
        return Note(next.Checkpoint.Slot, outcome, StoodIn);
    }

    /// <summary>The waits begin anew at another checkpoint.</summary>
    private bool IsAttemptDue(PostedCheckpoint place, WatcherView view)
    {
        if (place != _place)
        {
            (_place, _againFrom, _wait) = (place, 0, FirstWait);
            _retries = new Retries(options.FirstRetry, options.LongestRetry, time);
        }

        return view.Head.Number >= _minedIn && _retries.IsDue;
    }

    private LateStep? Note(ulong slot, ContractCallOutcome? outcome, string deed)
    {
        switch (outcome)
        {
            case null:
                return null;
            case ContractCallOutcome.Mined { Receipt: var receipt }:
                _minedIn = receipt.BlockNumber;
                (_againFrom, _wait) = (_minedIn + _wait, Math.Min(2 * _wait, LongestWait));
                return new LateStep.Posted(slot, receipt.TransactionHash, deed);
            case ContractCallOutcome.Refused refused:
                return new LateStep.Delayed(slot, refused.Reason, _retries.Failed());
            case ContractCallOutcome.Delayed delayed:
                return new LateStep.Delayed(slot, delayed.Reason, _retries.Failed());
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    /// <summary>Only a lock that names blobs can replace another checkpoint than its own.</summary>
    private static bool Replaces(LockCertificate locked, CheckpointRecord tip, CheckpointRecord below) =>
        locked.Data is not { } data
            ? locked.Checkpoint.Hash == tip.PayloadHash
            : locked.Checkpoint.Parent == below.PayloadHash && locked.Checkpoint.Slot >= tip.Slot
                && data.Blobs.Hash != tip.BlobsHash;

    /// <returns>Null if the lock's place is not the tip's.</returns>
    private async Task<ContractCallOutcome?> ReplaceAsync(
        LockCertificate locked, RollupState state, CancellationToken token)
    {
        CheckpointRecord tip = state.Pending.Record;
        if (state.At(state.Pending.Number - 1)?.Record is not { } below || !Replaces(locked, tip, below))
        {
            return null;
        }

        ReplacedCheckpoint replaced = new(locked.Checkpoint, tip, below);
        return await ProposeAsync(locked, state, late => poster.ReplaceAsync(late, replaced, token), token)
            .ConfigureAwait(false);
    }

    private async Task<ContractCallOutcome> ProposeAsync(
        LockCertificate locked,
        RollupState state,
        Func<LatePublication, Task<ContractCallOutcome>> send,
        CancellationToken token) =>
        await locks.CompleteAsync(locked, token).ConfigureAwait(false) is not { } complete ? NoData
        : LatePublication.Of(complete, state, options.Clock) is { } late ? await send(late).ConfigureAwait(false)
        : new ContractCallOutcome.Delayed(PostingDrafter.NotOnL1);

    private async Task<ContractCallOutcome> MendAsync(ulong number, LockCertificate locked, CancellationToken token) =>
        await locks.CompleteAsync(locked, token).ConfigureAwait(false) is { } complete
            ? await poster.MendAsync(number, complete, token).ConfigureAwait(false)
            : NoData;

    private async Task<ContractCallOutcome> DropAsync(
        ulong number, LockCertificate rival, RollupState state, CancellationToken token) =>
        state.At(number - 1) is { } parent
        && state.Checkpoints.Find(one => one.Number >= number && !one.Record.IsInsideBatch) is { } entry
        && state.Committees.GetValueOrDefault(options.Clock.EpochOf(rival.Checkpoint.Slot)) is { } committee
        && rival.Data is not null
            ? await caller.SendAsync(
                RepairCalls.Drop(number, entry.Record, parent.Record, rival, committee), null, token)
                .ConfigureAwait(false)
            : new ContractCallOutcome.Delayed("L1 does not show its committee, or its lock names no blobs");
}
