namespace Cloud.Network.Pulls;

/// <summary>What a node can pull from a peer.</summary>
internal enum RequestKind : byte
{
    /// <summary>The proposals at a chunk's position, without transactions, and its certificate.</summary>
    Chunk = 1,

    /// <summary>The chunk that has a block hash.</summary>
    Block = 2,
    Flashblocks = 3,

    /// <summary>Transactions of a chunk, by hash.</summary>
    Bodies = 4,
    Lock = 5,

    /// <summary>A blob, by its versioned hash.</summary>
    Blob = 6,

    /// <summary>The hashes of so many first chunks of a slot, and then that of the last with its flag set.</summary>
    ChunkHashes = 7,

    /// <summary>A batch or list, by its hash.</summary>
    Batch = 8,
}
