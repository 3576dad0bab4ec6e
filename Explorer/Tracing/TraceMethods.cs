using System.Text.Json;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Processing;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Explorer.Tracing;

/// <summary>debug_ and trace_ methods that run transactions and calls again and tell what they do.</summary>
/// <param name="chain">The chain.</param>
/// <param name="calls">Reads calls.</param>
/// <param name="gate">Where they run.</param>
/// <param name="options">Bounds.</param>
internal sealed class TraceMethods(ChainReader chain, CallMethods calls, CallGate gate, RpcOptions options)
{
    private const int TraceCost = 50;
    private const int BlockCost = 200;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        new("debug_traceTransaction", 2, TraceTransactionAsync) { Cost = TraceCost, Duration = RpcDuration.Trace },
        new("debug_traceCall", 3, TraceCallAsync)
        {
            Cost = TraceCost, Duration = RpcDuration.Trace, BlockAt = 1, Use = BlockUse.State,
        },
        new("debug_traceBlockByNumber", 2, TraceBlockAsync) { Cost = BlockCost, Duration = RpcDuration.Trace, BlockAt = 0 },
        new("debug_traceBlockByHash", 2, TraceBlockAsync) { Cost = BlockCost, Duration = RpcDuration.Trace },
        .. new WitnessMethods(chain, gate, options).All(),
        .. new FlatTraceMethods(chain, gate, options).All(),
        .. new FlatCallMethods(chain, calls, gate, options).All(),
    ];

    /// <summary>Runs a transaction again, and writes what a tracer tells of it.</summary>
    /// <param name="call">The request; its first argument is the transaction's hash.</param>
    /// <param name="create">Makes the tracer.</param>
    /// <returns>Why there is no trace, or null.</returns>
    internal ValueTask<RpcError?> TraceTransactionAsync(RpcCall call, Func<TraceBudget, TraceRecorder> create)
    {
        Hash256 hash = call.Parameters.Hash(0);
        ReplicaView view = chain.View;
        return call.Parameters.Error is { } error ? new(error)
            : view.FindTransaction(in hash) is { } found ? gate.RunAsync(execution => Replay(execution, view, found.Block, found.Index, create, call), call)
            : new(PrunedErrors.OfTransaction(view, in hash) ?? RpcError.Server("transaction not found"));
    }

    /// <summary>Executes a block again to find the call that created a contract.</summary>
    /// <param name="call">The request.</param>
    /// <param name="view">The view that the block is of.</param>
    /// <param name="block">A block after genesis.</param>
    /// <param name="contract">The contract.</param>
    /// <param name="found">Gets the transaction's index and the creator; null if the block has no such call.</param>
    /// <returns>Why the block cannot be traced, or null.</returns>
    internal ValueTask<RpcError?> FindCreationAsync(
        RpcCall call, ReplicaView view, BlockView block, Address contract, Action<(int Index, Address Creator)?> found) =>
        gate.RunAsync(
            execution =>
            {
                (int, Address)? creation = null;
                RpcError? error = new BlockReplay(chain, view, execution, call.Cancellation).Run(
                    block,
                    only: null,
                    () => new FlatCallTracer(TraceRequest.Parity, new TraceBudget(options, call.Cancellation)),
                    (tracer, subject) => creation = tracer.Creations().LastOrDefault(one => one.To == contract) is { } its
                        ? (subject.Index, its.From)
                        : creation);
                if (error is null)
                {
                    found(creation);
                }

                return error;
            },
            call);

    private ValueTask<RpcError?> TraceTransactionAsync(RpcCall call) => TraceRequest.TryRead(call.Parameters.Raw(1), out TraceRequest request) is { } fault
        ? new(RpcError.InvalidArgument(1, fault))
        : TraceTransactionAsync(call, budget => Begin(request, budget, call));

    private ValueTask<RpcError?> TraceBlockAsync(RpcCall call)
    {
        BlockReference reference = call.Parameters.RequiredBlock(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (TraceRequest.TryRead(call.Parameters.Raw(1), out TraceRequest request) is { } fault)
        {
            return new(RpcError.InvalidArgument(1, fault));
        }

        ReplicaView view = call.Chain.View;
        return ChainReader.FindBlock(view, reference) is not { } block ? new(ChainReader.BlockNotFound(view, reference))
            : block.Number == 0 ? new(RpcError.Server("genesis is not traceable"))
            : gate.RunAsync(execution => Replay(execution, view, block, only: null, budget => Begin(request, budget, call), call), call);
    }

    private ValueTask<RpcError?> TraceCallAsync(RpcCall call)
    {
        JsonElement settings = call.Parameters.Raw(2);
        if (TraceRequest.TryRead(settings, out TraceRequest request) is { } fault)
        {
            return new(RpcError.InvalidArgument(2, fault));
        }

        CallRequest.Reader reader = new(settings);
        ulong? index = reader.UInt64("txIndex"u8);
        if (index is not null && reader.Fault is { } malformed)
        {
            return new(RpcError.InvalidArgument(2, malformed));
        }

        return gate.RunAsync(
            execution =>
            {
                Scene? scene = null;
                return index is { } before && FindSceneBefore(execution, call, before, out scene) is { } missing
                    ? missing
                    : TraceCall(execution, call, request, scene);
            },
            call);
    }

    private RpcError? FindSceneBefore(BlockExecution execution, RpcCall call, ulong index, out Scene? scene)
    {
        scene = null;
        BlockReference reference = call.Chain.ForState(call.Parameters.Block(1));
        ReplicaView view = call.Chain.View;
        if (call.Parameters.Error is not null || ChainReader.FindBlock(view, reference) is not { } block)
        {
            return call.Parameters.Error ?? ChainReader.BlockNotFound(view, reference);
        }

        // An empty block has index 0 too.
        return block.Number == 0 ? RpcError.Server("txIndex: no transaction in genesis")
            : index > 0 && index >= (ulong)block.Transactions.Length
                ? RpcError.Server($"txIndex: transaction index {index} out of range for block {block.Hash}")
            : new BlockReplay(chain, view, execution, call.Cancellation).FindSceneBefore(block, (int)index, out scene);
    }

    private RpcError? TraceCall(BlockExecution execution, RpcCall call, TraceRequest request, Scene? scene)
    {
        JsonElement states = call.Parameters.Raw(2).Field("stateOverrides"u8);
        JsonElement block = call.Parameters.Raw(2).Field("blockOverrides"u8);
        if (calls.Prepare(call, BlockReference.Latest, states, block, out PreparedCall prepared, scene) is { } error)
        {
            return error;
        }

        execution.Open(prepared.State, prepared.Rules, prepared.Block);
        TransactionFields fields = prepared.Request.Fields with { GasLimit = calls.GasOf(prepared) };
        TraceRecorder tracer = Begin(request, new TraceBudget(options, call.Cancellation), call);
        switch (execution.Simulate(fields, prepared.Request.Sender, tracer, keep: true))
        {
            case TransactionResult.Included included:
                tracer.Write(call.Result, new TraceSubject(
                    included, fields.GasLimit, prepared.State, execution.TakeChanges(), prepared.Block.Coinbase,
                    prepared.Rules));
                return null;
            case TransactionResult.Refused refused:
                return RpcError.Server(refused.Refusal.Message);
            default:
                throw new InvalidOperationException("A simulation is included or refused.");
        }
    }

    private static TraceRecorder Begin(TraceRequest request, TraceBudget budget, RpcCall call)
    {
        budget.Begin(request.Timeout, call.Time);
        return TraceRecorder.Create(request, budget);
    }

    /// <summary>Runs a block's transactions again, and writes the trace of one of them, or an array with that of each.</summary>
    private RpcError? Replay(BlockExecution execution, ReplicaView view, BlockView block, int? only, Func<TraceBudget, TraceRecorder> create, RpcCall call)
    {
        TraceBudget budget = new(options, call.Cancellation);
        BlockReplay replay = new(chain, view, execution, call.Cancellation);
        if (only is not null)
        {
            return replay.Run(block, only, () => create(budget), (tracer, subject) => tracer.Write(call.Result, subject));
        }

        call.Result.WriteStartArray();
        RpcError? error = replay.Run(block, only: null, () => create(budget), (tracer, subject) =>
        {
            call.Result.WriteStartObject();
            call.Result.WriteHash("txHash"u8, block.Transactions[subject.Index].Hash);
            call.Result.WritePropertyName("result"u8);
            tracer.Write(call.Result, subject);
            call.Result.WriteEndObject();
        });
        call.Result.WriteEndArray();
        return error;
    }
}
