using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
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

    // The lock of the last call. It has the evidence, and the replica forgets it once L1 has skipped its checkpoint.
    private LockCertificate? _called;

    /// <summary>The validators whose keys this installation holds; none by default.</summary>
    /// <remarks>
    /// They are never slashed from here. On version 2 no call is made while there is one: any validator can be a
    /// proposer in a call's window, and anybody may slash it for an outage. On version 3 a call costs no honest
    /// validator anything, and is made if the newest committee has a member of somebody else.
    /// </remarks>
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
        if (options.Version >= 3 && view.State.Reservation is { } open && _called?.Checkpoint.Hash != open.PayloadHash)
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
        if (options.Version >= 3)
        {
            if (FindSkipper(view.State) is var (skipped, skipper, signature) && MayPunish(skipped, skipper, own))
            {
                Bytes evidence = SlashingCalls.SlashWithholding(skipped.PayloadHash, CompactSignature.From(signature));
                return await PunishAsync(skipped, skipper, evidence, cancellationToken).ConfigureAwait(false);
            }

            // While a backlog drains, each new tip has an old child, and nobody withholds it.
            bool isDraining = IsPosting()
                || view.Head.Timestamp < view.State.Pending.Timestamp + (Patience * clock.SlotDuration);
            return !isDraining && view.State.Committees.Values.LastOrDefault()?.Members.All(own.Contains) == false
                ? await CallAsync(view, current, locks, cancellationToken).ConfigureAwait(false)
                : null;
        }

        foreach (CalledCheckpoint call in view.State.Calls)
        {
            for (ulong slot = call.FirstSlot; current > call.LastSlot && slot <= call.LastSlot; slot++)
            {
                if (view.State.Committees.TryGetValue(clock.EpochOf(slot), out Committee? committee) && committee.ProposerAt(slot) is var proposer
                    && MayPunish(call, proposer, own))
                {
                    Bytes evidence = RollupCalls.SlashWithholding(call.PayloadHash, slot, committee);
                    return await PunishAsync(call, proposer, evidence, cancellationToken).ConfigureAwait(false);
                }
            }
        }

        return own.Count > 0 ? null : await CallAsync(view, current, locks, cancellationToken).ConfigureAwait(false);
    }

    private bool MayPunish(CalledCheckpoint call, Address proposer, IReadOnlyCollection<Address> own) =>
        !own.Contains(proposer) && !call.Paid.Contains(proposer) && !_useless.Contains((call.PayloadHash, proposer));

    /// <summary>The proposer that has taken the called checkpoint's place, if the lock has its signature.</summary>
    private (CalledCheckpoint Call, Address Proposer, Signature LockedData)? FindSkipper(RollupState state)
    {
        if (_called is not { Checkpoint: { } header, Data: { } data }
            || state.Calls.FindLast(made => made.PayloadHash == header.Hash) is not { } call
            || state.Find(header.Parent) is not { } parent || state.At(parent.Number + 1)?.Record is not { } instead
            || !state.Committees.TryGetValue(clock.EpochOf(instead.Slot), out Committee? proposers)
            || !state.Committees.TryGetValue(clock.EpochOf(header.Slot), out Committee? voters))
        {
            return null;
        }

        Address proposer = proposers.ProposerAt(instead.Slot);
        return data.Signers.Find(voters.IndexOf(proposer)) is { } signature ? (call, proposer, signature) : null;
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
            && missing.Slot + wait <= current && missing.Slot + provable >= current && MayCall(view.State, locked)
                ? await CallAsync(locked, view, cancellationToken).ConfigureAwait(false)
                : null;
    }

    /// <summary>On version 3 a call ends when its parent is removed or replaced, and can be made again.</summary>
    private bool MayCall(RollupState state, LockCertificate locked) => options.Version >= 3
        ? locked.Data is not null && state.Reservation is null
        : !state.Calls.Exists(call => call.PayloadHash == locked.Checkpoint.Hash);

    private async Task<WithholdingStep?> CallAsync(LockCertificate locked, WatcherView view, CancellationToken cancellationToken)
    {
        CheckpointHeader header = locked.Checkpoint;
        if (!view.State.Committees.TryGetValue(clock.EpochOf(header.Slot), out Committee? committee) || view.State.Inbox.CountAt(header.InHash) is not { } deposits)
        {
            return null;
        }

        Hash256 parent = view.State.Pending.Record.BlobsHash;
        Bytes data = options.Version >= 3
            ? SlashingCalls.CallForCheckpoint(parent, deposits, locked, committee)
            : RollupCalls.CallForCheckpoint(parent, header.Encode(), deposits, CheckpointLock.Of(locked, committee));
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
