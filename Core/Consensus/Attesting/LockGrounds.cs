using System.Collections.Concurrent;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Attesting;

/// <summary>
/// What chunks and checkpoints stand on, for the members in this silo that may be locked on something else.
/// </summary>
internal sealed class LockGrounds(
    CertificateBook certificates,
    LockVoter locks,
    RollupSettings rollup,
    ILocal<IVotingReplica> replica,
    ICommittees committees,
    IValidators validators,
    ISlotTallies slotTallies,
    Requests requests,
    DutyScope scope)
{
    // Of slots that pass others by; signatures were checked where the member gave one.
    private readonly ConcurrentDictionary<(ulong Epoch, ulong Slot, int Member), EntryAnswer> _entries = new();

    /// <summary>Finds what a block of a slot stands on.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="block">The last block that counts; those of the slot itself are passed over.</param>
    /// <param name="isCheckpoint">Whether the slot's checkpoint is to be attested.</param>
    /// <param name="member">The ledger of the member that asks.</param>
    /// <param name="chunk">The block of a sealed chunk whose prefix is to be attested too; null for none.</param>
    /// <returns>Null where L1 takes nothing late, so that a lock obliges to nothing.</returns>
    internal async Task<LockGround?> FindAsync(
        ulong slot, Hash256 block, bool isCheckpoint, ISigningLedger member, Hash256? chunk = null)
    {
        if (replica.Node.Options.Chain.Late is not { } late)
        {
            return null;
        }

        LockGround ground = await replica.Node.FindGroundAsync(slot, block, chunk);
        CommitteeRules rules = rollup.Committees;

        // Whoever is locked on what can never get to L1 is free again: the lock has expired, or is void.
        LockRank open = new(late.FirstOpen(slot), 0);
        open = ground.NewestVoid is { } newest && newest >= open.Slot ? new LockRank(newest, 1) : open;
        ground = ground with
        {
            Below =
            [
                .. ground.Below.Select(
                    step => Raised(step with { IsCertified = step.IsCertified || certificates.Has(step.Point.Hash) })),
            ],
            OpenFrom = rules.EpochOf(slot),
            IsCheckpoint = isCheckpoint,
        };
        ulong epoch = rules.EpochOf(slot);
        ulong begin = epoch * (ulong)rules.SlotsPerEpoch;
        if (!isCheckpoint || ground.Below is not [var parent, ..])
        {
            // A chunk's attestation does not wait for the old committee.
            return NeedsHandOver(ground.AfterParent) ? ground with { Prefix = null } : ground;
        }

        // What builds on a prefix skips any other checkpoint of that slot.
        ulong first = parent.IsReplaceable ? parent.Point.Rank.Slot : ground.AfterParent;
        if (first >= slot || !parent.IsCertified)
        {
            return ground;
        }

        if (await FindLockableAsync(first, slot, member) is { } lockable)
        {
            return lockable < ground.AfterParent
                ? ground with { Below = [parent with { IsCertified = false }] }
                : ground with { LandsFrom = Math.Min(ground.LandsFrom, lockable) };
        }

        // A quorum that has signed nothing in between frees the others to go on, at once and whatever they are locked
        // on. Where an epoch begins in between, the old committee answers once more; one that is gone is not waited for
        // for ever.
        ground = ground with
        {
            Entries = [(await AskAsync(slot, slot, parent)).Entries],
            OpenFrom = NeedsHandOver(first) ? epoch - 1 : epoch,
        };
        ulong asked = Math.Min(ground.FirstOpen, Math.Max(first, ground.OpenFrom * (ulong)rules.SlotsPerEpoch));
        for (ulong old = rules.EpochOf(asked); old < epoch; old++)
        {
            (SlotEntries entries, SlotEntries votes) =
                await AskAsync(old * (ulong)rules.SlotsPerEpoch, slot, parent);
            ground = ground with { Entries = ground.Entries.Add(entries), HandOvers = ground.HandOvers.Add(votes) };
        }

        return ground;

        bool NeedsHandOver(ulong skippedFrom) => skippedFrom < begin && slot - begin < ConsensusTimetable.LateSlots;

        LockStep Raised(LockStep step) =>
            step.IsCertified && step.Point.Rank < open ? new(step.Point with { Rank = open }, true) : step;
    }

    /// <summary>Finds what a checkpoint skips that a member is to vote for.</summary>
    /// <param name="slot">The checkpoint's slot.</param>
    /// <param name="parent">Hash of its parent's header.</param>
    /// <returns>Null where a lock obliges to nothing.</returns>
    internal async Task<LockGround?> FindSkippedAsync(ulong slot, Hash256 parent)
    {
        if (replica.Node.Options.Chain.Late is null)
        {
            return null;
        }

        // Of a parent that is not known here, the checkpoint may skip anything.
        SkippedSlots skipped = await replica.Node.FindSkippedSlotsAsync(slot, parent) ?? new(0, slot, default);
        return new LockGround(slot, []) { IsLockVote = true, Skipped = skipped };
    }

    /// <summary>
    /// Whether a member loses nothing by leaving the slots before one: no checkpoint of them can still be proposed, and
    /// none that was can still be certified or locked. The backlog has all the votes that it needs.
    /// </summary>
    internal async Task<bool> IsLeftAsync(ulong slot, ISigningLedger member) =>
        slot == 0
            || (scope.Now > rollup.Timetable.Consensus.ReceiveDeadline(slot - 1)
            && await FindLockableAsync(replica.Node.RunAhead?.FirstUnlockedSlot ?? 0, slot, member, isAttestable: true)
                is null);

    /// <summary>
    /// Finds a slot whose checkpoint a quorum has attested, and whose lock can still come: what passes it by has to
    /// wait.
    /// </summary>
    private async Task<ulong?> FindLockableAsync(
        ulong from, ulong before, ISigningLedger member, bool isAttestable = false)
    {
        CheckpointHeader? prefix = replica.Node.ReplaceablePrefix;
        ulong oldest = Math.Max(replica.Node.LockableFrom, before - Math.Min(before, ConsensusTimetable.LateSlots));
        for (ulong slot = Math.Max(from, oldest); slot < before; slot++)
        {
            if (await committees.IsSkipped(slot))
            {
                continue;
            }

            // Who does not answer may have something.
            if (await requests.Ask(slotTallies.View(slot)) is not { } view)
            {
                return slot;
            }

            if (isAttestable && view is { Certificate: null, Proposal: not null }
                && scope.Now <= rollup.Timetable.Consensus.AttestationDeadline(slot))
            {
                return slot;
            }

            // Processes see a parent settle at different times, and installations also the checkpoint land as a prefix.
            // One that left the slot in between could not join the votes of the others.
            bool isShared = slotTallies.LacksQuorum(slot);
            if (view is { Certificate: { } certificate, Proposal: { } proposal }
                && ((isShared && isAttestable) || proposal.Header != prefix)
                && await replica.Node.IsHeldOrSettlingAsync(proposal.Header.Parent)
                && !await replica.Node.IsVoidAsync(proposal.Header.Hash))
            {
                scope.Runner.Start(DutyKind.Import, slot, () => certificates.Take(certificate));

                // A member that has left the slot has no vote to lose. If all have, waiting would only stop the chain.
                if (view.Lock is not null || !member.HasLeft(slot, proposal.Header.Hash)
                    || (slot != prefix?.Slot && !(await replica.Node.FindLapsedSlotsAsync()).Contains(slot)))
                {
                    return slot;
                }
            }
        }

        return null;
    }

    /// <summary>Whether a member has signed its entry. A signed entry that denies a known vote is reported.</summary>
    private bool CheckSignature(Address member, ulong slot, EntryAnswer reply)
    {
        if (Signature.Decode(reply.Signature, out Signature signature) != SignatureFault.None)
        {
            return false;
        }

        SignedEntry entry = new(slot, reply.UnlockedFrom, signature);
        if (!rollup.Domains.TryRecover(entry.Statement, signature, out Address signer) || signer != member)
        {
            return false;
        }

        locks.Compare(in member, entry);
        return true;
    }

    /// <summary>Has the committee of a slot say that it has entered another one.</summary>
    /// <returns>
    /// The entries, and the same by lock votes alone. A hand-over needs only the latter, so it does not wait until an
    /// attestation has lapsed.
    /// </returns>
    private async Task<(SlotEntries Entries, SlotEntries Votes)> AskAsync(ulong of, ulong slot, LockStep parent)
    {
        ulong epoch = rollup.Committees.EpochOf(of);
        if (await committees.OfSlot(of) is not Committee committee)
        {
            // Where nobody could sign, nobody has to say so.
            SlotEntries none = new(epoch, await committees.IsSkipped(of) ? 0 : int.MaxValue, []);
            return (none, none);
        }

        await Task.WhenAll(committee.Members.Select(async (member, place) =>
        {
            if (!_entries.ContainsKey((epoch, slot, place))
                && await requests.Ask(validators.Find(member).Enter(slot)) is { } reply
                && (reply.IsUnsigned || CheckSignature(member, slot, reply)))
            {
                _entries[(epoch, slot, place)] = reply;
            }
        }));
        foreach ((ulong Epoch, ulong Slot, int Member) old in
            _entries.Keys.Where(key => key.Slot + ConsensusTimetable.LateSlots < slot))
        {
            _entries.TryRemove(old, out _);
        }

        // Any quorum will do. Who has signed above the parent counts as one who does not answer: else a proposer that
        // attested its own checkpoint alone would hold up all others.
        return (
            By(static reply => reply.UnlockedFrom, parent.Point.Rank),
            By(static reply => reply.VotedBefore ?? reply.UnlockedFrom, parent.AmongLocks.Rank));

        SlotEntries By(Func<EntryAnswer, ulong> said, LockRank most) => new(epoch, committee.Quorum,
        [
            .. _entries.Where(entry => (entry.Key.Epoch, entry.Key.Slot) == (epoch, slot))
                .Select(entry => new SlotEntry(entry.Key.Member, slot, Below(said(entry.Value))))
                .Where(entry => entry.High.Rank <= most),
        ]);

        static LockPoint Below(ulong from) => from == 0 ? default : new LockPoint(new LockRank(from - 1, 1), default);
    }
}
