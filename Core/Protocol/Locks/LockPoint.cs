using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Locks;

/// <summary>A prefix of the chain that a quorum attested: everything up to the last chunk that it names. The zero value is genesis.</summary>
/// <param name="Rank">Where it ends.</param>
/// <param name="Hash">What it is; commits to the point below it.</param>
public readonly record struct LockPoint(LockRank Rank, Hash256 Hash);
