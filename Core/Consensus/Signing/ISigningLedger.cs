using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Voting;

namespace Cloud.Consensus.Signing;

/// <summary>One key behind its slashing-protection database. A signature is recorded before it is given.</summary>
internal interface ISigningLedger
{
    /// <summary>Whether the journal must have a flashblock before the key is asked to sign it.</summary>
    bool NeedsIntent { get; }

    /// <summary>Signs anything but a flashblock, once at its position.</summary>
    /// <param name="duty">The position.</param>
    /// <param name="message">What to sign.</param>
    /// <param name="isAllowed">A further condition, which is checked against the record that is written.</param>
    Task<LedgerOutcome> SignAsync(Duty duty, TypedMessage message, Func<SlashingProtection, bool>? isAllowed = null);

    /// <summary>
    /// Applies the voting rules to the stored state and the key's newest lock, and stores the result.
    /// </summary>
    /// <returns>The decision, once it is durable; null if the store has failed.</returns>
    Task<VotingDecision?> DecideAsync(Func<VotingState, ulong, VotingDecision> decide);

    /// <summary>
    /// Signs without a record of its own: only what a durable decision or a recorded lock vote covers.
    /// </summary>
    Task<LedgerOutcome> SignDecidedAsync(Duty duty, TypedMessage message);

    /// <summary>Signs a flashblock under the key's term in its slot, and takes that term first if it has to.</summary>
    Task<LedgerOutcome> SignAsync(FlashblockPayload flashblock);

    /// <summary>Takes the term of a slot, so that no flashblock waits for that.</summary>
    /// <returns>Null if the key has it, or else a refusal or a failure.</returns>
    Task<LedgerOutcome?> TakeTermAsync(ulong slot);

    /// <summary>
    /// Takes a slot over from earlier activations, and gives the flashblocks of its two newest chunks.
    /// </summary>
    /// <returns>In their order; null if the store does not answer.</returns>
    Task<IReadOnlyList<FlashblockPayload>?> FindFlashblocksAsync(ulong slot);

    /// <summary>Whether the key has the record of a statement. It does not ask the store.</summary>
    bool HasRecorded(Statement statement);

    /// <summary>The round of the key's newest list in a slot; null for none. It does not ask the store.</summary>
    uint? FindListRound(ulong slot);

    /// <summary>The key's votes as they are known without asking the store.</summary>
    VotingState Voting { get; }
}
