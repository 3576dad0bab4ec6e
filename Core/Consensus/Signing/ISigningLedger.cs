using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Consensus.Signing;

/// <summary>One key behind its slashing-protection database. A signature is recorded before it is given.</summary>
internal interface ISigningLedger
{
    /// <summary>Whether the journal must have a flashblock before the key is asked to sign it.</summary>
    bool NeedsIntent { get; }

    /// <summary>Signs anything but a flashblock. A ground is checked against the lock.</summary>
    Task<LedgerOutcome> SignAsync(Duty duty, TypedMessage message, LockGround? ground = null);

    /// <summary>Signs a flashblock under the key's term in its slot, and takes that term first if it has to.</summary>
    Task<LedgerOutcome> SignAsync(FlashblockPayload flashblock);

    /// <summary>Takes the term of a slot, so that no flashblock waits for that.</summary>
    /// <returns>Null if the key has it, or else a refusal or a failure.</returns>
    Task<LedgerOutcome?> TakeTermAsync(ulong slot);

    /// <summary>Signs <c>LockedData</c>, but only with the record of the lock vote for that checkpoint.</summary>
    Task<LedgerOutcome> SignLockedDataAsync(ulong slot, Hash256 checkpoint, LockedBlobs blobs);

    /// <summary>
    /// Takes a slot over from earlier activations, and gives the flashblocks of its two newest chunks.
    /// </summary>
    /// <returns>In their order; null if the store does not answer.</returns>
    Task<IReadOnlyList<FlashblockPayload>?> FindFlashblocksAsync(ulong slot);

    /// <summary>Gives the view-change message of a slot.</summary>
    Task<(LedgerOutcome Outcome, ulong UnlockedFrom)> EnterAsync(ulong slot, LapsedSlots lapsed);

    /// <summary>Whether the key has the record of a statement. It does not ask the store.</summary>
    bool HasRecorded(Statement statement);

    /// <summary>Checks the lock without asking the store. Signing checks it again.</summary>
    LockRefusal? Refuse(LockGround? ground);

    /// <summary>Whether the key has the record of a lock vote in a slot.</summary>
    bool HasVoted(ulong slot);

    /// <summary>One more than the newest slot before another with a lock vote; null while that is not known.</summary>
    ulong? VotedBefore(ulong slot);

    /// <summary>Whether the key has left a slot without a lock there. False while its record is not loaded.</summary>
    bool HasLeft(ulong slot, Hash256 checkpoint);
}
