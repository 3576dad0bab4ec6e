using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.JsonRpc;

namespace Cloud.Testing.L1;

/// <summary>Shows a node's chain with the header fields of later forks, and with the hashes that these give.</summary>
/// <remarks>It encodes headers by itself, so that it tests the product's encoding and does not repeat it.</remarks>
/// <param name="node">The node, whose own hashes are called real here.</param>
/// <param name="habits">The forks. One may be added above the newest block.</param>
internal sealed class ForkedHeaders(IJsonRpc node, Func<L1Habits> habits)
{
    private static readonly string[] OsakaFields =
    [
        "parentHash", "sha3Uncles", "miner", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom", "difficulty",
        "number", "gasLimit", "gasUsed", "timestamp", "extraData", "mixHash", "nonce", "baseFeePerGas",
        "withdrawalsRoot", "blobGasUsed", "excessBlobGas", "parentBeaconBlockRoot", "requestsHash",
    ];

    private static readonly string[] Quantities =
    [
        "difficulty", "number", "gasLimit", "gasUsed", "timestamp", "baseFeePerGas", "blobGasUsed", "excessBlobGas",
        "slotNumber",
    ];

    private readonly ConcurrentDictionary<string, string> _shown = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<string, string> _real = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>A quantity of JSON-RPC; null for anything else, such as a tag.</summary>
    public static ulong? NumberOf(JsonNode? quantity) =>
        TextOf(quantity) is { Length: <= 18 } text && UInt256.TryParse(text, out UInt256 number) ? (ulong)number : null;

    /// <summary>Puts the node's own hashes into a request's parameters.</summary>
    public void ToReal(JsonNode? parameters)
    {
        foreach (JsonNode child in ChildrenOf(parameters))
        {
            if (TextOf(child) is { Length: 66 } text && _real.TryGetValue(text, out string? real))
            {
                child.ReplaceWith(real);
            }

            ToReal(child);
        }
    }

    /// <summary>Rewrites the headers and block hashes anywhere in a result.</summary>
    public async Task ShowAsync(JsonNode? result, CancellationToken cancellationToken)
    {
        if (result is JsonObject item && IsForked(item["blockNumber"]) && TextOf(item["blockHash"]) is { } real)
        {
            item["blockHash"] = await HashOfAsync(real, cancellationToken).ConfigureAwait(false);
        }

        if (result is JsonObject block && IsForked(block["number"]) && TextOf(block["parentHash"]) is { } parent
            && TextOf(block["hash"]) is not null)
        {
            Rewrite(block, await HashOfAsync(parent, cancellationToken).ConfigureAwait(false));
        }

        foreach (JsonNode child in ChildrenOf(result).Where(child => child is not JsonValue))
        {
            await ShowAsync(child, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The RLP of a header as it is shown.</summary>
    public byte[] Encode(JsonObject block)
    {
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        foreach (string field in OsakaFields.Concat(AddedFields(block)).Where(field => block[field] is not null))
        {
            if (Quantities.Contains(field))
            {
                writer.Write(UInt256.Parse(TextOf(block[field])!));
            }
            else
            {
                writer.Write(Bytes.FromHex(TextOf(block[field])!));
            }
        }

        writer.EndList(list);
        return writer.ToArray();
    }

    private static string? TextOf(JsonNode? value) =>
        value?.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : null;

    private static JsonNode[] ChildrenOf(JsonNode? parent) => parent switch
    {
        JsonObject fields => [.. fields.Select(field => field.Value).OfType<JsonNode>()],
        JsonArray items => [.. items.OfType<JsonNode>()],
        _ => [],
    };

    private bool IsForked(JsonNode? number) => habits().Forks is [var first, ..] && NumberOf(number) >= first;

    private IEnumerable<string> AddedFields(JsonObject block) => habits().Forks
        .TakeWhile(height => NumberOf(block["number"]) >= height)
        .SelectMany(IEnumerable<string> (_, index) =>
            index == 0 ? ["blockAccessListHash", "slotNumber"] : [$"futureRoot{index}"]);

    /// <summary>Each hash covers its parent's, so the chain is hashed upwards from the last known block.</summary>
    private async Task<string> HashOfAsync(string real, CancellationToken cancellationToken)
    {
        Stack<JsonObject> blocks = [];
        string? shown;
        while (!_shown.TryGetValue(real, out shown))
        {
            JsonElement answer =
                await node.CallAsync("eth_getBlockByHash", [real, false], cancellationToken).ConfigureAwait(false);
            if (JsonObject.Create(answer) is not { } block || !IsForked(block["number"]))
            {
                shown = real;
                break;
            }

            blocks.Push(block);
            real = TextOf(block["parentHash"])!;
        }

        return blocks.Aggregate(shown, (parent, block) => Rewrite(block, parent));
    }

    private string Rewrite(JsonObject block, string parent)
    {
        string real = TextOf(block["hash"])!;
        block["parentHash"] = parent;
        if (NumberOf(block["number"]) >= habits().EmptyBloomsFrom)
        {
            block["logsBloom"] = "0x";
        }

        foreach (string field in AddedFields(block))
        {
            block[field] = TextOf(block[Quantities.Contains(field) ? "number" : "hash"]);
        }

        string shown = Keccak256.Hash(Encode(block)).ToString();
        block["hash"] = shown;
        _real[shown] = real;
        return _shown[real] = shown;
    }
}
