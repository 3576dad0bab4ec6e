using System.Collections.Immutable;
using Cloud.Consensus.Cluster;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Silo.Adapters;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Cloud.Silo.Transports;

/// <summary>
/// What a silo tells the others, without waiting for delivery: by direct call what users wait for, on streams what is
/// announced and pulled anyway. Skips go both ways. Safe for several threads.
/// </summary>
internal sealed class FeedSender(
    GossipQueues queues,
    IServiceProvider services,
    RollupSettings rollup,
    string siloName,
    DutyRunner duties) : IFeedSender
{
    private readonly Dictionary<FeedTopic, long> _sequences = [];
    private readonly Lock _gate = new();

    /// <summary>Publishes messages in their canonical encodings.</summary>
    public void Publish(FeedTopic topic, params ImmutableArray<byte[]> messages)
    {
        long sequence;
        lock (_gate)
        {
            _sequences[topic] = sequence = _sequences.GetValueOrDefault(topic) + 1;
        }

        if (topic != FeedTopic.Chunks)
        {
            // A stream polls, and stands still for seconds when the silo dies that hosts its queue. After one lost
            // event it delivers nothing until that has timed out, so it also holds back a skip's repetitions.
            queues.Send(topic, sequence, messages);
        }

        // The stream also reaches a silo that no tally has named yet.
        if (topic is FeedTopic.Chunks or FeedTopic.Skips)
        {
            FeedItem item = new(siloName, sequence, messages);
            StreamOf(GrainCalls.NameOf(topic)).OnNextAsync(item).Forget(duties);
        }
    }

    /// <summary>Subscribes to what the other silos publish on streams; tries until it works.</summary>
    internal async Task SubscribeAsync(ITransportInbox inbox, CancellationToken cancellationToken)
    {
        (string Stream, Func<ImmutableArray<byte[]>, Task> Take)[] all =
        [
            (FeedStreams.Chunks, inbox.TakeChunks),
            (FeedStreams.Skips, inbox.TakeSkips),
        ];
        foreach ((string stream, Func<ImmutableArray<byte[]>, Task> take) in all)
        {
            await duties.RetryAsync(DutyKind.Startup, null, RetryPolicy.Forever, TryAsync, cancellationToken);

            async Task<bool> TryAsync(int attempt)
            {
                await StreamOf(stream)
                    .SubscribeAsync((item, _) => item.Source == siloName ? Task.CompletedTask : take(item.Messages));
                return true;
            }
        }
    }

    private IAsyncStream<FeedItem> StreamOf(string name) =>
        services.GetRequiredKeyedService<IStreamProvider>(FeedStreams.Provider)
            .GetStream<FeedItem>(FeedStreams.Of(name, rollup.Context.Rollup));
}
