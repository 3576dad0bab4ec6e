using System.Threading.Channels;
using Cloud.Execution.Ordering;

namespace Cloud.Builder;

/// <summary>The newest frames of one connection, bounded in count and bytes. For one writer.</summary>
/// <remarks>Frames can come before their payload's ID is known. One that is pushed out shows as a gap.</remarks>
internal sealed class WaitingFrames
{
    private const int MaxCount = 32;
    private const int MaxBytes = 2 * EngineJson.MaxLength;

    private readonly Channel<BuilderFrame> _frames = Channel.CreateBounded<BuilderFrame>(
        new BoundedChannelOptions(MaxCount) { FullMode = BoundedChannelFullMode.DropOldest });

    // The lengths of their texts, oldest first.
    private readonly Queue<int> _lengths = [];

    internal ChannelReader<BuilderFrame> Reader => _frames.Reader;

    /// <summary>Reads a frame of at most <see cref="EngineJson.MaxLength"/> bytes, and makes room for it.</summary>
    internal void Add(ReadOnlyMemory<byte> text)
    {
        BuilderFrame frame = EngineJson.ReadFrame(text);
        while (_lengths.Count > Reader.Count)
        {
            _lengths.Dequeue();
        }

        while (_lengths.Sum() + text.Length > MaxBytes)
        {
            _lengths.Dequeue();
            Reader.TryRead(out _);
        }

        _lengths.Enqueue(text.Length);
        _frames.Writer.TryWrite(frame);
    }

    internal void Complete() => _frames.Writer.TryComplete();
}
