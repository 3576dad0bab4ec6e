using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Bridge.Withdrawals;

/// <summary>Reads the L2 through a gateway's JSON-RPC.</summary>
/// <param name="rpc">The gateway.</param>
public sealed class RpcL2Reader(IJsonRpc rpc) : IL2Reader
{
    private const long PrunedCode = 4444;

    private readonly L1Client _client = new(rpc);

    /// <inheritdoc/>
    public string Endpoint => _client.Endpoint;

    /// <inheritdoc/>
    public Task<UInt256> GetBalanceAsync(Address account, CancellationToken cancellationToken) =>
        _client.GetBalanceAsync(account, BlockTag.Latest, cancellationToken);

    /// <inheritdoc/>
    public async Task<UInt256> GetStorageAsync(
        Address account, UInt256 slot, CancellationToken cancellationToken)
    {
        const string Method = "eth_getStorageAt";
        JsonArray parameters = new(account.ToString(), slot.ToQuantity(), BlockTag.Latest.Text);
        return HashOf(await rpc.CallAsync(Method, parameters, cancellationToken).ConfigureAwait(false)) is { } word
            ? UInt256.FromBigEndian(word.ToArray())
            : throw new L1Exception(new L1Failure.BadReply(Endpoint, Method, "the result is no word"));
    }

    /// <inheritdoc/>
    public async Task<(Hash256 StateRoot, Hash256 Hash)?> GetHeaderAsync(
        ulong block, CancellationToken cancellationToken)
    {
        string number = BlockTag.Of(block).Text;
        JsonElement header;
        try
        {
            header =
                await rpc.CallAsync("eth_getBlockByNumber", [number, false], cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception) when (exception.Failure is L1Failure.Refused { Code: PrunedCode })
        {
            header = await rpc.CallAsync("eth_getHeaderByNumber", [number], cancellationToken).ConfigureAwait(false);
        }

        return HashOf(Field(header, "stateRoot")) is { } stateRoot && HashOf(Field(header, "hash")) is { } hash
            ? (stateRoot, hash)
            : null;
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<(Hash256 Root, ImmutableArray<Bytes> Nodes)> ProveAsync(
        Hash256 slot, ulong block, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (string tag in (string[])[BlockTag.Of(block).Text, "proven", "latest"])
        {
            JsonArray slots = [(JsonNode)slot.ToString()];
            JsonArray parameters = new(Withdrawal.MessagePasser.ToString(), slots, tag);
            if (await rpc.CallAsync("eth_getProof", parameters, cancellationToken).OrNullAsync().ConfigureAwait(false)
                    is { } proof
                && HashOf(Field(proof, "storageHash")) is { } root
                && Field(proof, "storageProof") is { ValueKind: JsonValueKind.Array } storage
                && Field(storage.EnumerateArray().FirstOrDefault(), "proof") is { ValueKind: JsonValueKind.Array } path)
            {
                yield return (root, [.. path.EnumerateArray().Select(BytesOf)]);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Withdrawal>?> GetWithdrawalsAsync(
        ulong first, ulong last, CancellationToken cancellationToken)
    {
        try
        {
            LogFilter filter = new(Withdrawal.MessagePasser, first, last);
            ImmutableArray<L1Log> logs = await _client.GetLogsAsync(filter, cancellationToken).ConfigureAwait(false);
            return [.. logs.Select(Withdrawal.Read).OfType<Withdrawal>()];
        }
        catch (L1Exception exception) when (exception.Failure is L1Failure.Refused { Code: PrunedCode })
        {
            return null;
        }
    }

    private static JsonElement Field(JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out JsonElement value)
            ? value
            : default;

    private static Hash256? HashOf(JsonElement element) =>
        element.ValueKind == JsonValueKind.String && Hash256.TryParse(element.GetString(), null, out Hash256 hash)
            ? hash
            : null;

    private static Bytes BytesOf(JsonElement element) =>
        element.ValueKind == JsonValueKind.String && Hex.TryDecode(element.GetString(), out byte[] bytes) ? bytes : [];
}
