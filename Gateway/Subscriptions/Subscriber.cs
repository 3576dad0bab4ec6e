using System.Text;
using Cloud.Duties.Memory;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Gateway.Subscriptions;

/// <summary>One subscription of one connection. It holds its pushes until the client has been sent its name.</summary>
/// <param name="kind">What it follows.</param>
/// <param name="id">Its name.</param>
/// <param name="connection">Where it pushes.</param>
/// <param name="memory">What it counts against until it is disposed.</param>
/// <param name="heldMemory">What the pushes that it holds count against.</param>
internal sealed class Subscriber(
    SubscriptionKind kind, string id, IPushConnection connection, MemoryShare memory, MemoryLease heldMemory)
    : IDisposable
{
    private readonly byte[] _head = Encoding.UTF8.GetBytes(
        $"{{\"jsonrpc\":\"2.0\",\"method\":\"eth_subscription\",\"params\":{{\"subscription\":\"{id}\",\"result\":");

    private volatile List<ReadOnlyMemory<byte>>? _held = [];
    private volatile bool _isEnded;
    private long _heldBytes;

    /// <summary>What it follows.</summary>
    public SubscriptionKind Kind => kind;

    /// <summary>Whose it is: a key or an address.</summary>
    public required string Client { get; init; }

    /// <summary>Which logs, or transactions with such logs; null for all.</summary>
    public LogQuery? Query { get; init; }

    /// <summary>Whether transactions are pushed in full.</summary>
    public bool IsFull { get; init; }

    /// <summary>The transactions whose receipts it wants; null for all.</summary>
    public IReadOnlySet<Hash256>? Transactions { get; init; }

    /// <summary>The sequence number of the last event that happened before it began.</summary>
    public long Since { get; set; }

    /// <summary>Whether it takes no more pushes.</summary>
    public bool IsEnded => _isEnded;

    /// <summary>Pushes a result.</summary>
    /// <param name="body">What <see cref="PushWriter.TryWrite"/> gave. Null closes the connection.</param>
    public void Push(byte[]? body)
    {
        if (body is null)
        {
            Close("a push is longer than Gateway:Push:MaxQueuedBytes: ask for its parts");
        }
        else if (!_isEnded && (_held is not { } held || !TryHold(held, body)) && !connection.TryPush(_head, body))
        {
            _isEnded = true;
        }
    }

    /// <summary>Sends what it holds, and every later push at once. Call it after the response.</summary>
    public void Release()
    {
        if (_held is { } held)
        {
            lock (held)
            {
                heldMemory.Dispose();
                held.ForEach(body => connection.TryPush(_head, body));
                _held = null;
            }
        }
    }

    /// <summary>Fetches what a push needs from memory.</summary>
    /// <returns>Means nothing.</returns>
    public int Touch() => _head[0] + connection.Touch();

    /// <summary>Closes the connection.</summary>
    /// <param name="reason">For the client.</param>
    public void Close(string reason)
    {
        _isEnded = true;
        connection.Close(reason);
    }

    /// <summary>Ends it, and gives its memory back.</summary>
    public void Dispose()
    {
        _isEnded = true;
        memory.Dispose();
        if (_held is { } held)
        {
            lock (held)
            {
                held.Clear();
                heldMemory.Dispose();
                _held = null;
            }
        }
    }

    private bool TryHold(List<ReadOnlyMemory<byte>> held, byte[] body)
    {
        lock (held)
        {
            if (_held is null)
            {
                return false;
            }

            _heldBytes += _head.Length + body.Length;
            if (_heldBytes <= connection.MaxQueuedBytes && heldMemory.TryResize(_heldBytes))
            {
                held.Add(body);
            }
            else
            {
                Close("too many pushes wait for the end of a batch: send eth_subscribe by itself");
            }

            return true;
        }
    }
}
