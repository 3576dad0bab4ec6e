using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json;
using Cloud.Execution.Blocks;
using Cloud.Gateway.JsonRpc;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>Filters that are polled. Each remembers the sequence of the last event that it has told of, and reads on from there.</summary>
/// <param name="chain">The chain.</param>
/// <param name="logs">Searches.</param>
/// <param name="options">Bounds.</param>
/// <param name="time">The clock.</param>
internal sealed class FilterMethods(ChainReader chain, LogMethods logs, RpcOptions options, TimeProvider time)
{
    private const int PollCost = 5;
    private const int IdBytes = 16;

    private static readonly RpcError NotFound = RpcError.Server("filter not found");

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, Filter> _filters = new(StringComparer.Ordinal);
    private long _sweptAt = time.GetTimestamp();

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        new("eth_newFilter", 1, NewLogFilter),
        new("eth_newBlockFilter", 0, call => Open(call, new Filter(null, IsBlocks: true, chain.Node.Events.Newest))),
        new("eth_newPendingTransactionFilter", 1, NewTransactionFilter),
        new("eth_uninstallFilter", 1, Uninstall),
        new("eth_getFilterChanges", 1, GetChanges) { Cost = PollCost, Duration = RpcDuration.Call },
        new("eth_getFilterLogs", 1, GetLogs) { Cost = PollCost, Duration = RpcDuration.Call, BlockOf = EndOf },
    ];

    private BlockReference? EndOf(RpcParameters parameters) =>
        RpcValues.Text(parameters.Raw(0)) is { } id && _filters.GetValueOrDefault(id)?.Logs is { } query
            ? SealGate.EndOf(query.From, query.To ?? BlockReference.Latest)
            : null;

    private ValueTask<RpcError?> NewTransactionFilter(RpcCall call)
    {
        bool isFull = call.Parameters.Boolean(0, false);
        return call.Parameters.Error is { } error
            ? new(error)
            : Open(call, new Filter(null, IsBlocks: false, chain.Node.Events.Newest) { IsFull = isFull });
    }

    private ValueTask<RpcError?> NewLogFilter(RpcCall call)
    {
        JsonElement element = call.Parameters.Object(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        string? malformed = LogFilterReader.TryRead(element, options.MaxFilterItems, out LogQuery query);
        return (malformed ?? query.FollowFault) is { } fault
            ? new(RpcError.InvalidArgument(0, fault))
            : Open(call, new Filter(query, IsBlocks: false, chain.Node.Events.Newest));
    }

    private ValueTask<RpcError?> Open(RpcCall call, Filter filter)
    {
        Sweep();
        if (_filters.Count >= options.MaxFilters)
        {
            return new(RpcError.Limit($"too many filters: at most {options.MaxFilters} are kept"));
        }

        filter.PolledAt = time.GetTimestamp();
        string id = Hex.Encode(RandomNumberGenerator.GetBytes(IdBytes));
        _filters[id] = filter;
        call.Result.WriteStringValue(id);
        return default;
    }

    /// <summary>Removes what nobody polls. Looks at all filters, and so not for each new one.</summary>
    private void Sweep()
    {
        long sweptAt = Interlocked.Read(ref _sweptAt);
        if (time.GetElapsedTime(sweptAt) < SweepInterval || Interlocked.CompareExchange(ref _sweptAt, time.GetTimestamp(), sweptAt) != sweptAt)
        {
            return;
        }

        foreach ((string id, Filter filter) in _filters)
        {
            if (time.GetElapsedTime(filter.PolledAt) > options.FilterLifetime)
            {
                _filters.TryRemove(id, out _);
            }
        }
    }

    private ValueTask<RpcError?> Uninstall(RpcCall call)
    {
        string id = call.Parameters.Text(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        call.Result.WriteBooleanValue(_filters.TryRemove(id, out _));
        return default;
    }

    private ValueTask<RpcError?> GetLogs(RpcCall call)
    {
        string id = call.Parameters.Text(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (!_filters.TryGetValue(id, out Filter? filter) || filter.Logs is not { } query)
        {
            return new(NotFound);
        }

        filter.PolledAt = time.GetTimestamp();
        return new(logs.Search(call, query));
    }

    private ValueTask<RpcError?> GetChanges(RpcCall call)
    {
        string id = call.Parameters.Text(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (!_filters.TryGetValue(id, out Filter? filter))
        {
            return new(NotFound);
        }

        lock (filter)
        {
            if (chain.Node.Events.Subscribe(filter.Sequence, capacity: 1) is not Subscribing.Subscribed { Subscription: var subscription })
            {
                // What came since is not kept any more: a filter that would skip some of it is worse than none.
                _filters.TryRemove(id, out _);
                return new(NotFound);
            }

            using (subscription)
            {
                call.Result.WriteStartArray();
                long sequence = filter.Sequence;
                while (subscription.Reader.TryRead(out ReplicaEvent? nodeEvent))
                {
                    sequence = nodeEvent.Sequence;
                    Write(call.Result, filter, nodeEvent);
                }

                call.Result.WriteEndArray();

                // An answer that is too large throws, and must not count as delivered.
                call.Result.Flush();
                filter.Sequence = sequence;
            }

            filter.PolledAt = time.GetTimestamp();
        }

        return default;
    }

    private static void Write(Utf8JsonWriter writer, Filter filter, ReplicaEvent nodeEvent)
    {
        switch (nodeEvent)
        {
            case ReplicaEvent.TransactionAccepted accepted when filter.IsFull:
                BlockJson.WriteTransaction(writer, accepted.Transaction);
                break;
            case ReplicaEvent.TransactionAccepted accepted when filter is { Logs: null, IsBlocks: false }:
                writer.WriteHash(accepted.Transaction.Hash);
                break;
            case ReplicaEvent.TipMoved moved when filter.IsBlocks:
                foreach (ExecutedBlock block in moved.Added)
                {
                    writer.WriteHash(block.Hash);
                }

                break;
            case ReplicaEvent.TipMoved moved when filter.Logs is { } query:
                foreach (ExecutedBlock block in moved.Removed.Where(block => query.Covers(block.Number)))
                {
                    WriteLogs(writer, query.Filter, BlockJson.ViewOf(block), isRemoved: true);
                }

                foreach (ExecutedBlock block in moved.Added.Where(block => query.Covers(block.Number)))
                {
                    WriteLogs(writer, query.Filter, BlockJson.ViewOf(block), isRemoved: false);
                }

                break;
            default:
                break;
        }
    }

    private static void WriteLogs(Utf8JsonWriter writer, LogFilter filter, BlockView block, bool isRemoved)
    {
        int logIndex = 0;
        for (int i = 0; i < block.Receipts.Length; i++)
        {
            foreach (Log log in block.Receipts[i].Logs)
            {
                if (filter.Matches(log))
                {
                    BlockJson.WriteLog(writer, log, block.Number, block.Hash, block.Header.Timestamp, block.Transactions[i].Hash, i, logIndex, isRemoved);
                }

                logIndex++;
            }
        }
    }

    private sealed record Filter(LogQuery? Logs, bool IsBlocks, long Start)
    {
        public long Sequence { get; set; } = Start;

        /// <summary>Whether pending transactions are given whole.</summary>
        public bool IsFull { get; init; }

        public long PolledAt { get; set; }
    }
}
