using System.Net.WebSockets;
using Cloud.Duties.Memory;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Gateway.WebSockets;

/// <summary>Reads whole messages of bounded length from a WebSocket.</summary>
internal static class MessageReader
{
    // For streams on which clients ask nothing.
    private const int MaxIgnored = 1024;

    /// <summary>Reads the next message.</summary>
    /// <param name="socket">The socket.</param>
    /// <param name="limit">Longest message in bytes.</param>
    /// <param name="memory">What the message counts against; null for a short limit.</param>
    /// <param name="cancellationToken">Gives up, and aborts the socket.</param>
    /// <returns>The message, which the caller disposes, or why there is none. Both are null once it is closed.</returns>
    public static async ValueTask<(PooledBuffer? Message, string? Refusal)> ReadAsync(
        WebSocket socket, int limit, MemoryLease? memory, CancellationToken cancellationToken)
    {
        // One byte more, since only the next read shows whether a message of the full length has ended.
        PooledBuffer message = new(limit + 1, memory);
        string? refusal = null;
        try
        {
            while (refusal is null
                && await socket.ReceiveAsync(message.GetMemory(), cancellationToken).ConfigureAwait(false)
                    is { MessageType: not WebSocketMessageType.Close } part)
            {
                message.Advance(part.Count);
                if (message.Length > limit)
                {
                    refusal = $"message too large: at most {limit} bytes are allowed";
                }
                else if (part.EndOfMessage)
                {
                    return (message, null);
                }
            }
        }
        catch (RpcLimitException full)
        {
            refusal = full.Message;
        }
        catch (Exception exception) when (exception is WebSocketException or OperationCanceledException or IOException
            or InvalidOperationException)
        {
            // The connection is gone.
        }

        message.Dispose();
        return (null, refusal);
    }

    /// <summary>Reads until the connection ends, which answers pings and notices the close.</summary>
    public static async Task IgnoreAllAsync(WebSocket socket, CancellationToken cancellationToken)
    {
        while (await ReadAsync(socket, MaxIgnored, null, cancellationToken).ConfigureAwait(false) is ({ } message, _))
        {
            message.Dispose();
        }
    }
}
