using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;

namespace Cloud.L1.JsonRpc;

/// <summary>A way to ask for a header without the block's transactions. No way is common to all clients.</summary>
/// <param name="ByNumber">The method for a height or a tag.</param>
/// <param name="ByHash">The method for a hash.</param>
internal sealed record HeaderMethod(string ByNumber, string ByHash)
{
    /// <summary>Best first. The raw header is last, since it has no names for a fork's new fields.</summary>
    public static readonly ImmutableArray<HeaderMethod> All =
    [
        new("eth_getHeaderByNumber", "eth_getHeaderByHash"),
        new("erigon_getHeaderByNumber", "erigon_getHeaderByHash"),
        new("ots_getBlockDetails", "ots_getBlockDetailsByHash"),
        new("debug_getRawHeader", "debug_getRawHeader"),
    ];

    /// <summary>A header's fields up to Amsterdam, in the order of its encoding.</summary>
    public static readonly ImmutableArray<string> Fields =
    [
        "parentHash", "sha3Uncles", "miner", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom", "difficulty",
        "number", "gasLimit", "gasUsed", "timestamp", "extraData", "mixHash", "nonce", "baseFeePerGas",
        "withdrawalsRoot", "blobGasUsed", "excessBlobGas", "parentBeaconBlockRoot", "requestsHash",
        "blockAccessListHash", "slotNumber",
    ];

    private static readonly ImmutableArray<string> Quantities =
    [
        "difficulty", "number", "gasLimit", "gasUsed", "timestamp", "baseFeePerGas", "blobGasUsed", "excessBlobGas",
        "slotNumber",
    ];

    /// <summary>Whether it is the execution API's own, whose answers need no translation.</summary>
    public bool IsStandard => this == All[0];

    /// <summary>The header in an answer, in the form of a block; null where it has none.</summary>
    /// <param name="answer">The method's result.</param>
    /// <param name="hash">The hash that was asked for; null for a height or a tag.</param>
    public JsonElement? HeaderIn(JsonElement answer, string? hash)
    {
        if (IsStandard || answer.ValueKind != JsonValueKind.Object)
        {
            return answer.ValueKind == JsonValueKind.Object ? answer : Decode(answer, hash);
        }

        // Anvil answers Erigon's method with the whole block, and Erigon leaves the bloom out of Otterscan's.
        JsonElement header = answer.TryGetProperty("block", out JsonElement inner) ? inner : answer;
        if (header.ValueKind != JsonValueKind.Object || header.TryGetProperty("transactions", out _)
            || !header.TryGetProperty("logsBloom", out JsonElement bloom) || bloom.ValueKind != JsonValueKind.String)
        {
            return null;
        }

        return header;
    }

    private static JsonElement? Decode(JsonElement answer, string? hash)
    {
        if (answer.ValueKind != JsonValueKind.String || !Hex.TryDecode(answer.GetString(), out byte[] raw)
            || !new RlpReader(raw).TryReadList(out RlpReader items))
        {
            return null;
        }

        // With the hash that was asked for, the bytes of another header fail the check of the hash.
        JsonObject header = new() { ["hash"] = hash ?? Keccak256.Hash(raw).ToString() };
        for (int i = 0; items.TryReadItem(out ReadOnlySpan<byte> item); i++)
        {
            string name = i < Fields.Length ? Fields[i] : $"field{i + 1}";
            ReadOnlySpan<byte> value = new RlpReader(item).TryReadString(out ReadOnlySpan<byte> text) ? text : item;
            header[name] = Quantities.Contains(name) && new RlpReader(item).TryReadUInt256(out UInt256 number)
                ? number.ToQuantity()
                : Hex.Encode(value);
        }

        return JsonSerializer.SerializeToElement(header);
    }
}
