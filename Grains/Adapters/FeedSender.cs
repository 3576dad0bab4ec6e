using System.Collections.Immutable;
using Cloud.Consensus.Cluster;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Feed;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Cloud.Grains.Adapters;

/// <summary>
/// What a silo tells the others, without waiting for delivery: by direct call what users wait for, on streams what is
/// announced and pulled anyway. Safe for several threads.
/// </summary>
internal sealed class FeedSender(
    Peers peers,
    IServiceProvider services,
    RollupSettings rollup,
    PipelineOptions options,
    string siloName,
    DutyRunner duties) : IFeedSender
{
    private readonly Dictionary<FeedTopic, long> _sequences = [];
    private readonly Lock _gate = new();

    /// <summary>Publishes messages in their canonical encodings.</summary>
    public void Publish(FeedTopic topic, params ImmutableArray<byte[]> messages)
    {
        if (options.IsAlone)
        {
            return;
        }

        long sequence;
        lock (_gate)
        {
            _sequences[topic] = sequence = _sequences.GetValueOrDefault(topic) + 1;
        }

        if (topic is FeedTopic.Transactions or FeedTopic.Flashblocks or FeedTopic.ListedFlashblocks)
        {
            // A stream polls, and stands still for seconds when the silo dies that hosts its queue.
            peers.Send(topic, sequence, messages);
        }
        else
        {
            FeedItem item = new(siloName, sequence, messages);
            StreamOf(GrainCalls.NameOf(topic)).OnNextAsync(item).Forget(duties);
        }
    }

    internal IAsyncStream<FeedItem> StreamOf(string name) =>
        services.GetRequiredKeyedService<IStreamProvider>(FeedStreams.Provider)
            .GetStream<FeedItem>(FeedStreams.Of(name, rollup.Context.Rollup));
}
