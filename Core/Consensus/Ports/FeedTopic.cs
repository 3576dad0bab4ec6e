namespace Cloud.Consensus.Ports;

/// <summary>The kinds of gossip between silos.</summary>
internal enum FeedTopic
{
    Transactions,
    Flashblocks,

    /// <summary>Flashblocks with batch certificates in the place of their transactions.</summary>
    ListedFlashblocks,

    /// <summary>The certificate of a batch, and after it the batch for a silo that may lack it.</summary>
    Batches,
    Chunks,
    Skips,

    /// <summary>Frames of the protocol between installations, for a cluster whose silos share their links.</summary>
    Peers,

    /// <summary>Whether the sender can take transactions and flashblocks in batches.</summary>
    Standby,
}
