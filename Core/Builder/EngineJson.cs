using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Execution.Ordering;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Builder;

/// <summary>The JSON of the Engine API and of a builder's frames. Readers throw what IsMalformed names.</summary>
internal static class EngineJson
{
    /// <summary>The longest frame, request or answer, in bytes.</summary>
    internal const int MaxLength = 8 << 20;

    /// <summary>The most transactions in a frame. A tiny one takes several times its text in memory.</summary>
    internal const int MaxFrameTransactions = 16_384;

    internal static bool IsMalformed(Exception exception) => exception
        is JsonException or FormatException or KeyNotFoundException or InvalidOperationException or OverflowException;

    internal static string Quantity(ulong value) => FormattableString.Invariant($"0x{value:x}");

    internal static string Id(ulong value) => FormattableString.Invariant($"0x{value:x16}");

    internal static JsonArray List(IEnumerable<Bytes> items) => [.. items.Select(raw => (JsonNode)raw.ToString())];

    /// <summary>The payload attributes: Ethereum's, three of the OP stack's, and this chain's in chunk.</summary>
    internal static JsonObject Attributes(ChunkPlan plan, TimeSpan left, TimeSpan interval) => new()
    {
        ["timestamp"] = Quantity(plan.Context.Timestamp),
        ["prevRandao"] = plan.Context.PrevRandao.ToString(),
        ["suggestedFeeRecipient"] = plan.Context.FeeRecipient.ToString(),
        ["withdrawals"] = new JsonArray(),
        ["parentBeaconBlockRoot"] = plan.Context.ParentBeaconBlockRoot.ToString(),
        ["transactions"] = List(plan.Context.Deposits.Select(static deposit => deposit.Raw)),
        ["noTxPool"] = false,
        ["gasLimit"] = Quantity(plan.Context.GasLimit),
        ["chunk"] = new JsonObject
        {
            ["blockNumber"] = Quantity(plan.Context.Number),
            ["baseFeePerGas"] = plan.Context.BaseFeePerGas.ToQuantity(),
            ["extraData"] = plan.Context.ExtraData.ToString(),
            ["durationMs"] = Quantity((ulong)Math.Max(0, left.TotalMilliseconds)),
            ["intervalMs"] = Quantity((ulong)interval.TotalMilliseconds),
            ["maxGas"] = Quantity(plan.Limits.Gas),
            ["maxTransactions"] = Quantity((ulong)plan.Limits.Transactions),
            ["maxData"] = Quantity((ulong)plan.Limits.Data),
            ["maxRawData"] = Quantity((ulong)plan.MaxRawData),
            ["maxTransactionGas"] = Quantity(plan.MaxTransactionGas),
            ["slowGas"] = plan.Context.Pace is { } pace
                ? new JsonObject { ["debt"] = Quantity(pace.Debt), ["room"] = Quantity(pace.Room) }
                : null,
        },
    };

    internal static BuilderFrame ReadFrame(ReadOnlyMemory<byte> text)
    {
        using JsonDocument document = JsonDocument.Parse(text);
        JsonElement frame = document.RootElement;
        JsonElement diff = frame.GetProperty("diff");
        JsonElement transactions = diff.GetProperty("transactions");
        if (transactions.GetArrayLength() > MaxFrameTransactions)
        {
            throw new FormatException("A frame has too many transactions.");
        }

        return new BuilderFrame(
            frame.GetProperty("payload_id").AsQuantity(),
            frame.GetProperty("index").GetUInt64(),
            frame.Optional("base") is { } fields ? ReadBase(fields) : null,
            [.. transactions.EnumerateArray().Select(AsBytes)])
        {
            StateRoot = diff.Optional("state_root")?.AsHash(),
            ReceiptsRoot = diff.Optional("receipts_root")?.AsHash(),
            LogsBloom = diff.Optional("logs_bloom")?.AsBytes() is not { } bloom ? null
                : bloom.Length == Bloom.Length ? Bloom.FromBytes(bloom.Span)
                : throw new FormatException("logs_bloom has not 256 bytes."),
            GasUsed = diff.Optional("gas_used")?.AsQuantity(),
            BlockHash = diff.Optional("block_hash")?.AsHash(),
        };
    }

    internal static JsonElement? Optional(this JsonElement owner, string name) =>
        owner.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value : null;

    internal static ulong AsQuantity(this JsonElement value) => value.GetString() is ['0', 'x', .. var digits]
        ? ulong.Parse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
        : throw new FormatException("A quantity begins with 0x.");

    internal static UInt256 AsWei(this JsonElement value) => value.GetString() is ['0', 'x', ..] text
        ? UInt256.Parse(text)
        : throw new FormatException("A quantity begins with 0x.");

    internal static Hash256 AsHash(this JsonElement value) =>
        Hash256.Parse(value.GetString() ?? "", CultureInfo.InvariantCulture);

    internal static Address AsAddress(this JsonElement value) =>
        Address.Parse(value.GetString() ?? "", CultureInfo.InvariantCulture);

    internal static Bytes AsBytes(this JsonElement value) => Hex.TryDecode(value.GetString().AsSpan(), out byte[] bytes)
        ? new Bytes(bytes)
        : throw new FormatException("Bytes are written in hex.");

    private static FlashblockBase ReadBase(JsonElement fields) => new(
        fields.GetProperty("parent_beacon_block_root").AsHash(),
        fields.GetProperty("parent_hash").AsHash(),
        fields.GetProperty("fee_recipient").AsAddress(),
        fields.GetProperty("prev_randao").AsHash(),
        fields.GetProperty("block_number").AsQuantity(),
        fields.GetProperty("gas_limit").AsQuantity(),
        fields.GetProperty("timestamp").AsQuantity(),
        fields.GetProperty("extra_data").AsBytes(),
        fields.GetProperty("base_fee_per_gas").AsWei());
}
