using System.Text.Json;
using Cloud.Duties.Memory;
using Cloud.Ethereum.Blocks;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>What a polled filter reports.</summary>
internal enum FilterKind
{
    Blocks,
    Logs,
    TransactionHashes,
    Transactions,
}

/// <summary>One polled filter, and how far its client has read. Thread-safe.</summary>
/// <remarks>
/// It reads on in the node's events, which also show blocks that have left the chain. A busy node keeps those only for
/// seconds. After that a filter of blocks or logs reads on in the chain, if its last block is still part of it.
/// </remarks>
internal sealed class PolledFilter : IDisposable
{
    private readonly Lock _gate = new();
    private readonly ReplicaNode _node;
    private readonly FilterKind _kind;
    private readonly MemoryShare _memory;

    // The last event that the client knows, and the head of the chain after it.
    private (long Sequence, BlockId Head) _read;

    public PolledFilter(ReplicaNode node, FilterKind kind, LogQuery? logs, MemoryShare memory)
    {
        (_node, _kind, Logs, _memory) = (node, kind, logs, memory);

        // The node shows a turn's view before it publishes its events, so this view has the blocks of both.
        long newest = node.Events.Newest;
        ReplicaView view = node.View;
        _read = (Math.Max(newest, view.Sequence), view.Latest.Id);
    }

    /// <summary>Null unless it is a filter of logs.</summary>
    public LogQuery? Logs { get; }

    /// <summary>The clock's timestamp of its last use.</summary>
    public long PolledAt { get; set; }

    /// <summary>Writes an array of what is new. What is too much for one answer stays for the next.</summary>
    /// <returns>False if the node cannot tell any more what the client has missed.</returns>
    public bool TryWriteChanges(RpcCall call, RpcOptions options)
    {
        if (_kind == FilterKind.Blocks)
        {
            _node.NoteAwaited();
        }

        lock (_gate)
        {
            Utf8JsonWriter writer = call.Result;
            long start = call.Time.GetTimestamp();
            Subscribing events = _node.Events.Subscribe(_read.Sequence, capacity: 1);
            writer.WriteStartArray();
            if ((events is Subscribing.Subscribed kept ? WriteEvents(writer, kept.Subscription, IsFull)
                : WriteChain(writer, IsFull)) is not { } read)
            {
                return false;
            }

            // An answer that is too large throws, and must not count as delivered.
            writer.WriteEndArray();
            writer.Flush();
            _read = read;
            return true;

            bool IsFull() => writer.BytesCommitted + writer.BytesPending > options.MaxResponseBytes / 4
                || call.Time.GetElapsedTime(start) > options.MethodTimeout / 2;
        }
    }

    public void Dispose() => _memory.Dispose();

    private (long, BlockId) WriteEvents(Utf8JsonWriter writer, EventSubscription subscription, Func<bool> isFull)
    {
        (long sequence, BlockId head) = _read;
        using (subscription)
        {
            while (!isFull() && subscription.Reader.TryRead(out ReplicaEvent? next))
            {
                if (next.Sequence > sequence)
                {
                    Write(writer, next);
                    (sequence, head) = (next.Sequence, next is ReplicaEvent.TipMoved { Tip: Tip.Proposed } moved
                        ? moved.To
                        : head);
                }
            }
        }

        return (sequence, head);
    }

    private (long, BlockId)? WriteChain(Utf8JsonWriter writer, Func<bool> isFull)
    {
        ReplicaView view = _node.View;
        BlockId head = _read.Head;
        if (_kind is not (FilterKind.Blocks or FilterKind.Logs) || head.Number > view.Latest.Number
            || view.FindHeader(head.Number)?.ComputeHash() != head.Hash)
        {
            return null;
        }

        while (head.Number < view.Latest.Number && !isFull())
        {
            BlockHeader? header = view.FindHeader(head.Number + 1);
            if (header is null)
            {
                return null;
            }

            head = new BlockId(header.Number, header.ComputeHash());
            if (Logs is null)
            {
                writer.WriteHash(head.Hash);
            }
            else if (Logs.Filter.MayMatch(header.LogsBloom))
            {
                if (view.FindBlock(head.Number) is not { } block)
                {
                    return null;
                }

                WriteLogs(writer, block, isRemoved: false);
            }
        }

        return (head == view.Latest.Id ? view.Sequence : _read.Sequence, head);
    }

    private void Write(Utf8JsonWriter writer, ReplicaEvent nodeEvent)
    {
        switch (_kind, nodeEvent)
        {
            case (FilterKind.Transactions, ReplicaEvent.TransactionAccepted { IsPublic: true } accepted):
                BlockJson.WriteTransaction(writer, accepted.Transaction);
                break;
            case (FilterKind.TransactionHashes, ReplicaEvent.TransactionAccepted { IsPublic: true } accepted):
                writer.WriteHash(accepted.Transaction.Hash);
                break;
            case (FilterKind.Blocks, ReplicaEvent.TipMoved moved):
                foreach (ExecutedBlock block in moved.Added)
                {
                    writer.WriteHash(block.Hash);
                }

                break;
            case (FilterKind.Logs, ReplicaEvent.TipMoved moved):
                foreach (ExecutedBlock block in moved.Removed)
                {
                    WriteLogs(writer, BlockJson.ViewOf(block), isRemoved: true);
                }

                foreach (ExecutedBlock block in moved.Added)
                {
                    WriteLogs(writer, BlockJson.ViewOf(block), isRemoved: false);
                }

                break;
            default:
                break;
        }
    }

    private void WriteLogs(Utf8JsonWriter writer, BlockView block, bool isRemoved)
    {
        foreach ((Log log, int transaction, int index) in Logs!.Filter.Search(
            Logs.Covers(block.Number) ? block.Receipts : []))
        {
            BlockJson.WriteLog(
                writer, log, block.Number, block.Hash, block.Header.Timestamp, block.Transactions[transaction].Hash,
                transaction, index, isRemoved);
        }
    }
}
