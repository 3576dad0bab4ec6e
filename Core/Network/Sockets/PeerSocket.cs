using System.Net.WebSockets;
using System.Threading.Channels;
using Cloud.Network.Links;

namespace Cloud.Network.Sockets;

/// <summary>A link over a WebSocket: each frame is one binary message.</summary>
/// <param name="socket">An open socket, which the caller disposes of.</param>
/// <param name="router">Speaks the protocol.</param>
/// <param name="name">See <see cref="IPeerLink.Name"/>.</param>
/// <param name="isDialed">See <see cref="IPeerLink.IsDialed"/>.</param>
/// <param name="memory">Counts its frames. The caller disposes of it.</param>
/// <param name="time">The clock.</param>
internal sealed class PeerSocket(
    WebSocket socket, IPeerRouter router, string name, bool isDialed, PeerMemory.Link memory, TimeProvider time)
    : IPeerLink
{
    /// <summary>A close frame has this status plus the fault's number. RFC 6455 leaves the range to us.</summary>
    internal const int FirstStatus = 4000;

    internal const int MaxQueuedFrames = 16_384;

    /// <summary>The queue holds at most this many bytes of the longest frames.</summary>
    internal const int QueuedLongFrames = 3;

    private const int UsualBuffer = 16 << 10;

    /// <summary>How long a closing link may take to deliver its queue and its reason.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(2);

    private static readonly PeerRefusal Stopping = new(PeerFault.NotRunning, "The node is stopping.");

    private readonly Channel<ReadOnlyMemory<byte>> _queue =
        Channel.CreateBounded<ReadOnlyMemory<byte>>(new BoundedChannelOptions(MaxQueuedFrames) { SingleReader = true });

    private readonly TaskCompletionSource<PeerRefusal> _refused =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private long _queuedBytes;
    private volatile IPeerSession? _session;

    public string Name => name;

    public bool IsDialed => isDialed;

    private PeerRefusal? Refusal => _refused.Task.IsCompleted ? _refused.Task.Result : null;

    /// <summary>A member or a dialed peer has room for a frame each way, so that no flood cuts a quorum.</summary>
    private long Assured => _session?.IsTrusted ?? isDialed ? 2L * router.MaxFrameBytes : 0;

    public bool TrySend(ReadOnlyMemory<byte> frame)
    {
        if (!memory.TryTake(frame.Length, Assured))
        {
            return false;
        }

        if (Interlocked.Add(ref _queuedBytes, frame.Length) <= (long)QueuedLongFrames * router.MaxFrameBytes
            && _queue.Writer.TryWrite(frame))
        {
            return true;
        }

        Forget(frame);
        return false;
    }

    public void Close(PeerRefusal refusal)
    {
        _refused.TrySetResult(refusal);
        _queue.Writer.TryComplete();
    }

    /// <summary>Moves frames until either end closes the link.</summary>
    /// <returns>Why it was closed; null if the connection was lost.</returns>
    internal async Task<PeerRefusal?> RunAsync(CancellationToken stopping)
    {
        Task both;
        using (IPeerSession session = router.Attach(this))
        using (stopping.Register(() => Refuse(session, Stopping)))
        {
            _session = session;
            (Task sending, Task receiving) = (SendAsync(), ReceiveAsync(session));
            await Task.WhenAny(sending, receiving, _refused.Task).ConfigureAwait(false);
            both = Task.WhenAll(sending, receiving);
        }

        // The session has ended first, or it would take the closed queue for a peer that is too slow.
        _queue.Writer.TryComplete();
        await both.WaitAsync(Linger, time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!both.IsCompleted)
        {
            socket.Abort();
        }

        await both.ConfigureAwait(false);
        return Refusal;
    }

    private static bool IsLoss(Exception exception) =>
        exception is WebSocketException or IOException or OperationCanceledException or ObjectDisposedException;

    private void Refuse(IPeerSession session, PeerRefusal refusal)
    {
        session.Refuse(refusal);
        Close(refusal);
    }

    private void Forget(ReadOnlyMemory<byte> queued)
    {
        Interlocked.Add(ref _queuedBytes, -queued.Length);
        memory.Release(queued.Length, Assured);
    }

    private async Task SendAsync()
    {
        try
        {
            await foreach (ReadOnlyMemory<byte> frame in _queue.Reader.ReadAllAsync().ConfigureAwait(false))
            {
                await socket.SendAsync(frame, WebSocketMessageType.Binary, endOfMessage: true, CancellationToken.None)
                    .ConfigureAwait(false);
                Forget(frame);
            }

            PeerFault? fault = Refusal is { IsRemote: false } own ? own.Fault : null;
            await socket.CloseOutputAsync(
                fault is null ? WebSocketCloseStatus.NormalClosure : (WebSocketCloseStatus)(FirstStatus + (int)fault),
                fault?.ToString(),
                CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception exception) when (IsLoss(exception))
        {
            // The link ends without a refusal, which its owner reports.
        }
    }

    private async Task ReceiveAsync(IPeerSession session)
    {
        byte[] usual = new byte[UsualBuffer];
        (byte[] buffer, int length) = (usual, 0);
        while (await ReadAsync(buffer.AsMemory(length)).ConfigureAwait(false) is { } part)
        {
            length += part.Count;
            int limit = session.MaxFrameBytes;
            if (Refusal is not null)
            {
                // Reading on keeps TCP from resetting the connection before the peer has the reason.
                Reset();
            }
            else if (length > limit || part.MessageType != WebSocketMessageType.Binary)
            {
                Refuse(session, length > limit
                    ? new(PeerFault.TooLarge, $"A frame is above the limit of {limit} bytes. Run the same release.")
                    : new(PeerFault.Undecodable, "Frames are binary messages. JSON-RPC is at /ws."));
                Reset();
            }
            else if (part.EndOfMessage)
            {
                await session.ReceiveAsync(buffer.AsMemory(0, length)).ConfigureAwait(false);
                Reset();
            }
            else if (length == buffer.Length)
            {
                // One byte more than the limit shows a frame that is too long.
                int longer = (int)Math.Min(4L * length, limit + 1L);
                if (memory.TryTake(longer - length, Assured))
                {
                    Array.Resize(ref buffer, longer);
                }
                else
                {
                    Refuse(session, new(PeerFault.Flooding, "The peer's frames need more than its share of memory."));
                    Reset();
                }
            }
        }

        void Reset()
        {
            memory.Release(buffer.Length - usual.Length, Assured);
            (buffer, length) = (usual, 0);
        }
    }

    /// <returns>Null at the end of the connection.</returns>
    private async ValueTask<ValueWebSocketReceiveResult?> ReadAsync(Memory<byte> buffer)
    {
        try
        {
            ValueWebSocketReceiveResult part =
                await socket.ReceiveAsync(buffer, CancellationToken.None).ConfigureAwait(false);
            if (part.MessageType != WebSocketMessageType.Close)
            {
                return part;
            }

            if ((int?)socket.CloseStatus - FirstStatus is > 0 and <= byte.MaxValue and { } number
                && Enum.IsDefined((PeerFault)number))
            {
                Close(new PeerRefusal((PeerFault)number, "The peer's log has the details.") { IsRemote = true });
            }

            return null;
        }
        catch (Exception exception) when (IsLoss(exception))
        {
            return null;
        }
    }
}
