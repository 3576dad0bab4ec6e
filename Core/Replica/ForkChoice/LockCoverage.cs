namespace Cloud.Replica.ForkChoice;

/// <summary>How far a node has the locks of the backlog.</summary>
/// <param name="From">The first slot above the locks that continue the settled checkpoint without a gap.</param>
/// <param name="HasGap">Whether a later lock is known, which shows that one is missing.</param>
public sealed record LockCoverage(ulong From, bool HasGap);
