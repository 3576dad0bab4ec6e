using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Client;

/// <summary>An L1 execution node over JSON-RPC. Every answer is checked for shape; an answer that lacks a field is a failure, never a default value.</summary>
public sealed class L1Client : IL1Client
{
    /// <summary>The execution API's code for a block that a node does not have.</summary>
    private const long UnknownBlock = -39001;

    /// <summary>So few that every node searches them in time.</summary>
    private const ulong FewBlocks = 100;

    private readonly IJsonRpc _rpc;
    private readonly HeaderCheck _headers;

    /// <summary>By endpoint, as its messages name it.</summary>
    private readonly ConcurrentDictionary<string, LogRange> _logRanges = [];

    /// <summary>Makes a client.</summary>
    /// <param name="rpc">The node, or several as one.</param>
    public L1Client(IJsonRpc rpc)
    {
        ArgumentNullException.ThrowIfNull(rpc);
        _rpc = rpc;
        _headers = new HeaderCheck(rpc);
    }

    /// <summary>Makes a client of the endpoints in the settings.</summary>
    /// <param name="options">Settings that passed <see cref="L1Options.Check"/>.</param>
    /// <param name="time">The clock of time-outs and back-off.</param>
    /// <returns>The client.</returns>
    public static L1Client Create(L1Options options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new L1Client(FailoverJsonRpc.Connect(options.Endpoints, time, options));
    }

    /// <inheritdoc/>
    public string Endpoint => _rpc.Endpoint;

    /// <inheritdoc/>
    public void Distrust() => _rpc.Distrust();

    /// <inheritdoc/>
    IReadOnlyList<EndpointStatus> IL1Client.Report(DateTimeOffset chainTime) => _rpc.Report(chainTime);

    /// <inheritdoc/>
    public Task<ulong> GetChainIdAsync(CancellationToken cancellationToken = default) =>
        AskAsync("eth_chainId", [], Json.ULong, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Block?> GetBlockAsync(BlockTag block, CancellationToken cancellationToken = default) =>
        AskHeaderAsync(block.Text, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Block?> GetBlockAsync(Hash256 hash, CancellationToken cancellationToken = default) =>
        AskHeaderAsync(hash.ToString(), cancellationToken);

    /// <inheritdoc/>
    public async Task<L1Block?> GetKeptBlockAsync(ulong number, CancellationToken cancellationToken = default)
    {
        string which = BlockTag.Of(number).Text;
        JsonElement block =
            await _rpc.CallAsync("eth_getBlockByNumber", [which, false], cancellationToken).ConfigureAwait(false);
        return await ReadBlockAsync(which, block, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<ulong> GetNonceAsync(Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        AskAsync("eth_getTransactionCount", [account.ToString(), block.Text], Json.ULong, cancellationToken);

    /// <inheritdoc/>
    public Task<UInt256> GetBalanceAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        AskAsync("eth_getBalance", [account.ToString(), block.Text], Json.Quantity, cancellationToken);

    /// <inheritdoc/>
    public Task<Hash256> GetStorageAsync(
        Address account, UInt256 slot, BlockTag block, CancellationToken cancellationToken = default) =>
        AskAsync("eth_getStorageAt", [account.ToString(), slot.ToQuantity(), block.Text], Json.Hash, cancellationToken);

    /// <inheritdoc/>
    public Task<Bytes> GetCodeAsync(Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        AskAsync("eth_getCode", [account.ToString(), block.Text], Json.Data, cancellationToken);

    /// <inheritdoc/>
    public async Task<CallOutcome> CallAsync(L1Call call, BlockTag block, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(call);
        try
        {
            return new CallOutcome.Returned(
                await AskAsync("eth_call", [Json.Of(call), block.Text], Json.Data, cancellationToken)
                    .ConfigureAwait(false));
        }
        catch (L1Exception exception) when (exception.Failure is L1Failure.Refused { IsRevert: true } refused)
        {
            return new CallOutcome.Reverted(refused.Data, refused.Reason);
        }
    }

    /// <inheritdoc/>
    public Task<ulong> EstimateGasAsync(L1Call call, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(call);
        return AskAsync("eth_estimateGas", [Json.Of(call)], Json.ULong, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<UInt256> GetPriorityFeeAsync(CancellationToken cancellationToken = default) =>
        AskAsync("eth_maxPriorityFeePerGas", [], Json.Quantity, cancellationToken);

    /// <inheritdoc/>
    public Task<UInt256> GetBlobBaseFeeAsync(CancellationToken cancellationToken = default) =>
        AskAsync("eth_blobBaseFee", [], Json.Quantity, cancellationToken);

    /// <inheritdoc/>
    public async Task<SendOutcome> SendAsync(ReadOnlyMemory<byte> raw, CancellationToken cancellationToken = default)
    {
        try
        {
            return new SendOutcome.Accepted(
                await AskAsync("eth_sendRawTransaction", [Hex.Encode(raw.Span)], Json.Hash, cancellationToken)
                    .ConfigureAwait(false));
        }
        catch (L1Exception exception) when (RejectionIn(exception.Failure) is { } rejection)
        {
            return rejection;
        }

        // A rejection lets the caller pay anew, so it is reported only where no node can have the transaction.
        static SendOutcome? RejectionIn(L1Failure failure) =>
            failure is L1Failure.Refused { IsTransient: false, Code: not L1Failure.Refused.MethodNotFound } refused
        && SendOutcome.Classify(refused.Reason) is var outcome
        && (outcome is SendOutcome.AlreadyKnown or SendOutcome.NonceTooLow
            || !(refused.FollowsLostAttempt || (outcome is SendOutcome.Refused && refused.IsInconclusive)))
            ? outcome
                : null;
    }

    /// <inheritdoc/>
    public Task SendToOthersAsync(IReadOnlyList<Bytes> raws, CancellationToken cancellationToken = default) =>
        _rpc.TellOthersAsync(
            "eth_sendRawTransaction",
            raws.Select(static raw => new JsonArray(Hex.Encode(raw.Span))),
            cancellationToken);

    /// <inheritdoc/>
    public Task<L1Receipt?> GetReceiptAsync(Hash256 transaction, CancellationToken cancellationToken = default) =>
        AskOptionalAsync("eth_getTransactionReceipt", [transaction.ToString()], Json.Receipt, cancellationToken);

    /// <inheritdoc/>
    public async Task<ImmutableArray<L1Log>> GetLogsAsync(
        LogFilter filter, CancellationToken cancellationToken = default)
    {
        ImmutableArray<L1Log>.Builder all = ImmutableArray.CreateBuilder<L1Log>();
        for (ulong from = filter.From; from <= filter.To;)
        {
            L1Logs read = await GetFirstLogsAsync(filter with { From = from }, cancellationToken).ConfigureAwait(false);

            all.AddRange(read.Logs);
            from = read.To + 1;
        }

        return all.DrainToImmutable();
    }

    /// <inheritdoc/>
    public async Task<L1Logs> GetFirstLogsAsync(LogFilter filter, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            LogRange range = _logRanges.GetValueOrDefault(_rpc.Endpoint, LogRange.Unknown);
            ulong to = filter.To - filter.From < range.Next ? filter.To : filter.From + range.Next - 1;
            ulong blocks = to - filter.From + 1;
            JsonObject parameters = new()
            {
                ["address"] = filter.Contract.ToString(),
                ["fromBlock"] = BlockTag.Of(filter.From).Text,
                ["toBlock"] = BlockTag.Of(to).Text,
            };
            try
            {
                ImmutableArray<L1Log> logs =
                    await AskAsync("eth_getLogs", [parameters], Json.Logs, cancellationToken).ConfigureAwait(false);
                _logRanges[_rpc.Endpoint] = range.WithTaken(blocks);
                return new L1Logs(to, logs);
            }
            catch (L1Exception exception)
            {
                // Whatever the words are: fewer blocks are less to refuse, to answer with, and to search in time.
                // Silence may have other reasons.
                bool isSilent = exception.Failure is L1Failure.TimedOut && blocks > FewBlocks;
                bool isRefused = blocks > 1
                    && exception.Failure is L1Failure.Refused { IsRateLimit: false, IsPruned: false } or L1Failure.BadReply;
                if (isSilent || isRefused)
                {
                    _logRanges[_rpc.Endpoint] =
                        _logRanges.GetValueOrDefault(_rpc.Endpoint, LogRange.Unknown).WithRefused(blocks);
                }

                if (!isRefused)
                {
                    throw;
                }
            }
        }
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<L1Log>?> GetLogsAsync(
        L1Block block, Address contract, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(block);
        if (!block.LogsBloom.MayContain(Address.AsSpan(in contract)))
        {
            return [];
        }

        JsonObject filter = new() { ["address"] = contract.ToString(), ["blockHash"] = block.Hash.ToString() };
        ImmutableArray<L1Log> logs;
        try
        {
            logs = await AskAsync("eth_getLogs", [filter], Json.Logs, cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception) when (exception.Failure is L1Failure.Refused refused && IsUnknownBlock(refused))
        {
            return null;
        }

        return logs.All(log => (log.Address, log.BlockHash, log.BlockNumber) == (contract, block.Hash, block.Number))
            && logs.Zip(logs.Skip(1)).All(static pair => pair.First.Index < pair.Second.Index)
                ? logs
                : throw new L1Exception(new L1Failure.Lie(
                    _rpc.Endpoint, $"its events of block {block.Number} are not those asked for, or out of order"));
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<L1Log>> GetOthersLogsAsync(
        LogFilter filter, Hash256 topic, CancellationToken cancellationToken = default)
    {
        JsonObject query = new()
        {
            ["address"] = filter.Contract.ToString(),
            ["fromBlock"] = BlockTag.Of(filter.From).Text,
            ["toBlock"] = BlockTag.Of(filter.To).Text,
            ["topics"] = new JsonArray(topic.ToString()),
        };
        IReadOnlyList<(string Endpoint, JsonElement Result)> answers =
            await _rpc.CallOthersAsync(_rpc.Endpoint, "eth_getLogs", [query], cancellationToken).ConfigureAwait(false);
        return [.. answers.SelectMany(static answer => Read(answer.Result))];

        static ImmutableArray<L1Log> Read(JsonElement answer)
        {
            try
            {
                return Json.Logs(answer);
            }
            catch (FormatException)
            {
                // The endpoint is judged for that when it is asked first.
                return [];
            }
        }
    }

    /// <inheritdoc/>
    public Task<L1TransactionData?> GetTransactionAsync(
        Hash256 transaction, CancellationToken cancellationToken = default) =>
        AskOptionalAsync("eth_getTransactionByHash", [transaction.ToString()], Json.Transaction, cancellationToken);

    /// <inheritdoc/>
    public async Task<L1TransactionData?> GetTransactionAsync(
        Hash256 transaction, Hash256 block, CancellationToken cancellationToken = default)
    {
        try
        {
            if (await GetTransactionAsync(transaction, cancellationToken).ConfigureAwait(false) is { } indexed)
            {
                return indexed;
            }
        }
        catch (L1Exception exception) when (exception.Failure is L1Failure.Refused)
        {
            // A node whose index is short, or still being written, refuses or knows nothing.
        }

        return await AskOptionalAsync(
            "eth_getBlockByHash",
            [block.ToString(), true],
            value => Json.TransactionIn(value, transaction),
            cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<BlobSchedule> GetBlobScheduleAsync(CancellationToken cancellationToken = default) =>
        AskAsync("eth_config", [], Json.Schedule, cancellationToken);

    private async Task<L1Block?> AskHeaderAsync(string which, CancellationToken token)
    {
        try
        {
            JsonElement header = await _rpc.GetHeaderAsync(which, token).ConfigureAwait(false);
            return await ReadBlockAsync(which, header, token).ConfigureAwait(false);
        }
        catch (L1Exception exception)
            when (exception.Failure is L1Failure.Refused refused && IsNoSuchBlock(which, refused))
        {
            return null;
        }
    }

    private async Task<L1Block?> ReadBlockAsync(string which, JsonElement value, CancellationToken token)
    {
        if (value.ValueKind == JsonValueKind.Null)
        {
            return null;
        }

        L1Header header = Parse(RpcQuestion.ForHeader(which).Method, value, Json.Header);
        return await _headers.CheckAsync(header, which == BlockTag.Latest.Text, token).ConfigureAwait(false);
    }

    /// <summary>Nodes that were started lately have no final block yet: some say null, others refuse.</summary>
    private static bool IsNoSuchBlock(string which, L1Failure.Refused refused) =>
        (which == BlockTag.Finalized.Text || which == BlockTag.Safe.Text) && IsUnknownBlock(refused);

    private static bool IsUnknownBlock(L1Failure.Refused refused) =>
        refused.Code is not (L1Failure.Refused.MethodNotFound or L1Failure.Refused.PrunedHistory)
        && (refused.Code == UnknownBlock || refused.Reason.Contains("not found", StringComparison.OrdinalIgnoreCase)
            || refused.Reason.Contains("unknown block", StringComparison.OrdinalIgnoreCase));

    private async Task<T> AskAsync<T>(string method, JsonArray parameters, Func<JsonElement, T> parse, CancellationToken cancellationToken)
    {
        JsonElement result = await _rpc.CallAsync(method, parameters, cancellationToken).ConfigureAwait(false);
        return Parse(method, result, parse);
    }

    private async Task<T?> AskOptionalAsync<T>(string method, JsonArray parameters, Func<JsonElement, T?> parse, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            JsonElement result = await _rpc.CallAsync(method, parameters, cancellationToken).ConfigureAwait(false);
            return result.ValueKind == JsonValueKind.Null ? null : Parse(method, result, parse);
        }
        catch (L1Exception exception) when (exception.Failure is L1Failure.Refused { IsIndexing: true })
        {
            return null;
        }
    }

    private T Parse<T>(string method, JsonElement value, Func<JsonElement, T> parse)
    {
        try
        {
            return parse(value);
        }
        catch (FormatException exception)
        {
            throw new L1Exception(new L1Failure.BadReply(_rpc.Endpoint, method, exception.Message));
        }
    }
}
