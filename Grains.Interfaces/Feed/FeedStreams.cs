namespace Cloud.Grains.Interfaces.Feed;

/// <summary>The topics of the gossip between silos. It goes by direct call, or on a stream.</summary>
/// <remarks>A stream may lose events, so what it carries is also announced and pulled.</remarks>
public static class FeedStreams
{
    /// <summary>The stream provider.</summary>
    public const string Provider = "feed";

    /// <summary>Accepted transactions, <see cref="FeedItem"/> with their encodings.</summary>
    public const string Transactions = "transactions";

    /// <summary>Signed flashblocks.</summary>
    public const string Flashblocks = "flashblocks";

    /// <summary>Flashblocks with certificates in the place of their transactions.</summary>
    public const string ListedFlashblocks = "listed-flashblocks";

    /// <summary>The certificate of a batch, and after it the batch for a silo that may lack it.</summary>
    public const string Batches = "batches";

    /// <summary>Chunk proposals.</summary>
    public const string Chunks = "chunks";

    /// <summary>Skips, which no tally counts. They go by direct call, and on the stream too.</summary>
    public const string Skips = "skips";

    /// <summary>Frames of the protocol between installations. They go by direct call.</summary>
    public const string Peers = "peers";

    /// <summary>Whether the sender can take transactions and flashblocks in batches. It goes by direct call.</summary>
    public const string Standby = "standby";

    /// <summary>A stream of the rollup.</summary>
    /// <param name="name">One of the names above.</param>
    /// <param name="rollup">The rollup's contract.</param>
    /// <returns>Its identity.</returns>
    public static StreamId Of(string name, in Address rollup) => StreamId.Create(name, rollup.ToString());
}
