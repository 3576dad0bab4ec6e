using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Limits;

namespace Cloud.Gateway.Eth;

/// <summary>Filters that are polled. A <see cref="PolledFilter"/> knows what is new for one of them.</summary>
/// <param name="chain">The chain.</param>
/// <param name="logs">Searches.</param>
/// <param name="options">Bounds.</param>
/// <param name="memory">What filters count against.</param>
/// <param name="time">The clock.</param>
internal sealed class FilterMethods(
    ChainReader chain, LogMethods logs, RpcOptions options, ClientMemory memory, TimeProvider time)
{
    private const int PollCost = 5;
    private const int IdBytes = 16;

    private static readonly RpcError NotFound = RpcError.Server("filter not found");

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, PolledFilter> _filters = new(StringComparer.Ordinal);
    private long _sweptAt = time.GetTimestamp();

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        new("eth_newFilter", 1, NewLogFilter),
        new("eth_newBlockFilter", 0, call => Open(call, FilterKind.Blocks)),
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
            : Open(call, isFull ? FilterKind.Transactions : FilterKind.TransactionHashes);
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
            : Open(call, FilterKind.Logs, query);
    }

    private ValueTask<RpcError?> Open(RpcCall call, FilterKind kind, LogQuery? query = null)
    {
        Sweep();
        if (memory.TryKeepFilter(call.Session.Client, query?.Filter.Bytes ?? 0, out string refusal) is not { } share)
        {
            return new(RpcError.Limit(refusal));
        }

        string id = Hex.Encode(RandomNumberGenerator.GetBytes(IdBytes));
        _filters[id] = new PolledFilter(chain.Node, kind, query, share) { PolledAt = time.GetTimestamp() };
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

        foreach ((string id, PolledFilter filter) in _filters)
        {
            if (time.GetElapsedTime(filter.PolledAt) > options.FilterLifetime)
            {
                Remove(id);
            }
        }
    }

    private bool Remove(string id)
    {
        _filters.TryRemove(id, out PolledFilter? filter);
        filter?.Dispose();
        return filter is not null;
    }

    private ValueTask<RpcError?> Uninstall(RpcCall call)
    {
        string id = call.Parameters.Text(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        call.Result.WriteBooleanValue(Remove(id));
        return default;
    }

    private ValueTask<RpcError?> GetLogs(RpcCall call)
    {
        string id = call.Parameters.Text(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (!_filters.TryGetValue(id, out PolledFilter? filter) || filter.Logs is not { } query)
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

        if (!_filters.TryGetValue(id, out PolledFilter? filter) || !filter.TryWriteChanges(call, options))
        {
            // A filter that would skip some of what has happened is worse than none.
            Remove(id);
            return new(NotFound);
        }

        filter.PolledAt = time.GetTimestamp();
        return default;
    }
}
