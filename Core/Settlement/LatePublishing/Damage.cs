using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.LatePublishing;

/// <summary>The first checkpoint on L1 that the replica skips.</summary>
/// <param name="Wrong">The checkpoint.</param>
/// <param name="Locked">Its own lock, or that of a rival on its parent.</param>
/// <param name="IsMendable">Whether it lacks only its data, and the contract takes a mend or a drop for that.</param>
internal sealed record Damage(PostedCheckpoint Wrong, LockCertificate Locked, bool IsMendable);
