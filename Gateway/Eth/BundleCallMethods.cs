using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.Execution.Pool;
using Cloud.Execution.Processing;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>eth_callBundle: runs signed transactions one after the other, and tells what they pay.</summary>
internal sealed class BundleCallMethods(ChainReader chain, CallGate gate, RpcOptions options)
{
    private const int SimulateCost = 50;

    private readonly CallScenes _scenes = new(chain);

    /// <summary>The hash that L1's relays give a bundle.</summary>
    public static Hash256 HashOf(IEnumerable<Hash256> transactions) =>
        Keccak256.Hash([.. transactions.SelectMany(static hash => hash.ToArray())]);

    /// <summary>The methods.</summary>
    public IEnumerable<RpcMethod> All() =>
    [
        new("eth_callBundle", 1, CallAsync)
        {
            Cost = SimulateCost,
            Duration = RpcDuration.Call,
            BlockOf = static parameters => SealGate.BlockIn(parameters.Raw(0).Field("stateBlockNumber"u8)),
            Use = BlockUse.State,
        },
    ];

    private static RpcError? Run(BlockExecution execution, Scene scene, Transaction[] transactions, RpcCall call)
    {
        List<Step> steps = [];
        IStateReader state = scene.State;
        UInt256 before = BalanceOf(state, scene.Block.Coinbase);
        foreach (Transaction transaction in transactions)
        {
            call.Cancellation.ThrowIfCancellationRequested();
            UInt256 had = BalanceOf(state, scene.Block.Coinbase);
            execution.Open(state, scene.Rules, scene.Block);
            TransactionResult result = execution.Execute(transaction);
            if (result is TransactionResult.Refused refused)
            {
                // Libraries match the beginning of this text.
                return RpcError.Server($"err: {refused.Refusal.Message}; txhash {transaction.Hash}");
            }

            TransactionResult.Included included = (TransactionResult.Included)result;
            state = new OverlaidState(state, execution.TakeChanges());
            UInt256 baseFees = scene.Block.BaseFeesOfCoinbase(included.GasUsed);
            UInt256 gain = Surplus(BalanceOf(state, scene.Block.Coinbase), had + baseFees);
            before += baseFees;
            steps.Add(new Step(transaction, included, included.EffectiveGasPrice - scene.Block.BaseFee, gain));
        }

        Write(call.Result, steps, scene.Header.Number, Surplus(BalanceOf(state, scene.Block.Coinbase), before));
        return null;
    }

    private static UInt256 BalanceOf(IStateReader state, in Address address) =>
        state.TryGetAccount(in address, out Account account) ? account.Balance : UInt256.Zero;

    private static UInt256 Surplus(in UInt256 value, in UInt256 over) => value > over ? value - over : UInt256.Zero;

    private static void Write(Utf8JsonWriter writer, List<Step> steps, ulong stateNumber, in UInt256 gain)
    {
        ulong gas = steps.Aggregate(0UL, static (sum, step) => sum + step.Result.GasUsed);
        writer.WriteStartObject();
        writer.WriteHash("bundleHash"u8, HashOf(steps.Select(static step => step.Transaction.Hash)));
        writer.WriteString("bundleGasPrice"u8, (gain / gas).ToString());
        WritePayment(writer, in gain, steps.Aggregate(UInt256.Zero, static (sum, step) => sum + step.Tips));
        writer.WriteNumber("stateBlockNumber"u8, stateNumber);
        writer.WriteNumber("totalGasUsed"u8, gas);
        writer.WriteStartArray("results"u8);
        steps.ForEach(step => Write(writer, step));
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter writer, Step step)
    {
        writer.WriteStartObject();
        writer.WriteHash("txHash"u8, step.Transaction.Hash);
        writer.WriteAddressOrNull("fromAddress"u8, step.Transaction.KnownSender);
        writer.WriteAddressOrNull("toAddress"u8, step.Transaction.To);
        writer.WriteNumber("gasUsed"u8, step.Result.GasUsed);
        writer.WriteString("gasPrice"u8, step.Tip.ToString());
        WritePayment(writer, step.Gain, step.Tips);
        ExecutionResult? ending = step.Result.Execution;
        if (CallErrors.Of(ending) is { } error)
        {
            writer.WriteString("error"u8, error.Message);
            writer.WriteHex("revert"u8, ending is ExecutionResult.Reverted reverted ? reverted.Output.Span : []);
        }
        else
        {
            writer.WriteHex("value"u8, ending is ExecutionResult.Succeeded succeeded ? succeeded.Output.Span : []);
        }

        writer.WriteEndObject();
    }

    /// <summary>Amounts are decimal strings in this method.</summary>
    private static void WritePayment(Utf8JsonWriter writer, in UInt256 gain, in UInt256 tips)
    {
        writer.WriteString("coinbaseDiff"u8, gain.ToString());
        writer.WriteString("ethSentToCoinbase"u8, Surplus(in gain, in tips).ToString());
        writer.WriteString("gasFees"u8, tips.ToString());
    }

    private ValueTask<RpcError?> CallAsync(RpcCall call)
    {
        ConditionReader reader = new(call.Parameters, 0, stamp: 0);
        (Bytes[] raws, BlockReference reference, BlockOverride pretended) = reader.ReadSimulation();
        if ((reader.Excess ?? call.Parameters.Error) is { } error)
        {
            return new(error);
        }

        TransactionRules rules = new() { ChainId = chain.Genesis.Chain.ChainId };
        TransactionDecoding[] decodings = [.. raws.Select(raw => Transaction.Decode(raw.Span, rules))];
        if (decodings.OfType<TransactionDecoding.Refused>().FirstOrDefault() is { } malformed)
        {
            return new(RpcError.Server(malformed.Reason.Message));
        }

        if (FindSceneAfter(call.Chain, reference, out Scene scene) is { } missing)
        {
            return new(missing);
        }

        BlockContext block = pretended.Apply(scene.Block);
        scene = scene with { Block = block, Rules = chain.Rules.Chain.RulesAt(block.Timestamp) };
        Transaction[] transactions =
            [.. decodings.Cast<TransactionDecoding.Decoded>().Select(static one => one.Transaction)];
        ulong gas = (ulong)transactions.Sum(static one => (long)Math.Min(one.GasLimit, uint.MaxValue));
        ulong limit = Math.Min(options.CallGasLimit, block.GasLimit);
        return gas > limit
            ? new(RpcError.Limit(new PoolRefusal.BundleTooLarge(gas, limit).Message))
            : gate.RunAsync(execution => Run(execution, scene, transactions, call), call);
    }

    /// <summary>The state after a block, in the block that follows it.</summary>
    private RpcError? FindSceneAfter(ChainMoment moment, BlockReference reference, out Scene scene)
    {
        ReplicaView view = moment.View;
        if (chain.FindScene(moment, reference, out scene) is { } missing)
        {
            return missing;
        }

        if (reference != BlockReference.Latest && view.FindHeader(scene.Header.Number + 1) is { } child)
        {
            scene = scene with { Block = chain.ContextOf(child, view) };
            return null;
        }

        // On the newest state it runs where a bundle that is sent now would.
        if (_scenes.Find(moment, BlockReference.Pending, out Scene next) is { } unknown)
        {
            return unknown;
        }

        scene = next with { Header = scene.Header };
        return null;
    }

    /// <summary>One transaction's result, its tip for each gas, and the fee recipient's gain, both in wei.</summary>
    private sealed record Step(Transaction Transaction, TransactionResult.Included Result, UInt256 Tip, UInt256 Gain)
    {
        public UInt256 Tips => Tip * (UInt256)Result.GasUsed;
    }
}
