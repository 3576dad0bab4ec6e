using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Locks;

/// <summary>What a committee member has promised about checkpoints, as its signing ledger tells it: a slot has one checkpoint, so that its number is enough.</summary>
/// <param name="Attested">Slot of the newest checkpoint that it attested; null for none.</param>
/// <param name="Locked">Slot of the newest checkpoint that it voted to lock; null for none.</param>
/// <param name="LockedRoot">The digest that it signed then; null where the ledger does not know it.</param>
/// <param name="Entered">The newest slot that it has said to be in; null for none.</param>
public readonly record struct MemberLocks(ulong? Attested, ulong? Locked, Hash256? LockedRoot = null, ulong? Entered = null)
{
    private ulong In => Math.Max(Attested ?? 0, Entered ?? 0);

    /// <summary>Reads a ledger's records.</summary>
    /// <param name="signed">The positions at which the member has signed, and the digests.</param>
    /// <returns>The newest ones that count.</returns>
    public static MemberLocks Of(IEnumerable<KeyValuePair<Duty, Hash256?>> signed)
    {
        ArgumentNullException.ThrowIfNull(signed);
        MemberLocks locks = default;
        foreach ((Duty duty, Hash256? root) in signed)
        {
            if (duty.Kind == MessageKind.SlotEntry)
            {
                locks = locks with { Entered = Math.Max(locks.Entered ?? 0, duty.Slot) };
            }
            else if (duty.Kind == MessageKind.CheckpointAttestation && duty.Attestation != AttestationKind.Locked)
            {
                locks = locks with { Attested = Math.Max(locks.Attested ?? 0, duty.Slot) };
            }
            else if (duty.Kind == MessageKind.CheckpointAttestation && !(duty.Slot < locks.Locked))
            {
                locks = locks with { Locked = duty.Slot, LockedRoot = root };
            }
        }

        return locks;
    }

    /// <summary>Whether the member may vote to lock a slot's checkpoint of which it has seen the certificate.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Why not; null where it may.</returns>
    public LockRefusal? RefuseVote(ulong slot) => LockRules.Learn(StateIn(slot), At(slot)).Votes ? null : LockRefusal.SlotLeft;

    /// <summary>Whether the member may attest a checkpoint, or a chunk that is to be in one.</summary>
    /// <param name="ground">What it stands on.</param>
    /// <param name="rules">Which epoch a slot is in.</param>
    /// <param name="domains">The rollup, to know the checkpoint that the member is locked on by its digest.</param>
    /// <returns>Why not; null where it may.</returns>
    public LockRefusal? RefuseAttestation(LockGround ground, CommitteeRules rules, SigningDomains domains)
    {
        ArgumentNullException.ThrowIfNull(ground);
        ArgumentNullException.ThrowIfNull(domains);
        if (ground.IsCheckpoint && ground.Below is [var parent, ..])
        {
            // Without a quorum its parent cannot get to L1; who signs this one first can never sign that one.
            if (!parent.IsCertified)
            {
                return LockRefusal.TooEarly;
            }

            if (ground.FirstOpen < ground.Slot && !IsLeft(ground, parent.Point, rules))
            {
                return LockRefusal.PassesOpenSlot;
            }
        }

        // A slot has many prefixes, and the lock that this one has to respect is forgotten with the next vote.
        if (ground.IsPrefix && Locked >= ground.Slot)
        {
            return LockRefusal.SlotLeft;
        }

        // A lock obliges in later slots.
        MemberLocks before = Locked >= ground.Slot ? this with { Locked = null } : this;
        foreach (LockStep step in ground.Below)
        {
            bool isOwn = (!step.IsCertified || step.IsReplaceable)
                && step.Point.Rank.Slot == before.Locked && domains.Digest(VoteFor(step.Point)) == LockedRoot;
            if (step.IsCertified || isOwn)
            {
                LockPoint point = isOwn ? step.Point : step.AmongLocks;
                LockProposal proposal = new(
                    At(ground.Slot), point.Hash, point, ground.Entries.AddRange(ground.HandOvers));
                return LockRules.Attest(
                    before.StateIn(ground.Slot), proposal with { OpenFrom = ground.OpenFrom }, rules).Refusal;
            }
        }

        return LockRefusal.TooEarly;
    }

    /// <summary>Whether quorums say that they have attested nothing in the slots that are passed by, and never will.</summary>
    private static bool IsLeft(LockGround ground, in LockPoint parent, CommitteeRules rules)
    {
        for (ulong epoch = rules.EpochOf(ground.FirstOpen); epoch <= rules.EpochOf(ground.Slot - 1); epoch++)
        {
            bool isAdmitted = false;
            foreach (SlotEntries entries in ground.Entries)
            {
                isAdmitted |= entries.Epoch == epoch && entries.Admit(ground.Slot, parent);
            }

            if (!isAdmitted)
            {
                return false;
            }
        }

        return true;
    }

    private static Statement VoteFor(in LockPoint point) => new(Duty.CheckpointAttestation(point.Rank.Slot, AttestationKind.Locked), point.Hash);

    private static LockPoint At(ulong? slot) => slot is { } known ? new LockPoint(new LockRank(known, 1), default) : default;

    private LockState StateIn(ulong slot)
    {
        LockState state = new(In, At(Locked), At(Locked), []);
        return LockRules.Enter(state, member: 0, slot)?.State ?? state;
    }
}
