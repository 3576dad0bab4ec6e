using Cloud.Ethereum.Blocks;
using Cloud.Protocol.Time;

namespace Cloud.Consensus.Proposing;

/// <summary>A restored node builds one block, which shows its operator that the restore has worked.</summary>
internal static class RestoredChain
{
    /// <summary>Whether a block is from after the restore.</summary>
    /// <param name="newest">The chain's newest attested block; null if it is not known.</param>
    /// <param name="timetable">The rollup's timetable.</param>
    /// <param name="signFrom">The first slot that the keys cannot have signed; 0 if they were never restored.</param>
    public static bool HasBuilt(BlockHeader? newest, ConsensusTimetable timetable, ulong signFrom) =>
        signFrom == 0 || newest?.Timestamp >= timetable.ChunkTimestamp(signFrom, 0);
}
