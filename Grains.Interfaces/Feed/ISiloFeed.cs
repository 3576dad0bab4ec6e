using System.Collections.Immutable;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Orleans.Concurrency;

namespace Cloud.Grains.Interfaces.Feed;

/// <summary>A silo as slot grains call it directly: what must not be lost or late, and what others pull from its replica.</summary>
[Alias("ISiloFeed")]
public interface ISiloFeed : IGrainObserver
{
    /// <summary>What must not wait for a stream: transactions and flashblocks. What gets lost is pulled, or sent again.</summary>
    /// <param name="feed">One of the names in <see cref="FeedStreams"/>.</param>
    /// <param name="item">The messages.</param>
    /// <returns>When they are noted; the sender does not wait for it.</returns>
    [Alias("Take")]
    [OneWay]
    Task Take(string feed, [Immutable] FeedItem item);

    /// <summary>A slot's tally has new proposals or certificates. The silo's heartbeat fetches what is lost.</summary>
    [Alias("TakeVotes")]
    [OneWay]
    Task Take([Immutable] ImmutableArray<VotingMessage> news);

    /// <summary>A chunk exists.</summary>
    /// <param name="notice">Which one.</param>
    /// <returns>When it is noted.</returns>
    [Alias("Announce")]
    Task Announce([Immutable] ChunkNotice notice);

    /// <summary>A chunk is certified.</summary>
    /// <param name="certificate">The certificate; checked again here.</param>
    /// <returns>When it is noted.</returns>
    [Alias("Certified")]
    Task Certified([Immutable] ChunkCertificate certificate);

    /// <summary>A chunk under construction is certified up to a flashblock.</summary>
    /// <param name="certificate">The certificate; checked here.</param>
    /// <returns>When it is noted.</returns>
    [Alias("FlashblockCertified")]
    Task Certified([Immutable] FlashblockCertificate certificate);

    /// <summary>Transactions by hash, from this silo's replica.</summary>
    /// <param name="hashes">At most <see cref="FeedLimits.MaxBodies"/>; more are not looked at.</param>
    /// <returns>Encodings in the same order; empty where a transaction is not here.</returns>
    [Alias("PullBodies")]
    Task<ImmutableArray<byte[]>> PullBodies(ImmutableArray<Hash256> hashes);

    /// <summary>Flashblocks of a chunk, from this silo's replica.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="chunk">Index of the chunk.</param>
    /// <param name="from">Index of the first one.</param>
    /// <returns>At most <see cref="FeedLimits.MaxFlashblocks"/>, in order without gaps.</returns>
    [Alias("PullFlashblocks")]
    Task<ImmutableArray<Flashblock>> PullFlashblocks(ulong slot, uint chunk, uint from);
}
