using Cloud.Replica.ForkChoice;

namespace Cloud.Consensus.Ports;

/// <summary>The cluster's index of blocks and tips.</summary>
internal interface IArchive
{
    /// <summary>Which chunk has a block; null if that is not known.</summary>
    Task<ChunkPosition?> Find(Hash256 blockHash);

    /// <summary>Reports the tips of this silo's replica.</summary>
    Task Report(TipSet tips);
}
