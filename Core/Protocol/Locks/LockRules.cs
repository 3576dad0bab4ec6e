using Cloud.Protocol.Committees;

namespace Cloud.Protocol.Locks;

/// <summary>When a member attests, votes to lock, and enters a slot, so that two points of which neither stands on the other are never both locked, whoever proposes and whatever is late.</summary>
/// <remarks>
/// A point is certified by a quorum's attestations and locked by a quorum's lock votes. Of two quorums at least one honest member is in both:
/// it attested once at each place and on one chain in a slot, so what is certified in the slot of a lock and above it stands on the lock; and it left the slot of its vote for good, so the
/// first chunk of each later slot had to name a justification at or above the lock, or prove by a quorum's entries that there is none.
/// Where the committee changes, the old one answers once more: its entries are needed as long as the chain stands on a point of its epoch.
/// </remarks>
public static class LockRules
{
    /// <summary>Enters a slot. It cannot be left again towards an earlier one.</summary>
    /// <param name="state">What the member has promised.</param>
    /// <param name="member">Its place in the committee.</param>
    /// <param name="slot">The slot that begins.</param>
    /// <returns>The state to store, and what to send then; null where the member is in the slot, or in a later one.</returns>
    public static (LockState State, SlotEntry Entry)? Enter(LockState state, int member, ulong slot)
    {
        ArgumentNullException.ThrowIfNull(state);
        return slot <= state.Slot ? null : (state with { Slot = slot, Attested = [] }, new SlotEntry(member, slot, state.High));
    }

    /// <summary>Decides about a chunk whose re-execution gave what it says.</summary>
    /// <param name="state">What the member has promised.</param>
    /// <param name="proposal">The chunk, with a justification whose certificate was checked.</param>
    /// <param name="rules">Which epoch a slot is in.</param>
    /// <returns>The state to store before the attestation is sent, the same one where it was sent before; or why there is none.</returns>
    public static (LockState? State, LockRefusal? Refusal) Attest(LockState state, LockProposal proposal, CommitteeRules rules)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(proposal);
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentOutOfRangeException.ThrowIfZero(proposal.Point.Rank.Chunks);
        (ulong slot, uint chunks) = proposal.Point.Rank;
        int index = (int)chunks - 1;
        if (slot != state.Slot || index > state.Attested.Length)
        {
            return (null, slot < state.Slot ? LockRefusal.SlotLeft : LockRefusal.TooEarly);
        }

        if (index < state.Attested.Length)
        {
            return state.Attested[index] == proposal.Point.Hash ? (state, null) : (null, LockRefusal.OtherAttested);
        }

        LockRefusal? refusal = index > 0
            ? proposal.Parent == state.Attested[^1] ? null : LockRefusal.OtherParent
            : CheckFirst(state, proposal, rules);
        return refusal is null ? (state with { Attested = state.Attested.Add(proposal.Point.Hash) }, null) : (null, refusal);
    }

    /// <summary>Takes a certified point.</summary>
    /// <param name="state">What the member has promised.</param>
    /// <param name="certified">A point whose certificate was checked.</param>
    /// <returns>The state to store, and whether to vote to lock the point once it is stored.</returns>
    public static (LockState State, bool Votes) Learn(LockState state, in LockPoint certified)
    {
        ArgumentNullException.ThrowIfNull(state);
        LockPoint high = certified.Rank > state.High.Rank ? certified : state.High;
        return certified.Rank.Slot == state.Slot && certified.Rank > state.Lock.Rank
            ? (state with { High = high, Lock = certified }, true)
            : (high == state.High ? state : state with { High = high }, false);
    }

    private static LockRefusal? CheckFirst(LockState state, LockProposal proposal, CommitteeRules rules)
    {
        LockPoint justification = proposal.Justification;
        ulong slot = proposal.Point.Rank.Slot;
        if (proposal.Parent != justification.Hash || justification.Rank >= new LockRank(slot, 1))
        {
            return LockRefusal.OtherParent;
        }

        ulong epoch = rules.EpochOf(slot);
        for (ulong old = Math.Max(proposal.OpenFrom, rules.EpochOf(justification.Rank.Slot)); old < epoch; old++)
        {
            if (!IsAdmitted(proposal, old, (old + 1) * (ulong)rules.SlotsPerEpoch))
            {
                return LockRefusal.NoHandOver;
            }
        }

        return justification.Rank >= state.Lock.Rank || IsAdmitted(proposal, epoch, slot) ? null : LockRefusal.BelowLock;
    }

    private static bool IsAdmitted(LockProposal proposal, ulong epoch, ulong slot)
    {
        foreach (SlotEntries entries in proposal.Entries)
        {
            if (entries.Epoch == epoch && entries.Admit(slot, proposal.Justification))
            {
                return true;
            }
        }

        return false;
    }
}
