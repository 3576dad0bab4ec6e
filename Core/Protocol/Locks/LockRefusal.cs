namespace Cloud.Protocol.Locks;

/// <summary>Why a member does not attest.</summary>
public enum LockRefusal
{
    /// <summary>The member has not entered the slot yet, or has not attested the chunk before: it may sign later.</summary>
    TooEarly = 1,

    /// <summary>The member has left the slot.</summary>
    SlotLeft,

    /// <summary>It has attested something else at this place.</summary>
    OtherAttested,

    /// <summary>The chunk does not stand on what the member attested before it, or not on its justification.</summary>
    OtherParent,

    /// <summary>The member is locked on more than the proposal stands on, and nothing shows that the lock came to nothing.</summary>
    BelowLock,

    /// <summary>The proposal stands on an earlier epoch, and nothing shows that its committee is locked on no more.</summary>
    NoHandOver,

    /// <summary>A checkpoint of a slot that it passes by can still get to L1 without a lock: what is locked on top of this one would be lost then.</summary>
    PassesOpenSlot,
}
