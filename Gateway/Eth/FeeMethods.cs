using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Blocks;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>eth_ methods about fees.</summary>
/// <param name="chain">The chain.</param>
/// <param name="options">Bounds.</param>
internal sealed class FeeMethods(ChainReader chain, RpcOptions options)
{
    private const int HistoryCost = 10;
    private const int SampledBlocks = 20;
    private const int Percentile = 60;
    private const int MaxPercentiles = 100;
    private const ulong StepsAhead = 3;

    /// <summary>What is suggested while blocks have room: a thousandth of a gwei, as on other rollups.</summary>
    private static readonly UInt256 LeastTip = 1_000_000;

    private static readonly UInt256 HighestTip = 500_000_000_000;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        new("eth_gasPrice", 0, GetGasPrice),
        new("eth_maxPriorityFeePerGas", 0, GetTip),
        new("eth_baseFee", 0, GetBaseFee),
        new("eth_blobBaseFee", 0, GetBlobBaseFee),
        new("eth_feeHistory", 3, GetHistory)
        {
            Cost = HistoryCost, Duration = RpcDuration.Call, BlockAt = 1, Use = BlockUse.Head,
        },
    ];

    private static ValueTask<RpcError?> GetBlobBaseFee(RpcCall call)
    {
        // There are no blobs on this chain; 1 wei is what its opcode gives.
        call.Result.WriteQuantity(1);
        return default;
    }

    /// <summary>The tip that a transaction needs to be in a block soon.</summary>
    /// <param name="view">The chain.</param>
    /// <param name="dataTarget">Bytes from which a block counts as crowded, like one that is half full of gas.</param>
    /// <returns>In wei per gas.</returns>
    internal static UInt256 SuggestTip(ReplicaView view, ulong dataTarget)
    {
        ExecutedBlock newest = view.Latest;
        if (newest.Header.GasUsed < newest.Header.GasLimit / 2 && (ulong)newest.Used.Data < dataTarget
            && newest.Used.SlowGasLoad < newest.Used.SlowGasLimit(newest.Header.GasLimit) / 2)
        {
            return LeastTip;
        }

        List<UInt256> tips = [];
        ulong number = view.Latest.Number;
        for (int i = 0; i < SampledBlocks && number > view.Oldest; i++, number--)
        {
            if (view.FindBlock(number) is not { } block)
            {
                break;
            }

            foreach (Transaction transaction in block.Transactions)
            {
                if (transaction.Type != TransactionType.Deposit && EffectiveTip.TryGet(transaction, block.Header.BaseFeePerGas, out UInt256 tip))
                {
                    tips.Add(tip);
                }
            }
        }

        tips.Sort();
        return tips.Count == 0 ? LeastTip : UInt256.Min(HighestTip, UInt256.Max(LeastTip, tips[(tips.Count - 1) * Percentile / 100]));
    }

    /// <summary>
    /// A legacy transaction has no cap above its price. While the base fee rises, the price therefore includes the
    /// next steps: else the transaction would wait for a fall if it missed the open block.
    /// </summary>
    private UInt256 BaseFeeToCover(ReplicaView view)
    {
        UInt256 next = chain.NextBaseFee(view);
        UInt256 latest = view.Latest.Header.BaseFeePerGas;
        UInt256 known = view.Pending is { } open ? UInt256.Max(next, chain.Rules.BaseFeeAfter(open.Header)) : next;
        UInt256 step = UInt256.Max(known - next, next - UInt256.Min(next, latest));
        return known + (step * StepsAhead);
    }

    private ValueTask<RpcError?> GetGasPrice(RpcCall call)
    {
        ReplicaView view = chain.View;
        call.Result.WriteQuantity(BaseFeeToCover(view) + SuggestTip(view, chain.Node.DataTarget));
        return default;
    }

    private ValueTask<RpcError?> GetTip(RpcCall call)
    {
        call.Result.WriteQuantity(SuggestTip(chain.View, chain.Node.DataTarget));
        return default;
    }

    private ValueTask<RpcError?> GetBaseFee(RpcCall call)
    {
        call.Result.WriteQuantity(chain.NextBaseFee(chain.View));
        return default;
    }

    private ValueTask<RpcError?> GetHistory(RpcCall call)
    {
        ulong count = ReadCount(call.Parameters);
        BlockReference reference = call.Parameters.RequiredBlock(1);
        double[] percentiles = ReadPercentiles(call.Parameters);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        ReplicaView view = call.Chain.View;
        if (ChainReader.NumberOf(view, reference) is not { } newest || newest > view.NumberOf(Replica.Views.BlockTag.Pending))
        {
            ulong requested = (reference as BlockReference.ByNumber)?.Number ?? 0;
            return new(PrunedErrors.OfBlock(view, reference)
                ?? RpcError.Server($"request beyond head block: requested {requested}, head {view.Latest.Number}"));
        }

        if (PrunedErrors.OfBlock(view, newest) is { } pruned)
        {
            return new(pruned);
        }

        count = Math.Min(Math.Min(count, (ulong)options.MaxFeeHistory), newest - Math.Min(newest, view.Oldest) + 1);
        List<BlockHeader> blocks = [];
        for (ulong number = newest - count + 1; count > 0 && number <= newest; number++)
        {
            call.Cancellation.ThrowIfCancellationRequested();
            if (view.FindHeader(number) is not { } header)
            {
                return new(ChainReader.BlockNotFound(view, new BlockReference.ByNumber(number)));
            }

            blocks.Add(header);
        }

        return new(Write(call, view, blocks, percentiles));
    }

    private RpcError? Write(RpcCall call, ReplicaView view, List<BlockHeader> blocks, double[] percentiles)
    {
        Utf8JsonWriter writer = call.Result;
        writer.WriteStartObject();
        writer.WriteQuantity("oldestBlock"u8, blocks.Count > 0 ? blocks[0].Number : 0);
        writer.WriteStartArray("baseFeePerGas"u8);
        foreach (BlockHeader block in blocks)
        {
            writer.WriteQuantity(block.BaseFeePerGas);
        }

        if (blocks.Count > 0)
        {
            BlockHeader last = blocks[^1];
            writer.WriteQuantity(view.FindHeader(last.Number + 1)?.BaseFeePerGas ?? chain.Rules.BaseFeeAfter(last));
        }

        writer.WriteEndArray();
        writer.WriteStartArray("gasUsedRatio"u8);
        foreach (BlockHeader block in blocks)
        {
            writer.WriteNumberValue((double)block.GasUsed / Math.Max(1, block.GasLimit));
        }

        writer.WriteEndArray();
        writer.WriteStartArray("baseFeePerBlobGas"u8);
        for (int i = 0; i <= blocks.Count && blocks.Count > 0; i++)
        {
            writer.WriteQuantity(1);
        }

        writer.WriteEndArray();
        writer.WriteStartArray("blobGasUsedRatio"u8);
        for (int i = 0; i < blocks.Count; i++)
        {
            writer.WriteNumberValue(0);
        }

        writer.WriteEndArray();
        if (percentiles.Length > 0)
        {
            writer.WriteStartArray("reward"u8);
            foreach (BlockHeader block in blocks)
            {
                call.Cancellation.ThrowIfCancellationRequested();
                if (GasByTip(view, block) is not { } tips)
                {
                    return ChainReader.BlockNotFound(view, new BlockReference.ByNumber(block.Number));
                }

                WriteRewards(writer, tips, block.GasUsed, percentiles);
            }

            writer.WriteEndArray();
        }

        writer.WriteEndObject();
        return null;
    }

    /// <summary>The gas that has paid each tip, the lowest tip first. Most transactions pay one of a few.</summary>
    /// <returns>Null if the block was pruned since the request began.</returns>
    private static KeyValuePair<UInt256, ulong>[]? GasByTip(ReplicaView view, BlockHeader header)
    {
        if (header.GasUsed == 0)
        {
            return [];
        }

        if (view.FindBlock(header.Number) is not { } block)
        {
            return null;
        }

        Dictionary<UInt256, ulong> gas = [];
        ulong before = 0;
        for (int i = 0; i < block.Transactions.Length; i++)
        {
            (Transaction transaction, UInt256 tip) = (block.Transactions[i], UInt256.Zero);
            _ = transaction.Type != TransactionType.Deposit
                && EffectiveTip.TryGet(transaction, header.BaseFeePerGas, out tip);
            ulong after = block.Receipts[i].CumulativeGasUsed;
            CollectionsMarshal.GetValueRefOrAddDefault(gas, tip, out _) += after - before;
            before = after;
        }

        return [.. gas.OrderBy(static one => one.Key)];
    }

    /// <summary>Tips at percentiles of the block's gas.</summary>
    private static void WriteRewards(
        Utf8JsonWriter writer, KeyValuePair<UInt256, ulong>[] tips, ulong gasUsed, double[] percentiles)
    {
        writer.WriteStartArray();
        int at = 0;
        ulong sum = tips.Length > 0 ? tips[0].Value : 0;
        foreach (double percentile in percentiles)
        {
            ulong threshold = (ulong)(gasUsed * percentile / 100);
            while (at < tips.Length - 1 && sum < threshold)
            {
                sum += tips[++at].Value;
            }

            writer.WriteQuantity(tips.Length > 0 ? tips[at].Key : UInt256.Zero);
        }

        writer.WriteEndArray();
    }

    private static ulong ReadCount(RpcParameters parameters)
    {
        // A plain number is what some clients send, and what the specification once said.
        JsonElement element = parameters.Raw(0);
        return (element.ValueKind == JsonValueKind.Number && element.TryGetUInt64(out ulong number))
            || ulong.TryParse(RpcValues.Text(element), NumberStyles.None, CultureInfo.InvariantCulture, out number)
            ? number
            : parameters.UInt64(0);
    }

    private static double[] ReadPercentiles(RpcParameters parameters)
    {
        if (!parameters.Has(2))
        {
            return [];
        }

        JsonElement array = parameters.Raw(2);
        if (array.ValueKind != JsonValueKind.Array || array.GetArrayLength() > MaxPercentiles)
        {
            parameters.Refuse(2, $"an array of at most {MaxPercentiles} percentiles is expected");
            return [];
        }

        List<double> percentiles = [];
        foreach (JsonElement element in array.EnumerateArray())
        {
            if (element.ValueKind != JsonValueKind.Number || !element.TryGetDouble(out double percentile) || percentile is not (>= 0 and <= 100))
            {
                parameters.Refuse(2, "invalid reward percentile: a number from 0 to 100 is expected");
                return [];
            }

            if (percentiles.Count > 0 && percentile < percentiles[^1])
            {
                parameters.Refuse(2, "invalid reward percentile: percentiles must rise");
                return [];
            }

            percentiles.Add(percentile);
        }

        return [.. percentiles];
    }
}
