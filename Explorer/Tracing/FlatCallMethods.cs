using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Processing;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>The trace_ methods for calls and transactions that are in no block.</summary>
/// <param name="chain">The chain.</param>
/// <param name="calls">Reads calls.</param>
/// <param name="gate">Where they run.</param>
/// <param name="options">Bounds.</param>
internal sealed class FlatCallMethods(ChainReader chain, CallMethods calls, CallGate gate, RpcOptions options)
{
    private const int OneCost = 50;
    private const int ManyCost = 200;

    private readonly CallScenes _scenes = new(chain);

    /// <summary>The methods.</summary>
    public IEnumerable<RpcMethod> All() =>
    [
        Method("trace_call", 5, OneCost, CallAsync) with { BlockAt = 2 },
        Method("trace_callMany", 2, ManyCost, CallManyAsync) with { BlockAt = 1 },
        Method("trace_rawTransaction", 3, OneCost, RawAsync) with { BlockAt = 2 },
    ];

    private static RpcMethod Method(string name, int parameters, int cost, RpcHandler handler) =>
        new(name, parameters, handler) { Cost = cost, Duration = RpcDuration.Trace, Use = BlockUse.State };

    private ValueTask<RpcError?> CallAsync(RpcCall call)
    {
        RpcParameters parameters = call.Parameters;
        JsonElement request = parameters.Object(0);
        ReplayParts parts = ReplayParts.Read(parameters, 1);
        if (FindScene(call, 2, BlockReference.Latest, out Scene scene) is { } missing)
        {
            return new(missing);
        }

        return calls.Prepare(request, scene, parameters.Raw(3), parameters.Raw(4), out PreparedCall one) is { } fault
            ? new(fault)
            : gate.RunAsync(
                execution => Simulate(execution, one, calls.GasOf(one), parts, call, BudgetOf(call), out _),
                call);
    }

    private ValueTask<RpcError?> CallManyAsync(RpcCall call)
    {
        JsonElement list = call.Parameters.Raw(0);
        if (list.ValueKind != JsonValueKind.Array || !list.EnumerateArray().All(IsPair))
        {
            call.Parameters.Refuse(0, "an array of [call, trace types] is expected");
        }
        else if (list.EnumerateArray().Any(static pair => ReplayParts.Read(pair[1]) is null))
        {
            call.Parameters.Refuse(0, ReplayParts.Rule);
        }

        return FindScene(call, 1, BlockReference.Pending, out Scene scene) is { } missing
            ? new(missing)
            : gate.RunAsync(execution => SimulateAll(execution, list, scene, call), call);

        static bool IsPair(JsonElement pair) => pair.ValueKind == JsonValueKind.Array
            && pair.GetArrayLength() == 2 && pair[0].ValueKind == JsonValueKind.Object;
    }

    /// <summary>Runs each call on the state after the one before. They share the gas limit of one request.</summary>
    private RpcError? SimulateAll(BlockExecution execution, JsonElement list, Scene scene, RpcCall call)
    {
        TraceBudget budget = BudgetOf(call);
        StateChanges earlier = new();
        ulong left = options.CallGasLimit;
        call.Result.WriteStartArray();
        foreach (JsonElement pair in list.EnumerateArray())
        {
            Scene now = scene with { State = new OverlaidState(scene.State, earlier) };
            if (calls.Prepare(pair[0], now, default, default, out PreparedCall one) is { } fault)
            {
                return fault;
            }

            ulong gas = Math.Min(calls.GasOf(one), left);
            RpcError? error = Simulate(
                execution, one, gas, ReplayParts.Read(pair[1])!, call, budget, out TraceSubject? traced);

            // A call that ran out of the request's gas would look as if it had failed by itself.
            if (gas < calls.GasOf(one) && (traced is null || traced.Included.GasUsed == gas))
            {
                return RpcError.Limit($"the calls need more than {options.CallGasLimit} gas together (CallGasLimit)");
            }

            if (traced is null)
            {
                return error;
            }

            left -= traced.Included.GasUsed;
            earlier.Append(traced.Changes);
        }

        call.Result.WriteEndArray();
        return null;
    }

    private ValueTask<RpcError?> RawAsync(RpcCall call)
    {
        Bytes raw = call.Parameters.Bytes(0);
        ReplayParts parts = ReplayParts.Read(call.Parameters, 1);
        if (FindScene(call, 2, BlockReference.Latest, out Scene scene) is { } missing)
        {
            return new(missing);
        }

        TransactionDecoding decoding = Transaction.Decode(raw.Span, new() { ChainId = chain.Genesis.Chain.ChainId });
        if (decoding is not TransactionDecoding.Decoded { Transaction: var transaction })
        {
            return new(RpcError.Server(((TransactionDecoding.Refused)decoding).Reason.Message));
        }

        return transaction.GasLimit > options.CallGasLimit
            ? new(RpcError.Limit($"the transaction has more than {options.CallGasLimit} gas (CallGasLimit)"))
            : gate.RunAsync(Trace, call);

        RpcError? Trace(BlockExecution execution)
        {
            execution.Open(scene.State, scene.Rules, scene.Block);
            ReplayTracer tracer = new(parts, BudgetOf(call));
            TransactionResult result = execution.Execute(transaction, tracer);
            return Write(execution, result, tracer, transaction.GasLimit, scene.State, call, out _);
        }
    }

    private static RpcError? Simulate(
        BlockExecution execution,
        PreparedCall one,
        ulong gas,
        ReplayParts parts,
        RpcCall call,
        TraceBudget budget,
        out TraceSubject? traced)
    {
        execution.Open(one.State, one.Rules, one.Block);
        ReplayTracer tracer = new(parts, budget);
        TransactionResult result =
            execution.Simulate(one.Request.Fields with { GasLimit = gas }, one.Request.Sender, tracer, keep: true);
        return Write(execution, result, tracer, gas, one.State, call, out traced);
    }

    private static RpcError? Write(
        BlockExecution execution,
        TransactionResult result,
        ReplayTracer tracer,
        ulong gas,
        IStateReader before,
        RpcCall call,
        out TraceSubject? traced)
    {
        traced = null;
        if (result is not TransactionResult.Included included)
        {
            return RpcError.Server(((TransactionResult.Refused)result).Refusal.Message);
        }

        traced = new(included, gas, before, execution.TakeChanges(), execution.Block.Coinbase, execution.Rules);
        tracer.Write(call.Result, traced);
        return null;
    }

    private TraceBudget BudgetOf(RpcCall call) => new(options, call.Cancellation);

    /// <summary>Also returns the first fault of the arguments that were read before.</summary>
    private RpcError? FindScene(RpcCall call, int position, BlockReference standard, out Scene scene)
    {
        BlockReference reference = call.Parameters.Block(position, standard);
        scene = null!;
        RpcError? error = call.Parameters.Error ?? _scenes.Find(call.Chain, reference, out scene);
        return error == ChainReader.HeaderNotFound ? UnknownBlock.Of(call.Chain.View, reference) : error;
    }
}
