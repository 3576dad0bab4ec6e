namespace Cloud.Consensus.Cluster;

/// <summary>A log as the store had it at one moment.</summary>
/// <param name="Term">The term under which it was begun last; 0 if it never was.</param>
/// <param name="Version">What a write that follows from this state names.</param>
/// <param name="Entries">What was appended under the term, oldest first.</param>
internal sealed record StoredLog(ulong Term, string Version, IReadOnlyList<byte[]> Entries);
