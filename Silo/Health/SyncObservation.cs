namespace Cloud.Silo.Health;

/// <summary>How far the replica has followed L1, at one poll.</summary>
/// <param name="L1Head">L1's newest block; null while L1 has not been read up to it.</param>
/// <param name="HistoryLeft">L1 blocks that are left to read until then.</param>
/// <param name="Followed">The newest L1 block that the replica has handled.</param>
/// <param name="LacksCheckpoint">Whether it lacks the blocks of a checkpoint on L1.</param>
/// <param name="Latest">Its newest L2 block.</param>
internal readonly record struct SyncObservation(
    ulong? L1Head, ulong HistoryLeft, ulong Followed, bool LacksCheckpoint, ulong Latest);
