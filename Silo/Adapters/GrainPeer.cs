using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Grains.Interfaces.Feed;

namespace Cloud.Silo.Adapters;

/// <summary>Another silo's feed, as the silo named <paramref name="Sender"/> calls it.</summary>
internal sealed record GrainPeer(ISiloFeed Feed, string Sender) : IPeer
{
    public Task Send(FeedTopic topic, long sequence, ImmutableArray<byte[]> messages) =>
        Feed.Take(GrainCalls.NameOf(topic), new FeedItem(Sender, sequence, messages));

    public Task Probe() => Feed.PullBodies([]);
}
