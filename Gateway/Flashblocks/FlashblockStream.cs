using System.Collections.Immutable;
using Cloud.Duties.Memory;
using Cloud.Gateway.Events;
using Cloud.Gateway.Metrics;

namespace Cloud.Gateway.Flashblocks;

/// <summary>The newest flashblocks in the order in which they came, and who reads them. Where they come from is another matter. Safe for several threads.</summary>
internal sealed class FlashblockStream(FlashblockStreamOptions options, GatewayMetrics metrics, MemoryShare memory)
{
    private const string Metric = "flashblocks";

    // A frame keeps its contents, and each form that a reader has asked for.
    private const int BytesPerJsonByte = 3;

    private readonly Queue<StreamedFlashblock> _frames = [];
    private readonly HashSet<Hash256> _known = [];
    private ImmutableArray<FlashblockSubscriber> _subscribers = [];
    private volatile StreamedFlashblock? _newest;
    private long _bytes;

    /// <summary>Held while anything here changes; whoever makes frames holds it from the making to the sending, so that readers who come meanwhile miss none.</summary>
    public Lock Gate { get; } = new();

    /// <summary>How many read.</summary>
    public int Count => _subscribers.Length;

    /// <summary>The flashblock that came last; null before the first one.</summary>
    public StreamedFlashblock? Newest => _newest;

    /// <summary>Brings what is kept elsewhere, for readers that come back before anything new has come. Called with the <see cref="Gate"/> held.</summary>
    public Action? Filling { get; set; }

    /// <summary>Whether a reader wants the detailed metadata.</summary>
    public bool WantsDetails => _subscribers.Any(static subscriber => subscriber.WantsDetails);

    /// <summary>Sends a flashblock to all readers.</summary>
    /// <param name="frame">The flashblock; left out where it came before.</param>
    public void Publish(StreamedFlashblock frame)
    {
        lock (Gate)
        {
            if (frame.Hashes.All(_known.Contains))
            {
                return;
            }

            _known.UnionWith(frame.Hashes);
            _frames.Enqueue(frame);
            _bytes += frame.Length;
            long maxBytes = Math.Min(options.MaxFrameBytes, memory.Limit / BytesPerJsonByte);
            while (_frames.Count > options.MaxFrames || (_bytes > maxBytes && _frames.Count > 1))
            {
                StreamedFlashblock oldest = _frames.Dequeue();
                _bytes -= oldest.Length;
                _known.ExceptWith(oldest.Hashes);
            }

            memory.Resize(_bytes * BytesPerJsonByte);
            _newest = frame;
            if (_subscribers.Length > 0)
            {
                metrics.Pushed(Metric, FanOut.Give(_subscribers.AsMemory(), frame, static (subscriber, flashblock) => subscriber.Push(flashblock), static subscriber => subscriber.Touch()));
            }
        }
    }

    /// <summary>Whether a flashblock is kept.</summary>
    public bool Has(in Hash256 hash)
    {
        lock (Gate)
        {
            return _known.Contains(hash);
        }
    }

    /// <summary>Forgets all frames.</summary>
    public void Clear()
    {
        lock (Gate)
        {
            _frames.Clear();
            _known.Clear();
            _bytes = 0;
            memory.Resize(0);
            _newest = null;
        }
    }

    /// <summary>No more flashblocks of a chunk come.</summary>
    /// <param name="payloadId">The chunk.</param>
    public void End(ulong payloadId)
    {
        lock (Gate)
        {
            foreach (FlashblockSubscriber subscriber in _subscribers)
            {
                subscriber.End(payloadId);
            }
        }
    }

    /// <summary>Flashblocks were missed: readers must know, and can come back.</summary>
    public void Break()
    {
        lock (Gate)
        {
            foreach (FlashblockSubscriber subscriber in _subscribers)
            {
                subscriber.Close("flashblocks were missed: connect again from the last one that you have");
            }
        }
    }

    /// <summary>Begins to send to a reader.</summary>
    /// <param name="subscriber">The reader.</param>
    /// <param name="after">The last flashblock that it has; null for only those to come.</param>
    /// <param name="payloadId">Which chunk that was, where two were built at the height; null for the first that is kept.</param>
    /// <returns>Whether it begins.</returns>
    public Resumption Subscribe(FlashblockSubscriber subscriber, (ulong BlockNumber, ulong Index)? after, ulong? payloadId)
    {
        lock (Gate)
        {
            Filling?.Invoke();
            if (_subscribers.Length >= options.MaxSubscribers)
            {
                return new Resumption.Full();
            }

            if (after is { } position)
            {
                StreamedFlashblock[] frames = [.. _frames];
                int found = Array.FindIndex(frames, frame => (frame.BlockNumber, frame.Index) == position && (payloadId ?? frame.PayloadId) == frame.PayloadId);
                if (found >= 0)
                {
                    foreach (StreamedFlashblock missed in frames.AsSpan(found + 1))
                    {
                        subscriber.Push(missed);
                    }
                }
                else if (_newest is { } newest && !newest.IsAfter(position.BlockNumber, position.Index))
                {
                    subscriber.SkipThrough(position.BlockNumber, position.Index);
                }
                else
                {
                    return new Resumption.TooOld(frames.Length == 0 ? null : frames[0].Name);
                }
            }

            _subscribers = _subscribers.Add(subscriber);
            return new Resumption.Resumed(new Entry(this, subscriber));
        }
    }

    private void Remove(FlashblockSubscriber subscriber)
    {
        lock (Gate)
        {
            _subscribers = _subscribers.Remove(subscriber);
        }
    }

    private sealed class Entry(FlashblockStream stream, FlashblockSubscriber subscriber) : IDisposable
    {
        public void Dispose() => stream.Remove(subscriber);
    }
}
