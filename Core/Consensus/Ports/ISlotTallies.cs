using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>The tallies that count each slot's votes, commits, sign-offs and lock votes.</summary>
internal interface ISlotTallies
{
    /// <summary>Subscribes this silo to a slot, or renews that. Null if the slot cannot be entered now.</summary>
    Task<SlotSnapshot?> Enter(ulong slot);

    /// <summary>What a tally has; null if nothing can be known of the slot now.</summary>
    Task<SlotSnapshot?> View(ulong slot);

    /// <summary>Submits signatures or certificates.</summary>
    /// <param name="slot">Their slot.</param>
    /// <param name="messages">Any of the agreement's messages but skips.</param>
    /// <param name="closed">The slot's final checkpoint; null if this node knows none.</param>
    /// <returns>What the tally has for the same views and checkpoint. It has stored the votes' certificates.</returns>
    Task<IReadOnlyList<VotingMessage>> Count(
        ulong slot, ImmutableArray<VotingMessage> messages, CheckpointHeader? closed = null);

    /// <summary>
    /// Stores a sign-off's certificate unless there is one. Returns the stored one, or null on failure.
    /// </summary>
    Task<CheckpointCertificate?> Keep(ulong slot, CheckpointCertificate certificate);

    /// <summary>
    /// Gets the blobs that this process lacks from other installations; false if one is not to be had.
    /// </summary>
    Task<bool> PullBlobs(LockedBlobs blobs);

    /// <summary>Has the tallies of a slot and of its first chunks delete what they no longer need.</summary>
    Task Expire(ulong slot, uint chunks);
}
