using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.JsonRpc;

/// <summary>One server of a <see cref="FailoverJsonRpc"/>, asked in the form that it takes. Thread-safe.</summary>
/// <param name="rpc">The connection.</param>
/// <param name="address">Where it leads, if that is known. Its keys are taken out of the server's words.</param>
internal sealed class RpcServer(IJsonRpc rpc, Uri? address = null)
{
    /// <summary>Shorter parts of a path or a query are words such as "v3" or "mainnet".</summary>
    private const int ShortestKey = 8;

    private readonly ImmutableArray<string> _secrets = address is null ? [] : SecretsIn(address);
    private ulong _chainId;
    private volatile bool _hasHeaders;
    private volatile bool _lacksHeaders;

    public IJsonRpc Rpc => rpc;

    public string Name => rpc.Endpoint;

    /// <summary>Its chain; null until it has told it.</summary>
    public ulong? ChainId => Volatile.Read(ref _chainId) is > 0 and var id ? id : null;

    /// <summary>Asks for its chain, unless that is known. What keeps it from answering shows in other calls.</summary>
    public async Task LearnChainAsync(CancellationToken token)
    {
        if (ChainId is null
            && await rpc.CallAsync("eth_chainId", [], token).ConfigureAwait(false) is L1Result<JsonElement>.Ok answer)
        {
            Volatile.Write(ref _chainId, ServerHead.NumberIn(answer.Value) ?? 0);
        }
    }

    public async Task<L1Result<JsonElement>> AskAsync(RpcQuestion question, CancellationToken token)
    {
        L1Result<JsonElement> result = question.WantsHeader && !_lacksHeaders
            ? await AskForHeaderAsync(question, token).ConfigureAwait(false)
            : await CallAsync(question, token).ConfigureAwait(false);
        if (result is not L1Result<JsonElement>.Failed { Failure: L1Failure.Refused refused })
        {
            return result;
        }

        // The contract says this only of a transaction without blobs, so the server has not passed their hashes on.
        bool hasDropped = question.HasBlobHashes && ContractArtifact.Rollup.Explain(refused.Data)?.Name == "NoBlobs";
        return new L1Result<JsonElement>.Failed(hasDropped
            ? new L1Failure.DropsBlobHashes(Name)
            : refused with { Reason = _secrets.Aggregate(refused.Reason, Hide) });

        static string Hide(string words, string secret) => words.Replace(secret, "***", StringComparison.Ordinal);
    }

    private static ImmutableArray<string> SecretsIn(Uri address) =>
    [
        .. address.PathAndQuery.Split('/', '?', '&', '=').Where(static part => part.Length >= ShortestKey)
            .Concat(address.UserInfo.Split(':', 2, StringSplitOptions.RemoveEmptyEntries).TakeLast(1))
            .SelectMany(static secret => (string[])[secret, Uri.UnescapeDataString(secret)]).Distinct(),
    ];

    private static bool IsBlock(L1Result<JsonElement> result) =>
        result is L1Result<JsonElement>.Ok { Value.ValueKind: JsonValueKind.Object };

    /// <summary>A block lists its transactions, and strangers decide how many. A header has one size.</summary>
    private async Task<L1Result<JsonElement>> AskForHeaderAsync(RpcQuestion question, CancellationToken token)
    {
        string method = question.Method.Replace("Block", "Header", StringComparison.Ordinal);
        L1Result<JsonElement> header =
            await rpc.CallAsync(method, [$"{question.Parameters[0]}"], token).ConfigureAwait(false);
        _ = header.TryGet(out _, out L1Failure? failure);
        if (IsBlock(header))
        {
            _hasHeaders = true;
            return header;
        }

        // Servers refuse a method in many ways, so any way counts if the block is then given. One address may also
        // lead to several nodes, of which only some have the method.
        bool isUnknown = failure is L1Failure.Refused { Code: L1Failure.Refused.MethodNotFound };
        if ((_hasHeaders && !isUnknown) || failure is L1Failure.TimedOut or L1Failure.Refused { IsTransient: true })
        {
            return header;
        }

        L1Result<JsonElement> block = await CallAsync(question, token).ConfigureAwait(false);
        _lacksHeaders = isUnknown || IsBlock(block);
        return block;
    }

    private Task<L1Result<JsonElement>> CallAsync(RpcQuestion question, CancellationToken token) =>
        rpc.CallAsync(question.Method, (JsonArray)question.Parameters.DeepClone(), token);
}
