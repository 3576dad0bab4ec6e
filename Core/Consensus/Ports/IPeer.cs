using System.Collections.Immutable;

namespace Cloud.Consensus.Ports;

/// <summary>Another silo. Two are equal if they stand for the same process.</summary>
internal interface IPeer
{
    /// <summary>Sends gossip.</summary>
    Task Send(FeedTopic topic, long sequence, ImmutableArray<byte[]> messages);

    /// <summary>Asks an empty question, to see whether it answers.</summary>
    Task Probe();
}
