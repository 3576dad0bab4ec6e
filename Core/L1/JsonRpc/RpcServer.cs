using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.Abi;

namespace Cloud.L1.JsonRpc;

/// <summary>One server of a <see cref="FailoverJsonRpc"/>, asked in the form that it takes. Thread-safe.</summary>
/// <param name="rpc">The connection.</param>
/// <param name="address">Where it leads, if that is known. Its keys are taken out of the server's words.</param>
internal sealed class RpcServer(IJsonRpc rpc, Uri? address = null)
{
    /// <summary>Shorter parts of a path or a query are words such as "v3" or "mainnet".</summary>
    private const int ShortestKey = 8;

    private readonly ImmutableArray<string> _secrets = address is null ? [] : SecretsIn(address);

    /// <summary>Whether a method has given a header by hash or by number, once that is known.</summary>
    private readonly ConcurrentDictionary<(HeaderMethod Method, bool ByHash), bool> _works = [];
    private ulong _chainId;

    public IJsonRpc Rpc => rpc;

    public string Name => rpc.Endpoint;

    /// <summary>Its chain; null until it has told it.</summary>
    public ulong? ChainId => Volatile.Read(ref _chainId) is > 0 and var id ? id : null;

    /// <summary>Asks for its chain, unless that is known. What keeps it from answering shows in other calls.</summary>
    public async Task LearnChainAsync(CancellationToken token)
    {
        if (ChainId is null
            && await CallAsync(new RpcQuestion("eth_chainId", []), token)
                .ConfigureAwait(false) is { Failure: null } answer)
        {
            Volatile.Write(ref _chainId, ServerHead.NumberIn(answer.Value) ?? 0);
        }
    }

    public async Task<ServerAnswer> AskAsync(RpcQuestion question, CancellationToken token)
    {
        ServerAnswer result = question.WantsHeader
            ? await AskForHeaderAsync(question, token).ConfigureAwait(false)
            : await CallAsync(question, token).ConfigureAwait(false);
        if (result.Failure is not L1Failure.Refused refused)
        {
            return result;
        }

        // The contract says this only of a transaction without blobs, so the server has not passed their hashes on.
        bool hasDropped = question.HasBlobHashes && ContractArtifact.Rollup.Explain(refused.Data)?.Name == "NoBlobs";
        return new ServerAnswer(default, hasDropped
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

    /// <summary>A block lists its transactions, and strangers decide how many. A header has one size.</summary>
    private async Task<ServerAnswer> AskForHeaderAsync(RpcQuestion question, CancellationToken token)
    {
        (string which, bool byHash) = ($"{question.Parameters[0]}", question.Method == "eth_getBlockByHash");
        List<HeaderMethod> refused = [];
        foreach (HeaderMethod method in HeaderMethod.All.Where(one => _works.GetValueOrDefault((one, byHash), true)))
        {
            bool hasWorked = _works.GetValueOrDefault((method, byHash));
            RpcQuestion shorter = new(byHash ? method.ByHash : method.ByNumber, [which]);
            ServerAnswer answer = await CallAsync(shorter, token).ConfigureAwait(false);
            L1Failure? failure = answer.Failure;
            if (failure is null && method.HeaderIn(answer.Value, byHash ? which : null) is { } header)
            {
                Strike(refused, byHash);
                _works[(method, byHash)] = true;
                return new ServerAnswer(header);
            }

            if (failure is L1Failure.Refused { Code: L1Failure.Refused.MethodNotFound })
            {
                // Even if it has worked: one address may lead to several nodes, of which only some have the method.
                _works[(method, byHash)] = false;
            }
            else if (hasWorked && !method.IsStandard && failure is null or L1Failure.Refused { IsRateLimit: false })
            {
                // Each of these has its own words for a block that does not exist.
                break;
            }
            else if (hasWorked
                || (method.IsStandard && failure is L1Failure.TimedOut or L1Failure.Refused { IsTransient: true }))
            {
                return answer;
            }
            else if (failure is not L1Failure.Refused { IsRateLimit: true })
            {
                refused.Add(method);
            }
        }

        ServerAnswer block = await CallAsync(question, token).ConfigureAwait(false);
        Strike(block.Value.ValueKind == JsonValueKind.Object ? refused : [], byHash);
        return block;
    }

    /// <summary>Servers refuse a method in many ways, so any way counts if the block is then given.</summary>
    private void Strike(List<HeaderMethod> refused, bool byHash) =>
        refused.ForEach(method => _works.TryAdd((method, byHash), false));

    private async Task<ServerAnswer> CallAsync(RpcQuestion question, CancellationToken token)
    {
        try
        {
            JsonArray parameters = (JsonArray)question.Parameters.DeepClone();
            return new ServerAnswer(await rpc.CallAsync(question.Method, parameters, token).ConfigureAwait(false));
        }
        catch (L1Exception exception)
        {
            return new ServerAnswer(default, exception.Failure);
        }
    }
}
