using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Messages;
using Orleans.Concurrency;

namespace Cloud.Grains.Interfaces.Publishing;

/// <summary>Queues checkpoints for L1; the process in which it is awake posts them. There is one; its key is that of <see cref="RollupGrains.Publisher"/>.</summary>
[Alias("IPublisherGrain")]
public interface IPublisherGrain : IGrainWithStringKey
{
    /// <summary>Takes a checkpoint that is packed and signed. It is durable before the answer; what becomes of it shows on L1.</summary>
    /// <param name="certificate">The quorum's signatures on it.</param>
    /// <param name="publication">The publication in its canonical encoding.</param>
    /// <returns>Accepted where it is queued now, duplicate where it was before; otherwise why not.</returns>
    [Alias("Queue")]
    [AlwaysInterleave]
    Task<MessageReply> Queue([Immutable] CheckpointCertificate certificate, [Immutable] byte[] publication);

    /// <summary>Wakes the publisher, so that what is queued goes on where a process has died. Every silo calls it again and again.</summary>
    /// <returns>When it is awake.</returns>
    [Alias("Wake")]
    [AlwaysInterleave]
    Task Wake();

    /// <summary>Ends the checkpoints' wait for a batch, for some seconds. A drain calls it again and again.</summary>
    /// <returns>When the publisher knows.</returns>
    [Alias("Hurry")]
    [AlwaysInterleave]
    Task Hurry();

    /// <summary>Reads the publisher, for a gateway in another process.</summary>
    /// <returns>Its keys and its state.</returns>
    [Alias("Read")]
    [AlwaysInterleave]
    Task<PublisherView> Read();
}
