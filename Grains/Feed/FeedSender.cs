using System.Collections.Immutable;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Feed;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Cloud.Grains.Feed;

/// <summary>What a silo tells the others, without waiting for delivery: by direct call what users wait for, on streams what is announced and pulled anyway. Safe for several threads.</summary>
internal sealed class FeedSender(SiloContext silo, Peers peers, IServiceProvider services)
{
    private readonly Dictionary<string, long> _sequences = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();

    /// <summary>Publishes messages in their canonical encodings.</summary>
    internal void Publish(string stream, params ImmutableArray<byte[]> messages)
    {
        if (silo.Options.IsAlone)
        {
            return;
        }

        long sequence;
        lock (_gate)
        {
            _sequences[stream] = sequence = _sequences.GetValueOrDefault(stream) + 1;
        }

        FeedItem item = new(silo.Name, sequence, messages);
        if (stream is FeedStreams.Transactions or FeedStreams.Flashblocks or FeedStreams.ListedFlashblocks)
        {
            // A stream polls, and stands still for seconds when the silo dies that hosts its queue.
            peers.Send(stream, item);
        }
        else
        {
            StreamOf(stream).OnNextAsync(item).Forget(silo.Logger);
        }
    }

    internal IAsyncStream<FeedItem> StreamOf(string name) =>
        services.GetRequiredKeyedService<IStreamProvider>(FeedStreams.Provider).GetStream<FeedItem>(FeedStreams.Of(name, silo.Rollup.Context.Rollup));
}
