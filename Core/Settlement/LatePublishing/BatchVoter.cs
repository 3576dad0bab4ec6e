using Cloud.Protocol.Locks;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Asks a member to sign a batch. A member that does not answer in time counts as one that refuses.</summary>
/// <param name="member">The member.</param>
/// <param name="batch">The batch.</param>
/// <returns>Its answer.</returns>
public delegate Task<BatchVote> BatchVoter(Address member, LockedBatch batch);
