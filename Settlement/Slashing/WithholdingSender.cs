using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Settlement.Work;

namespace Cloud.Settlement.Slashing;

/// <summary>Calls on L1 for a locked checkpoint that nobody has posted, and makes the proposers pay that do not post it then. L1 shows what is left to do. Not safe for several threads.</summary>
/// <param name="caller">Who pays, and how much at most.</param>
/// <param name="clock">The contract's time.</param>
/// <param name="options">The attempts.</param>
/// <param name="time">The clock.</param>
public sealed class WithholdingSender(ContractCaller caller, RollupClock clock, EvidenceSenderOptions options, TimeProvider time)
{
    /// <summary>Slots after a checkpoint's window that are left to those who can post it: to call costs as much as to post.</summary>
    private const ulong Patience = 2;

    private readonly HashSet<(Hash256 Checkpoint, Address Proposer)> _useless = [];
    private readonly Retries _retries = new(options.FirstRetry, options.LongestRetry, time);
    private ulong _minedIn;

    /// <summary>The validators whose keys this installation holds; none by default.</summary>
    /// <remarks>
    /// They are never slashed from here, and while there is one no call is made. A call's window begins when L1 mines
    /// it, which has no bound, so any validator can be a proposer in it; and anybody may then slash that proposer.
    /// </remarks>
    public Func<IReadOnlyCollection<Address>> OwnValidators { get; init; } = static () => [];

    /// <summary>Does what is due next, and waits for its transaction.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="locks">What is locked.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it; null where nothing was due.</returns>
    public async Task<WithholdingStep?> TickAsync(WatcherView view, ILockedCheckpoints locks, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        ArgumentNullException.ThrowIfNull(locks);
        if (clock.SlotAt(view.Head.Timestamp) is not { } current || view.Head.Number < _minedIn || !_retries.IsDue)
        {
            return null;
        }

        IReadOnlyCollection<Address> own = OwnValidators();
        foreach (CalledCheckpoint call in view.State.Calls)
        {
            for (ulong slot = call.FirstSlot; current > call.LastSlot && slot <= call.LastSlot; slot++)
            {
                if (view.State.Committees.TryGetValue(clock.EpochOf(slot), out Committee? committee) && committee.ProposerAt(slot) is var proposer
                    && !own.Contains(proposer) && !call.Paid.Contains(proposer)
                    && !_useless.Contains((call.PayloadHash, proposer)))
                {
                    return await PunishAsync(call, slot, committee, cancellationToken).ConfigureAwait(false);
                }
            }
        }

        return own.Count > 0 ? null : await CallAsync(view, current, locks, cancellationToken).ConfigureAwait(false);
    }

    private async Task<WithholdingStep> PunishAsync(CalledCheckpoint call, ulong slot, Committee committee, CancellationToken cancellationToken)
    {
        Address proposer = committee.ProposerAt(slot);
        switch (await caller.SendAsync(RollupCalls.SlashWithholding(call.PayloadHash, slot, committee), cancellationToken: cancellationToken).ConfigureAwait(false))
        {
            case ContractCallOutcome.Mined { Receipt: { } receipt }:
                Mined(receipt.BlockNumber);
                RollupEvent.ValidatorSlashed? slashed = receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.ValidatorSlashed>().FirstOrDefault();
                return new WithholdingStep.Punished(call.Slot, proposer, receipt.TransactionHash, slashed?.Amount ?? default);
            case ContractCallOutcome.Refused refused:
                _useless.Add((call.PayloadHash, proposer));
                return new WithholdingStep.Useless(call.Slot, proposer, refused.Reason);
            case ContractCallOutcome.Delayed delayed:
                return new WithholdingStep.Delayed(call.Slot, delayed.Reason, _retries.Failed());
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    /// <summary>Calls for the checkpoint that has to come next.</summary>
    private async Task<WithholdingStep?> CallAsync(WatcherView view, ulong current, ILockedCheckpoints locks, CancellationToken cancellationToken)
    {
        ulong wait = clock.InclusionWindow + Patience;
        ulong provable = (ulong)clock.ProofWindow * clock.EpochSlots;
        return await locks.FindLockAfterAsync(view.State.Pending.Record.PayloadHash, cancellationToken).ConfigureAwait(false) is { Checkpoint: { } missing } locked
            && missing.Slot + wait <= current && missing.Slot + provable >= current && !view.State.Calls.Exists(call => call.PayloadHash == missing.Hash)
                ? await CallAsync(locked, view, cancellationToken).ConfigureAwait(false)
                : null;
    }

    private async Task<WithholdingStep?> CallAsync(LockCertificate locked, WatcherView view, CancellationToken cancellationToken)
    {
        CheckpointHeader header = locked.Checkpoint;
        if (!view.State.Committees.TryGetValue(clock.EpochOf(header.Slot), out Committee? committee) || view.State.Inbox.CountAt(header.InHash) is not { } deposits)
        {
            return null;
        }

        Bytes data = RollupCalls.CallForCheckpoint(view.State.Pending.Record.BlobsHash, header.Encode(), deposits, CheckpointLock.Of(locked, committee));
        switch (await caller.SendAsync(data, cancellationToken: cancellationToken).ConfigureAwait(false))
        {
            case ContractCallOutcome.Mined { Receipt: { } receipt }:
                Mined(receipt.BlockNumber);
                return new WithholdingStep.Called(header.Slot, receipt.TransactionHash);
            case ContractCallOutcome.Refused refused:
                return new WithholdingStep.Delayed(header.Slot, refused.Reason, _retries.Failed());
            case ContractCallOutcome.Delayed delayed:
                return new WithholdingStep.Delayed(header.Slot, delayed.Reason, _retries.Failed());
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    private void Mined(ulong block)
    {
        _minedIn = block;
        _retries.Succeeded();
    }
}
