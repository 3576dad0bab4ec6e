using System.Text;
using Cloud.Gateway.JsonRpc;
using Cloud.Protocol.Primitives;

namespace Cloud.Gateway.Subscriptions;

/// <summary>One subscription of one connection. It holds its pushes until the client has been sent its name.</summary>
/// <param name="kind">What it follows.</param>
/// <param name="id">Its name.</param>
/// <param name="connection">Where it pushes.</param>
/// <param name="filter">Which logs, or transactions with such logs; null for all.</param>
/// <param name="isFull">Whether transactions are pushed in full.</param>
/// <param name="maxHeld">Most pushes that it holds; one more closes the connection.</param>
internal sealed class Subscriber(
    SubscriptionKind kind, string id, IPushConnection connection, LogQuery? filter, bool isFull, int maxHeld)
{
    private readonly byte[] _head = Encoding.UTF8.GetBytes($"{{\"jsonrpc\":\"2.0\",\"method\":\"eth_subscription\",\"params\":{{\"subscription\":\"{id}\",\"result\":");
    private volatile List<ReadOnlyMemory<byte>>? _held = [];

    /// <summary>What follows the result in a message.</summary>
    public static ReadOnlySpan<byte> Tail => "}}"u8;

    /// <summary>What it follows.</summary>
    public SubscriptionKind Kind => kind;

    /// <summary>Which logs, or transactions with such logs; null for all.</summary>
    public LogQuery? Query => filter;

    /// <summary>Whether transactions are pushed in full.</summary>
    public bool IsFull => isFull;

    /// <summary>The transactions whose receipts it wants; null for all.</summary>
    public IReadOnlySet<Hash256>? Transactions { get; init; }

    /// <summary>The sequence number of the last event that happened before it began.</summary>
    public long Since { get; set; }

    /// <summary>Pushes a result.</summary>
    /// <param name="body">The result and <see cref="Tail"/>.</param>
    public void Push(ReadOnlyMemory<byte> body)
    {
        if (_held is not { } held || !TryHold(held, body))
        {
            connection.TryPush(_head, body);
        }
    }

    /// <summary>Sends what it holds, and every later push at once. Call it once, after the response.</summary>
    public void Release()
    {
        List<ReadOnlyMemory<byte>> held = _held!;
        lock (held)
        {
            held.ForEach(body => connection.TryPush(_head, body));
            _held = null;
        }
    }

    /// <summary>Fetches what a push needs from memory.</summary>
    /// <returns>Means nothing.</returns>
    public int Touch() => _head[0] + connection.Touch();

    /// <summary>Closes the connection.</summary>
    /// <param name="reason">For the client.</param>
    public void Close(string reason) => connection.Close(reason);

    private bool TryHold(List<ReadOnlyMemory<byte>> held, ReadOnlyMemory<byte> body)
    {
        lock (held)
        {
            if (_held is null)
            {
                return false;
            }

            if (held.Count < maxHeld)
            {
                held.Add(body);
            }
            else
            {
                Close($"more than {maxHeld} pushes wait for the end of a batch: send eth_subscribe by itself");
            }

            return true;
        }
    }
}
