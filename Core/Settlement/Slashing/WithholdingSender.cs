using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Work;
using Cloud.Protocol.Messages;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Watching;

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
    private readonly WithholdingCalls _calls = WithholdingCalls.Of(options.Contract, clock);
    private readonly Retries _retries = new(options.FirstRetry, options.LongestRetry, time);
    private ulong _minedIn;

    // The lock of the last call. It has the evidence, and the replica forgets it once L1 has skipped its checkpoint.
    private LockCertificate? _called;

    /// <summary>The validators whose keys this installation holds; none by default.</summary>
    /// <remarks>They are never slashed from here.</remarks>
    public Func<IReadOnlyCollection<Address>> OwnValidators { get; init; } = static () => [];

    /// <summary>Slots that a locked checkpoint may stay off L1 on purpose. No call is made during them.</summary>
    public ulong PostDelaySlots { get; init; }

    /// <summary>Whether this installation's own posting of the missing checkpoint is in L1's mempool.</summary>
    public Func<bool> IsPosting { get; init; } = static () => false;

    /// <summary>Does what is due next, and waits for its transaction.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="locks">What is locked.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it; null where nothing was due.</returns>
    public async Task<WithholdingStep?> TickAsync(WatcherView view, ILockedCheckpoints locks, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        ArgumentNullException.ThrowIfNull(locks);
        if (view.State.Reservation is { } open && _called?.Checkpoint.Hash != open.PayloadHash)
        {
            Hash256 tip = view.State.Pending.Record.PayloadHash;
            LockCertificate? next = await locks.FindLockAfterAsync(tip, cancellationToken).ConfigureAwait(false);
            _called = next?.Checkpoint.Hash == open.PayloadHash ? next : null;
        }

        if (clock.SlotAt(view.Head.Timestamp) is not { } current || view.Head.Number < _minedIn || !_retries.IsDue)
        {
            return null;
        }

        IReadOnlyCollection<Address> own = OwnValidators();
        foreach ((CalledCheckpoint call, Address proposer, Bytes evidence) in
            _calls.FindDebtors(view.State, current, _called))
        {
            if (!own.Contains(proposer) && !_useless.Contains((call.PayloadHash, proposer)))
            {
                return await PunishAsync(call, proposer, evidence, cancellationToken).ConfigureAwait(false);
            }
        }

        return _calls.Serves(own, view.State) && !IsPosting() && !Drain.IsUnderWay(view, clock)
            ? await CallAsync(view, current, locks, cancellationToken).ConfigureAwait(false)
            : null;
    }

    private async Task<WithholdingStep> PunishAsync(
        CalledCheckpoint call, Address proposer, Bytes evidence, CancellationToken cancellationToken)
    {
        switch (await caller.SendAsync(evidence, cancellationToken: cancellationToken).ConfigureAwait(false))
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
        ulong wait = clock.InclusionWindow + Patience + PostDelaySlots;
        ulong provable = (ulong)clock.ProofWindow * clock.EpochSlots;
        return await locks.FindLockAfterAsync(view.State.Pending.Record.PayloadHash, cancellationToken).ConfigureAwait(false) is { Checkpoint: { } missing } locked
            && missing.Slot + wait <= current && missing.Slot + provable >= current && _calls.MayCall(view.State, locked)
                ? await CallAsync(locked, view, cancellationToken).ConfigureAwait(false)
                : null;
    }

    private async Task<WithholdingStep?> CallAsync(LockCertificate locked, WatcherView view, CancellationToken cancellationToken)
    {
        CheckpointHeader header = locked.Checkpoint;
        if (_calls.CallFor(view.State, locked) is not { } data)
        {
            return null;
        }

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
