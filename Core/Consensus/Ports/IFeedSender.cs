using System.Collections.Immutable;

namespace Cloud.Consensus.Ports;

/// <summary>Gossip to all other silos.</summary>
internal interface IFeedSender
{
    /// <summary>Sends encoded messages without waiting for delivery.</summary>
    void Publish(FeedTopic topic, params ImmutableArray<byte[]> messages);
}
