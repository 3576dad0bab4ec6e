using System.Text.Json;
using Cloud.Execution.Processing;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Explorer.Tracing;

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
        Method("trace_get", 2, TransactionCost, GetAsync),
        Method("trace_replayTransaction", 2, TransactionCost, call => OfTransactionAsync(call, ReadParts(call))),
        Method("trace_transactionOpcodeGas", 1, TransactionCost, OpcodesOfTransactionAsync),
        Method("trace_blockOpcodeGas", 1, BlockCost, OpcodesOfBlockAsync) with { BlockAt = 0 },
        Method("trace_block", 1, BlockCost, call => OfBlockAsync(call, null)) with { BlockAt = 0 },
        Method("trace_replayBlockTransactions", 2, BlockCost, call => OfBlockAsync(call, ReadParts(call)))
            with { BlockAt = 0 },
        Method("trace_filter", 1, FilterCost, FilterAsync) with { BlockAt = 0 },
    ];

    private static RpcMethod Method(string name, int parameters, int cost, RpcHandler handler) =>
        new(name, parameters, handler) { Cost = cost, Duration = RpcDuration.Trace };

    private static ReplayParts ReadParts(RpcCall call) => ReplayParts.Read(call.Parameters, 1);

    private static ValueTask<RpcError?> NotFound(RpcCall call, RpcError? pruned)
    {
        if (pruned is null)
        {
            call.Result.WriteNullValue();
        }

        return new(pruned);
    }

    /// <summary>The error for a range from block 0 whose start is pruned. The genesis block itself stays.</summary>
    private static RpcError? FindPrunedStart(ReplicaView view, ulong to) => to == 0
        ? null
        : PrunedErrors.OfBlock(view, 1) ?? (view.OldestState > 0 ? PrunedErrors.OfState(view, 0) : null);

    private ValueTask<RpcError?> OfTransactionAsync(RpcCall call, ReplayParts? parts) => WithTransactionAsync(
        call, (replay, block, index) => Trace(call, replay, block, index, parts));

    private ValueTask<RpcError?> OfBlockAsync(RpcCall call, ReplayParts? parts) => WithBlockAsync(
        call, isNullIfUnknown: true, (replay, block) => Trace(call, replay, block, null, parts));

    private ValueTask<RpcError?> WithTransactionAsync(RpcCall call, Func<BlockReplay, BlockView, int, RpcError?> trace)
    {
        Hash256 hash = call.Parameters.Hash(0);
        ReplicaView view = chain.View;
        return call.Parameters.Error is { } error ? new(error)
            : view.FindTransaction(in hash) is { } found
                ? ReplayAsync(call, view, replay => trace(replay, found.Block, found.Index))
            : NotFound(call, PrunedErrors.OfTransaction(view, in hash));
    }

    private ValueTask<RpcError?> WithBlockAsync(
        RpcCall call, bool isNullIfUnknown, Func<BlockReplay, BlockView, RpcError?> trace)
    {
        BlockReference reference = call.Parameters.RequiredBlock(0);
        ReplicaView view = call.Chain.View;
        return call.Parameters.Error is { } error ? new(error)
            : ChainReader.FindBlock(view, reference) is { } block
                ? ReplayAsync(call, view, replay => trace(replay, block))
            : NotFound(
                call, isNullIfUnknown ? PrunedErrors.OfBlock(view, reference) : UnknownBlock.Of(view, reference));
    }

    private ValueTask<RpcError?> ReplayAsync(RpcCall call, ReplicaView view, Func<BlockReplay, RpcError?> trace) =>
        gate.RunAsync(
            execution => trace(new BlockReplay(chain, view, execution, call.Cancellation)), call);

    private RpcError? Trace(RpcCall call, BlockReplay replay, BlockView block, int? only, ReplayParts? parts)
    {
        // Only the replay of one transaction is an object.
        bool isArray = parts is null || only is null;
        if (isArray)
        {
            call.Result.WriteStartArray();
        }

        TraceBudget budget = new(options, call.Cancellation);
        RpcError? error = parts is null
            ? replay.Run(
                block,
                only,
                () => new FlatCallTracer(TraceRequest.Parity, budget),
                (tracer, subject) => tracer.WriteCalls(call.Result, subject, withPlace: true))
            : replay.Run(
                block,
                only,
                () => new ReplayTracer(parts with { HasCode = only is not null }, budget),
                (tracer, subject) => tracer.Write(call.Result, subject));
        if (isArray)
        {
            call.Result.WriteEndArray();
        }

        return error;
    }

    /// <summary>As in reth, one index counts the calls from 0, and any other list finds none.</summary>
    private ValueTask<RpcError?> GetAsync(RpcCall call)
    {
        JsonElement indexes = call.Parameters.Raw(1);
        ulong wanted = ulong.MaxValue;
        if (indexes.ValueKind != JsonValueKind.Array
            || (indexes.GetArrayLength() == 1 && TraceFilter.ReadNumber(indexes[0], "index", ref wanted) is not null))
        {
            call.Parameters.Refuse(1, "an array with the index of a call is expected");
        }

        return WithTransactionAsync(call, (replay, block, index) => replay.Run(
            block,
            index,
            () => new FlatCallTracer(TraceRequest.Parity, new TraceBudget(options, call.Cancellation)),
            (tracer, subject) =>
            {
                ulong seen = 0;
                tracer.WriteCalls(call.Result, subject, withPlace: true, _ => seen++ == wanted);
                if (seen <= wanted)
                {
                    call.Result.WriteNullValue();
                }
            }));
    }

    private ValueTask<RpcError?> OpcodesOfTransactionAsync(RpcCall call) =>
        WithTransactionAsync(call, (replay, block, index) => CountOpcodes(call, replay, block, index));

    private ValueTask<RpcError?> OpcodesOfBlockAsync(RpcCall call) =>
        WithBlockAsync(call, isNullIfUnknown: false, (replay, block) => CountOpcodesOfBlock(call, replay, block));

    private RpcError? CountOpcodesOfBlock(RpcCall call, BlockReplay replay, BlockView block)
    {
        call.Result.WriteStartObject();
        call.Result.WriteHashOrNull("blockHash"u8, block.IsPending ? null : block.Hash);
        call.Result.WriteNumber("blockNumber"u8, block.Number);
        call.Result.WriteStartArray("transactions"u8);
        RpcError? error = CountOpcodes(call, replay, block, null);
        call.Result.WriteEndArray();
        call.Result.WriteEndObject();
        return error;
    }

    private RpcError? CountOpcodes(RpcCall call, BlockReplay replay, BlockView block, int? only) => replay.Run(
        block,
        only,
        () => new OpcodeGasTracer(new TraceBudget(options, call.Cancellation)),
        (tracer, subject) => tracer.Write(call.Result, subject));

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

        ReplicaView view = call.Chain.View;
        BlockReference first = filter.From ?? new BlockReference.ByNumber(0);
        if (ChainReader.NumberOf(view, first) is not { } from || from > view.Latest.Number)
        {
            return new(UnknownBlock.Of(view, first));
        }

        if (ChainReader.NumberOf(view, filter.To) is not { } to || to > view.Latest.Number)
        {
            return new(UnknownBlock.Of(view, filter.To));
        }

        if (from > to)
        {
            return new(RpcError.InvalidParams("invalid block range params: fromBlock is above toBlock"));
        }

        RpcError? refusal = to - from >= options.MaxTraceBlocks
            ? RpcError.Limit($"query exceeds max block range {options.MaxTraceBlocks} (MaxTraceBlocks)")
            : null;
        if (filter.From is null && (FindPrunedStart(view, to) ?? refusal) is { } cause)
        {
            refusal = cause with { Message = $"{cause.Message}; give fromBlock, which is 0 by default" };
        }

        return refusal is not null
            ? new(refusal)
            : gate.RunAsync(execution => Filter(call, view, execution, filter, from, to), call);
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
}
