using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.Execution.Pool;
using Cloud.Execution.Processing;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Gateway.Eth;

/// <summary>eth_ methods that run calls without a transaction.</summary>
/// <param name="chain">The chain.</param>
/// <param name="gate">Where they run.</param>
/// <param name="options">Bounds.</param>
internal sealed class CallMethods(ChainReader chain, CallGate gate, RpcOptions options)
{
    private const int CallCost = 10;
    private const int SearchCost = 20;

    private readonly CallScenes _scenes = new(chain);

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        Method("eth_call", 4, CallCost, CallAsync),
        Method("eth_estimateGas", 4, SearchCost, EstimateAsync) with { Use = BlockUse.Preparation },
        Method("eth_createAccessList", 3, SearchCost, CreateAccessListAsync) with { Use = BlockUse.Preparation },
    ];

    /// <summary>Reads call, block and overrides, and finds the block.</summary>
    /// <param name="call">The request.</param>
    /// <param name="standard">The block where none is named.</param>
    /// <param name="prepared">What to run on what.</param>
    /// <returns>Why it cannot be run, or null.</returns>
    internal RpcError? Prepare(RpcCall call, BlockReference standard, out PreparedCall prepared) =>
        Prepare(call, standard, call.Parameters.Raw(2), call.Parameters.Raw(3), out prepared);

    /// <summary>Reads call and block, and finds the block; the overrides stand elsewhere.</summary>
    /// <param name="call">The request.</param>
    /// <param name="standard">The block where none is named.</param>
    /// <param name="stateOverrides">State overrides; undefined for none.</param>
    /// <param name="blockOverrides">Block overrides; undefined for none.</param>
    /// <param name="prepared">What to run on what.</param>
    /// <param name="scene">Where to run it; null for the state after the block that the request names.</param>
    /// <returns>Why it cannot be run, or null.</returns>
    internal RpcError? Prepare(
        RpcCall call,
        BlockReference standard,
        JsonElement stateOverrides,
        JsonElement blockOverrides,
        out PreparedCall prepared,
        Scene? scene = null)
    {
        prepared = null!;
        RpcParameters parameters = call.Parameters;
        JsonElement request = parameters.Object(0);
        BlockReference reference = BlockOf(parameters, standard);
        if (parameters.Error is { } error)
        {
            return error;
        }

        return scene is null && _scenes.Find(call.Chain, reference, out scene) is { } missing
            ? missing
            : Prepare(request, scene, stateOverrides, blockOverrides, out prepared);
    }

    /// <summary>Reads a call and its overrides, for a block that is found already.</summary>
    /// <param name="request">The call.</param>
    /// <param name="scene">Where to run it.</param>
    /// <param name="stateOverrides">State overrides; undefined for none.</param>
    /// <param name="blockOverrides">Block overrides; undefined for none.</param>
    /// <param name="prepared">What to run on what.</param>
    /// <returns>Why it cannot be run, or null.</returns>
    internal RpcError? Prepare(
        JsonElement request, Scene scene, JsonElement stateOverrides, JsonElement blockOverrides, out PreparedCall prepared)
    {
        prepared = null!;
        CallRequest wanted = CallRequest.Read(request, chain.Genesis.Chain.ChainId, out RpcError? fault);
        if (fault is not null)
        {
            return fault;
        }

        if (OverrideReader.TryReadState(stateOverrides, out Dictionary<Address, StateOverride> states) is { } stateFault)
        {
            return RpcError.InvalidArgument(2, stateFault);
        }

        if (OverrideReader.TryReadBlock(blockOverrides, out BlockOverride block) is { } blockFault)
        {
            return RpcError.InvalidArgument(3, blockFault);
        }

        if (blockOverrides.Field("beaconRoot"u8).ValueKind != JsonValueKind.Undefined)
        {
            return RpcError.Server("block override \"beaconRoot\" is supported only by eth_simulateV1");
        }

        BlockContext context = block.Apply(scene.Block);
        if (wanted is { MaxFee: null, MaxTip: { IsZero: false, IsUInt64: true } tip } && context.BaseFee.IsUInt64)
        {
            // A tip alone is no fee cap: it could be below the base fee.
            wanted = wanted with { Fields = wanted.Fields with { MaxFeePerGas = (2 * context.BaseFee) + tip } };
        }

        if (wanted.Fields.MaxFeePerGas.IsZero && block.BaseFeePerGas is null)
        {
            // A call that pays nothing cannot be in a block with a base fee: contracts see none, as on go-ethereum.
            context = context with { BaseFee = UInt256.Zero };
        }
        else if (wanted.Fields.MaxFeePerGas < context.BaseFee && block.BaseFeePerGas is null)
        {
            context = context with { BaseFee = scene.LeastBaseFee ?? context.BaseFee };
        }

        ForkRules rules = chain.Rules.Chain.RulesAt(context.Timestamp);
        if (StateOverrides.MovePrecompiles(ref context, rules, states) is { } misplaced)
        {
            return RpcError.Server(misplaced);
        }

        IStateReader state = states.Count == 0 ? scene.State : new OverlaidState(scene.State, StateOverrides.ToChanges(scene.State, states));
        prepared = new PreparedCall(wanted, state, context, rules);
        return null;
    }

    private static RpcMethod Method(string name, int parameters, int cost, RpcHandler handler) =>
        new(name, parameters, handler) { Cost = cost, Duration = RpcDuration.Call, BlockAt = 1, Use = BlockUse.State };

    /// <summary>A method whose standard is pending prepares a transaction, which cannot get into latest.</summary>
    private static BlockReference BlockOf(RpcParameters parameters, BlockReference standard) =>
        parameters.Block(1, standard) is var named && named == BlockReference.Latest ? standard : named;

    private static RpcError Refused(ExecutionRefusal refusal) => RpcError.Server(refusal.Message);

    /// <summary>The gas that a call gets: what it asks for, at most what one request may use.</summary>
    /// <param name="prepared">The call.</param>
    /// <returns>The gas limit.</returns>
    internal ulong GasOf(PreparedCall prepared)
    {
        ulong most = Math.Min(options.CallGasLimit, prepared.Block.GasLimit);
        return prepared.Request.HasGas ? Math.Min(prepared.Request.Fields.GasLimit, most) : most;
    }

    private ValueTask<RpcError?> CallAsync(RpcCall call) => Prepare(call, BlockReference.Latest, out PreparedCall prepared) is { } error
        ? new(error)
        : gate.RunAsync(
            execution =>
            {
                execution.Open(prepared.State, prepared.Rules, prepared.Block);
                TransactionFields fields = prepared.Request.Fields with { GasLimit = GasOf(prepared) };
                switch (execution.Simulate(fields, prepared.Request.Sender))
                {
                    case TransactionResult.Included { Execution: ExecutionResult.Succeeded succeeded }:
                        call.Result.WriteHex(succeeded.Output.Span);
                        return null;
                    case TransactionResult.Included included:
                        return CallErrors.Of(included.Execution);
                    case TransactionResult.Refused refused:
                        return Refused(refused.Refusal);
                    default:
                        throw new InvalidOperationException("A simulation is included or refused.");
                }
            },
            call);

    /// <summary>About what the block after a block is like, as far as calls can see.</summary>
    private BlockContext NextAfter(BlockContext block) => block with
    {
        Number = block.Number + 1,
        Timestamp = block.Timestamp + Math.Max(1, (ulong)chain.Genesis.Timing.Chunk.TotalSeconds),
    };

    private ValueTask<RpcError?> EstimateAsync(RpcCall call)
    {
        bool isNow = BlockOf(call.Parameters, BlockReference.Pending) == BlockReference.Pending
            && !call.Parameters.Has(3);
        return Prepare(call, BlockReference.Pending, out PreparedCall prepared) is { } error ? new(error) : gate.RunAsync(
            execution =>
            {
                RpcError? refusal = Estimate(execution, prepared, isNow, out ulong gas);
                if (refusal is null)
                {
                    call.Result.WriteQuantity(gas);
                }

                return refusal;
            },
            call);
    }

    /// <summary>Searches the gas limit that a call needs.</summary>
    /// <param name="execution">The runner to use.</param>
    /// <param name="prepared">The call.</param>
    /// <param name="isNow">Whether it is for a transaction that is sent now: it may come into this block or the next, and contracts that look at the clock can need more gas there.</param>
    /// <param name="gas">The limit.</param>
    /// <returns>Why there is none, or null.</returns>
    internal RpcError? Estimate(BlockExecution execution, PreparedCall prepared, bool isNow, out ulong gas)
    {
        gas = 0;
        if (prepared.Request.Fields.To is { } to && ReservedAddresses.IsVacant(prepared.State, in to))
        {
            return RpcError.Server(new PoolRefusal.NoContract(to).Message);
        }

        switch (EstimateIn(prepared.Block))
        {
            case GasEstimate.Found found:
                gas = found.Gas > IntrinsicGas.Base && isNow && EstimateIn(NextAfter(prepared.Block)) is GasEstimate.Found later ? Math.Max(found.Gas, later.Gas) : found.Gas;
                return null;
            case GasEstimate.Reverted reverted:
                return CallErrors.Reverted(reverted.Output);
            case GasEstimate.Halted halted:
                return RpcError.Server(CallErrors.TextOf(halted.Reason));
            case GasEstimate.ExceedsAllowance exceeds:
                return RpcError.Server($"gas required exceeds allowance ({exceeds.Allowance})");
            case GasEstimate.Refused refused:
                return Refused(refused.Refusal);
            default:
                throw new InvalidOperationException("Not a known estimate.");
        }

        GasEstimate EstimateIn(BlockContext block) =>
            GasEstimator.Estimate(
                execution, prepared.State, chain.Rules.Chain.RulesAt(block.Timestamp), block, prepared.Request.Fields,
                prepared.Request.Sender, options.CallGasLimit);
    }

    private ValueTask<RpcError?> CreateAccessListAsync(RpcCall call) => Prepare(call, BlockReference.Pending, out PreparedCall prepared) is { } error
        ? new(error)
        : gate.RunAsync(
            execution =>
            {
                TransactionFields fields = prepared.Request.Fields with { GasLimit = GasOf(prepared) };
                switch (AccessListCreator.Create(execution, prepared.State, prepared.Rules, prepared.Block, fields, prepared.Request.Sender))
                {
                    case AccessListResult.Found found:
                        call.Result.WriteStartObject();
                        BlockJson.WriteAccessList(call.Result, found.AccessList);
                        if (CallErrors.Of(found.Execution) is { } fault)
                        {
                            call.Result.WriteString("error"u8, fault.Message);
                        }

                        call.Result.WriteQuantity("gasUsed"u8, found.GasUsed);
                        call.Result.WriteEndObject();
                        return null;
                    case AccessListResult.Refused refused:
                        return Refused(refused.Refusal);
                    default:
                        throw new InvalidOperationException("Not a known result.");
                }
            },
            call);
}
