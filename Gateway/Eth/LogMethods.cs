using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Blocks;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>eth_getLogs.</summary>
/// <param name="options">Bounds.</param>
internal sealed class LogMethods(RpcOptions options)
{
    private const int LogCost = 20;

    // No log has shorter JSON.
    private const int LeastLogLength = 300;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() => [new("eth_getLogs", 1, GetLogs) { Cost = LogCost, Duration = RpcDuration.Call, BlockAt = 0 }];

    /// <summary>Searches and writes an array of logs.</summary>
    /// <param name="call">The request.</param>
    /// <param name="query">What to search.</param>
    /// <returns>Why there is no result, or null.</returns>
    public RpcError? Search(RpcCall call, LogQuery query)
    {
        ReplicaView view = call.Chain.View;
        if (query.Block is { } hash)
        {
            if (ChainReader.FindBlock(view, new BlockReference.ByHash(hash)) is not { } block)
            {
                return PrunedErrors.OfBlock(view, new BlockReference.ByHash(hash)) ?? RpcError.Server("unknown block");
            }

            return Write(call.Result, view, query.Filter, block.Number, block.Number, call.Cancellation);
        }

        BlockReference to = query.To ?? BlockReference.Latest;
        if (ChainReader.NumberOf(view, query.From ?? BlockReference.Latest) is not { } from
            || ChainReader.NumberOf(view, to) is not { } last)
        {
            return ChainReader.HeaderNotFound;
        }

        // Who has everything up to the head asks for what comes after it: that is nothing yet. For all else beyond the head an empty answer would be taken for the truth about blocks to come.
        bool isUpToDate = to is BlockReference.Tagged && from == last + 1;
        ulong head = to == BlockReference.Pending ? last : view.Latest.Number;
        if (Math.Max(query.From is BlockReference.ByNumber && !isUpToDate ? from : 0, to is BlockReference.ByNumber ? last : 0) > head)
        {
            return RpcError.InvalidParams($"block range extends beyond current head block 0x{head:x}");
        }

        // "pending" starts at the lowest block that is not sealed.
        if (query.From == BlockReference.Pending && view.Pending is not null)
        {
            from = view.Latest.Number + 1;
            last = Math.Max(last, view.Pending.Number);
        }

        if (from > last && !isUpToDate)
        {
            return RpcError.InvalidParams("invalid block range params: fromBlock is above toBlock");
        }

        if (last >= from && last - from >= options.MaxLogBlocks)
        {
            return (view.HasLogs(query.Filter, from) ? null : PrunedErrors.OfBlock(view, from))
                ?? RpcError.Limit($"query exceeds max block range {options.MaxLogBlocks}: from 0x{from:x} to 0x{last:x}");
        }

        return Write(call.Result, view, query.Filter, from, last, call.Cancellation);
    }

    private ValueTask<RpcError?> GetLogs(RpcCall call)
    {
        JsonElement filter = call.Parameters.Object(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        return LogFilterReader.TryRead(filter, options.MaxFilterItems, out LogQuery query) is { } fault
            ? new(RpcError.InvalidArgument(0, fault))
            : new(Search(call, query));
    }

    private RpcError? Write(Utf8JsonWriter writer, ReplicaView view, LogFilter filter, ulong from, ulong last, CancellationToken cancellationToken)
    {
        if (from > last)
        {
            writer.WriteStartArray();
            writer.WriteEndArray();
            return null;
        }

        // A client cannot ask for less than one block, so only the length of the answer limits that.
        int limit = from == last ? options.MaxResponseBytes / LeastLogLength : options.MaxLogs;
        LogSearch search = view.FindLogs(filter, from, last, limit, cancellationToken);

        // After the search, since blocks can be pruned while it runs.
        if (!view.HasLogs(filter, from) && PrunedErrors.OfBlock(view, from) is { } pruned)
        {
            return pruned;
        }

        switch (search)
        {
            case LogSearch.Found found:
                writer.WriteStartArray();
                ulong? number = null;
                BlockHeader? header = null;
                foreach (StoredLog log in found.Logs)
                {
                    if (number != log.BlockNumber)
                    {
                        number = log.BlockNumber;
                        header = view.FindHeader(log.BlockNumber);
                    }

                    Hash256 hash = log.BlockNumber > view.Latest.Number ? default : log.BlockHash;
                    BlockJson.WriteLog(
                        writer, log.Log, log.BlockNumber, in hash, header?.Timestamp, log.TransactionHash, log.TransactionIndex, log.LogIndex, isRemoved: false);
                }

                writer.WriteEndArray();
                return null;
            case LogSearch.TooMany when from == last:
                return RpcError.TooLarge(options.MaxResponseBytes);
            case LogSearch.TooMany tooMany:
                ulong fits = Math.Max(tooMany.NextBlock, from + 1) - 1;
                return RpcError.Limit(
                    $"query returned more than {limit} results. Try with this block range [0x{from:x}, 0x{fits:x}].");
            default:
                throw new InvalidOperationException("Not a known result.");
        }
    }
}
