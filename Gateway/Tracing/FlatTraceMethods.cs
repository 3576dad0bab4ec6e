using System.Text.Json;
using Cloud.Execution.Processing;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Tracing;

/// <summary>The trace_ methods that indexers use, in the format of OpenEthereum, Erigon and reth.</summary>
/// <param name="chain">The chain.</param>
/// <param name="gate">Where they run.</param>
/// <param name="options">Bounds.</param>
internal sealed class FlatTraceMethods(ChainReader chain, CallGate gate, RpcOptions options)
{
    private const int TransactionCost = 50;
    private const int BlockCost = 200;
    private const int FilterCost = 400;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        Method("trace_transaction", 1, TransactionCost, call => OfTransactionAsync(call, null)),
        Method("trace_replayTransaction", 2, TransactionCost, call => OfTransactionAsync(call, ReadParts(call))),
        Method("trace_block", 1, BlockCost, call => OfBlockAsync(call, null)) with { BlockAt = 0 },
        Method("trace_replayBlockTransactions", 2, BlockCost, call => OfBlockAsync(call, ReadParts(call)))
            with { BlockAt = 0 },
        Method("trace_filter", 1, FilterCost, FilterAsync) with { BlockAt = 0 },
    ];

    private static RpcMethod Method(string name, int parameters, int cost, RpcHandler handler) =>
        new(name, parameters, handler) { Cost = cost, Duration = RpcDuration.Trace };

    private static ReplayParts ReadParts(RpcCall call)
    {
        JsonElement types = call.Parameters.Raw(1);
        string?[] names = types.ValueKind == JsonValueKind.Array
            ? [.. types.EnumerateArray().Select(RpcValues.Text)]
            : [null];
        if (names.Any(static name => name is not ("trace" or "stateDiff")))
        {
            call.Parameters.Refuse(
                1, "an array of trace and stateDiff is expected; vmTrace is not supported, use debug_traceTransaction");
        }

        return new ReplayParts(names.Contains("trace"), names.Contains("stateDiff"));
    }

    private static ValueTask<RpcError?> NotFound(RpcCall call, RpcError? pruned)
    {
        if (pruned is null)
        {
            call.Result.WriteNullValue();
        }

        return new(pruned);
    }

    private ValueTask<RpcError?> OfTransactionAsync(RpcCall call, ReplayParts? parts)
    {
        Hash256 hash = call.Parameters.Hash(0);
        ReplicaView view = chain.View;
        return call.Parameters.Error is { } error ? new(error)
            : view.FindTransaction(in hash) is { } found ? TraceAsync(call, view, found.Block, found.Index, parts)
            : NotFound(call, PrunedErrors.OfTransaction(view, in hash));
    }

    private ValueTask<RpcError?> OfBlockAsync(RpcCall call, ReplayParts? parts)
    {
        BlockReference reference = call.Parameters.RequiredBlock(0);
        ReplicaView view = chain.View;
        return call.Parameters.Error is { } error ? new(error)
            : ChainReader.FindBlock(view, reference) is { } block ? TraceAsync(call, view, block, null, parts)
            : NotFound(call, PrunedErrors.OfBlock(view, reference));
    }

    private ValueTask<RpcError?> TraceAsync(
        RpcCall call, ReplicaView view, BlockView block, int? only, ReplayParts? parts) => gate.RunAsync(
        execution =>
        {
            // Only the replay of one transaction is an object.
            bool isArray = parts is null || only is null;
            if (isArray)
            {
                call.Result.WriteStartArray();
            }

            TraceBudget budget = new(options, call.Cancellation);
            RpcError? error = new BlockReplay(chain, view, execution, call.Cancellation).Run(
                block,
                only,
                () => new FlatCallTracer(TraceRequest.Parity, budget),
                (tracer, subject) => Write(call.Result, tracer, subject, parts));
            if (isArray)
            {
                call.Result.WriteEndArray();
            }

            return error;
        },
        call.Cancellation);

    private static void Write(Utf8JsonWriter writer, FlatCallTracer tracer, TraceSubject subject, ReplayParts? parts)
    {
        if (parts is null)
        {
            tracer.WriteCalls(writer, subject, withPlace: true);
            return;
        }

        writer.WriteStartObject();
        writer.WriteHex("output"u8, tracer.Output.Span);
        writer.WritePropertyName("stateDiff"u8);
        if (parts.StateDiff)
        {
            StateDiffJson.Write(writer, subject);
        }
        else
        {
            writer.WriteNullValue();
        }

        writer.WriteStartArray("trace"u8);
        if (parts.Trace)
        {
            tracer.WriteCalls(writer, subject, withPlace: false);
        }

        writer.WriteEndArray();
        writer.WriteNull("vmTrace"u8);
        writer.WriteHash("transactionHash"u8, subject.Block!.Transactions[subject.Index].Hash);
        writer.WriteEndObject();
    }

    private ValueTask<RpcError?> FilterAsync(RpcCall call)
    {
        JsonElement element = call.Parameters.Object(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        TraceFilter filter = new();
        if (filter.Read(element, options.MaxFilterItems) is { } fault)
        {
            return new(RpcError.InvalidArgument(0, fault));
        }

        ReplicaView view = chain.View;
        if (ChainReader.NumberOf(view, filter.From) is not { } from
            || ChainReader.NumberOf(view, filter.To) is not { } to
            || to > view.Latest.Number)
        {
            return new(RpcError.InvalidParams(
                $"block range extends beyond current head block 0x{view.Latest.Number:x}"));
        }

        return from > to ? new(RpcError.InvalidParams("invalid block range params: fromBlock is above toBlock"))
            : to - from >= options.MaxTraceBlocks
                ? new(RpcError.Limit($"query exceeds max block range {options.MaxTraceBlocks} (MaxTraceBlocks)"))
            : gate.RunAsync(
                execution => Filter(call, view, execution, filter, from, to),
                call.Cancellation);
    }

    private RpcError? Filter(
        RpcCall call, ReplicaView view, BlockExecution execution, TraceFilter filter, ulong from, ulong to)
    {
        BlockReplay replay = new(chain, view, execution, call.Cancellation);
        call.Result.WriteStartArray();
        for (ulong number = from; number <= to && !filter.IsFull; number++)
        {
            // A budget for each transaction: most calls are not in the answer, which has a limit of its own.
            RpcError? error = view.FindBlock(number) is not { } block
                ? PrunedErrors.OfBlock(view, number) ?? ChainReader.HeaderNotFound
                : replay.Run(
                    block,
                    only: null,
                    () => new FlatCallTracer(TraceRequest.Parity, new TraceBudget(options, call.Cancellation)),
                    (tracer, subject) => tracer.WriteCalls(call.Result, subject, withPlace: true, filter.Accept));
            if (error is not null)
            {
                return error;
            }
        }

        call.Result.WriteEndArray();
        return null;
    }

    private sealed record ReplayParts(bool Trace, bool StateDiff);
}
