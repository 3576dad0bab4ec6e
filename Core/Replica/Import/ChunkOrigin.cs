namespace Cloud.Replica.Import;

/// <summary>Who vouches for a chunk's header, from the least to the most.</summary>
internal enum ChunkOrigin
{
    /// <summary>Its proposer, in its slot.</summary>
    Feed,

    /// <summary>Its proposer, or the flashblocks of that one, and a proposal may adopt it. Nobody has voted.</summary>
    Adoption,

    /// <summary>A quorum or L1, or this node's journal.</summary>
    Agreed,
}
