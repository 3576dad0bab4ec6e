namespace Cloud.Silo.Health;

/// <summary>How far the replica has followed L1, at one poll.</summary>
/// <param name="L1Head">L1's newest block when L1 was last read up to it; null before that.</param>
/// <param name="HistoryLeft">L1 blocks that are left to read.</param>
/// <param name="Followed">The newest L1 block that the replica has handled.</param>
/// <param name="LacksCheckpoint">Whether it lacks the blocks of a checkpoint on L1.</param>
/// <param name="Latest">Its newest L2 block.</param>
internal readonly record struct SyncObservation(
    ulong? L1Head, ulong HistoryLeft, ulong Followed, bool LacksCheckpoint, ulong Latest);
