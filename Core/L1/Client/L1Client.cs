using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;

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
    public Task<L1Result<ulong>> GetChainIdAsync(CancellationToken cancellationToken = default) =>
        AskAsync("eth_chainId", [], Json.ULong, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Result<L1Block?>> GetBlockAsync(BlockTag block, CancellationToken cancellationToken = default) =>
        AskHeaderAsync(block.Text, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Result<L1Block?>> GetBlockAsync(Hash256 hash, CancellationToken cancellationToken = default) =>
        AskHeaderAsync(hash.ToString(), cancellationToken);

    /// <inheritdoc/>
    public async Task<L1Result<L1Block?>> GetKeptBlockAsync(ulong number, CancellationToken cancellationToken = default)
    {
        string which = BlockTag.Of(number).Text;
        L1Result<JsonElement> result =
            await _rpc.CallAsync("eth_getBlockByNumber", [which, false], cancellationToken).ConfigureAwait(false);
        return await ReadBlockAsync(which, result, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<L1Result<ulong>> GetNonceAsync(Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        AskAsync("eth_getTransactionCount", [account.ToString(), block.Text], Json.ULong, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Result<UInt256>> GetBalanceAsync(Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        AskAsync("eth_getBalance", [account.ToString(), block.Text], Json.Quantity, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Result<Hash256>> GetStorageAsync(
        Address account, UInt256 slot, BlockTag block, CancellationToken cancellationToken = default) =>
        AskAsync("eth_getStorageAt", [account.ToString(), slot.ToQuantity(), block.Text], Json.Hash, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Result<Bytes>> GetCodeAsync(Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        AskAsync("eth_getCode", [account.ToString(), block.Text], Json.Data, cancellationToken);

    /// <inheritdoc/>
    public async Task<L1Result<CallOutcome>> CallAsync(L1Call call, BlockTag block, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(call);
        L1Result<Bytes> result = await AskAsync("eth_call", [Json.Of(call), block.Text], Json.Data, cancellationToken).ConfigureAwait(false);
        return result.TryGet(out Bytes data, out L1Failure? failure) ? new L1Result<CallOutcome>.Ok(new CallOutcome.Returned(data))
            : failure is L1Failure.Refused { IsRevert: true } refused ? new L1Result<CallOutcome>.Ok(new CallOutcome.Reverted(refused.Data, refused.Reason))
            : new L1Result<CallOutcome>.Failed(failure);
    }

    /// <inheritdoc/>
    public Task<L1Result<ulong>> EstimateGasAsync(L1Call call, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(call);
        return AskAsync("eth_estimateGas", [Json.Of(call)], Json.ULong, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<L1Result<UInt256>> GetPriorityFeeAsync(CancellationToken cancellationToken = default) =>
        AskAsync("eth_maxPriorityFeePerGas", [], Json.Quantity, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Result<UInt256>> GetBlobBaseFeeAsync(CancellationToken cancellationToken = default) =>
        AskAsync("eth_blobBaseFee", [], Json.Quantity, cancellationToken);

    /// <inheritdoc/>
    public async Task<L1Result<SendOutcome>> SendAsync(ReadOnlyMemory<byte> raw, CancellationToken cancellationToken = default)
    {
        L1Result<Hash256> result = await AskAsync("eth_sendRawTransaction", [Hex.Encode(raw.Span)], Json.Hash, cancellationToken).ConfigureAwait(false);
        if (result.TryGet(out Hash256 hash, out L1Failure? failure))
        {
            return new L1Result<SendOutcome>.Ok(new SendOutcome.Accepted(hash));
        }

        // A rejection lets the caller pay anew, so it is reported only where no node can have the transaction.
        return failure is L1Failure.Refused { IsTransient: false, Code: not L1Failure.Refused.MethodNotFound } refused
            && SendOutcome.Classify(refused.Reason) is var outcome
            && (outcome is SendOutcome.AlreadyKnown or SendOutcome.NonceTooLow
                || !(refused.FollowsLostAttempt || (outcome is SendOutcome.Refused && refused.IsInconclusive)))
                ? new L1Result<SendOutcome>.Ok(outcome)
                : new L1Result<SendOutcome>.Failed(failure);
    }

    /// <inheritdoc/>
    public Task SendToOthersAsync(IReadOnlyList<Bytes> raws, CancellationToken cancellationToken = default) =>
        _rpc.TellOthersAsync(
            "eth_sendRawTransaction",
            raws.Select(static raw => new JsonArray(Hex.Encode(raw.Span))),
            cancellationToken);

    /// <inheritdoc/>
    public Task<L1Result<L1Receipt?>> GetReceiptAsync(Hash256 transaction, CancellationToken cancellationToken = default) =>
        AskOptionalAsync("eth_getTransactionReceipt", [transaction.ToString()], Json.Receipt, cancellationToken);

    /// <inheritdoc/>
    public async Task<L1Result<ImmutableArray<L1Log>>> GetLogsAsync(LogFilter filter, CancellationToken cancellationToken = default)
    {
        ImmutableArray<L1Log>.Builder all = ImmutableArray.CreateBuilder<L1Log>();
        for (ulong from = filter.From; from <= filter.To;)
        {
            if (!(await GetFirstLogsAsync(filter with { From = from }, cancellationToken).ConfigureAwait(false)).TryGet(out L1Logs read, out L1Failure? failure))
            {
                return new L1Result<ImmutableArray<L1Log>>.Failed(failure);
            }

            all.AddRange(read.Logs);
            from = read.To + 1;
        }

        return new L1Result<ImmutableArray<L1Log>>.Ok(all.DrainToImmutable());
    }

    /// <inheritdoc/>
    public async Task<L1Result<L1Logs>> GetFirstLogsAsync(LogFilter filter, CancellationToken cancellationToken = default)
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
            L1Result<ImmutableArray<L1Log>> result = await AskAsync("eth_getLogs", [parameters], Json.Logs, cancellationToken).ConfigureAwait(false);
            if (result.TryGet(out ImmutableArray<L1Log> logs, out L1Failure? failure))
            {
                _logRanges[_rpc.Endpoint] = range.WithTaken(blocks);
                return new L1Result<L1Logs>.Ok(new L1Logs(to, logs));
            }

            // Whatever the words are: fewer blocks are less to refuse, to answer with, and to search in time. Silence may have other reasons.
            bool isSilent = failure is L1Failure.TimedOut && blocks > FewBlocks;
            bool isRefused = blocks > 1 && (failure is L1Failure.Refused { IsRateLimit: false, IsPruned: false } or L1Failure.BadReply);
            if (isSilent || isRefused)
            {
                _logRanges[_rpc.Endpoint] = _logRanges.GetValueOrDefault(_rpc.Endpoint, LogRange.Unknown).WithRefused(blocks);
            }

            if (!isRefused)
            {
                return new L1Result<L1Logs>.Failed(failure);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<L1Result<ImmutableArray<L1Log>?>> GetLogsAsync(L1Block block, Address contract, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(block);
        if (!block.LogsBloom.MayContain(Address.AsSpan(in contract)))
        {
            return new L1Result<ImmutableArray<L1Log>?>.Ok([]);
        }

        JsonObject filter = new() { ["address"] = contract.ToString(), ["blockHash"] = block.Hash.ToString() };
        if (!(await AskAsync("eth_getLogs", [filter], Json.Logs, cancellationToken).ConfigureAwait(false))
            .TryGet(out ImmutableArray<L1Log> logs, out L1Failure? failure))
        {
            return failure is L1Failure.Refused refused && IsUnknownBlock(refused)
                ? new L1Result<ImmutableArray<L1Log>?>.Ok(null)
                : new L1Result<ImmutableArray<L1Log>?>.Failed(failure);
        }

        return logs.All(log => (log.Address, log.BlockHash, log.BlockNumber) == (contract, block.Hash, block.Number))
            && logs.Zip(logs.Skip(1)).All(static pair => pair.First.Index < pair.Second.Index)
                ? new L1Result<ImmutableArray<L1Log>?>.Ok(logs)
                : new L1Result<ImmutableArray<L1Log>?>.Failed(new L1Failure.Lie(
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
        return
        [
            .. answers.Select(answer => Parse("eth_getLogs", answer.Result, Json.Logs))
                .OfType<L1Result<ImmutableArray<L1Log>>.Ok>().SelectMany(static logs => logs.Value),
        ];
    }

    /// <inheritdoc/>
    public Task<L1Result<L1TransactionData?>> GetTransactionAsync(Hash256 transaction, CancellationToken cancellationToken = default) =>
        AskOptionalAsync("eth_getTransactionByHash", [transaction.ToString()], Json.Transaction, cancellationToken);

    /// <inheritdoc/>
    public async Task<L1Result<L1TransactionData?>> GetTransactionAsync(Hash256 transaction, Hash256 block, CancellationToken cancellationToken = default)
    {
        // A node whose index is short, or still being written, refuses or knows nothing.
        L1Result<L1TransactionData?> indexed = await GetTransactionAsync(transaction, cancellationToken).ConfigureAwait(false);
        return indexed is L1Result<L1TransactionData?>.Ok { Value: not null } or L1Result<L1TransactionData?>.Failed { Failure: not L1Failure.Refused }
            ? indexed
            : await AskOptionalAsync("eth_getBlockByHash", [block.ToString(), true], value => Json.TransactionIn(value, transaction), cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<L1Result<BlobSchedule>> GetBlobScheduleAsync(CancellationToken cancellationToken = default) =>
        AskAsync("eth_config", [], Json.Schedule, cancellationToken);

    private async Task<L1Result<L1Block?>> AskHeaderAsync(string which, CancellationToken token) =>
        await ReadBlockAsync(which, await _rpc.GetHeaderAsync(which, token).ConfigureAwait(false), token)
            .ConfigureAwait(false);

    private async Task<L1Result<L1Block?>> ReadBlockAsync(
        string which, L1Result<JsonElement> result, CancellationToken cancellationToken)
    {
        if (!result.TryGet(out JsonElement value, out L1Failure? failure))
        {
            return failure is L1Failure.Refused refused && IsNoSuchBlock(which, refused)
                ? new L1Result<L1Block?>.Ok(null)
                : new L1Result<L1Block?>.Failed(failure);
        }

        return value.ValueKind == JsonValueKind.Null ? new L1Result<L1Block?>.Ok(null)
            : Parse(RpcQuestion.ForHeader(which).Method, value, Json.Header).TryGet(out L1Header? header, out failure)
                ? await _headers.CheckAsync(header, which == BlockTag.Latest.Text, cancellationToken).ConfigureAwait(false)
            : new L1Result<L1Block?>.Failed(failure);
    }

    /// <summary>Nodes that were started lately have no final block yet: some say null, others refuse.</summary>
    private static bool IsNoSuchBlock(string which, L1Failure.Refused refused) =>
        (which == BlockTag.Finalized.Text || which == BlockTag.Safe.Text) && IsUnknownBlock(refused);

    private static bool IsUnknownBlock(L1Failure.Refused refused) =>
        refused.Code is not (L1Failure.Refused.MethodNotFound or L1Failure.Refused.PrunedHistory)
        && (refused.Code == UnknownBlock || refused.Reason.Contains("not found", StringComparison.OrdinalIgnoreCase)
            || refused.Reason.Contains("unknown block", StringComparison.OrdinalIgnoreCase));

    private async Task<L1Result<T>> AskAsync<T>(string method, JsonArray parameters, Func<JsonElement, T> parse, CancellationToken cancellationToken)
    {
        L1Result<JsonElement> result = await _rpc.CallAsync(method, parameters, cancellationToken).ConfigureAwait(false);
        return result.Map(value => Parse(method, value, parse));
    }

    private async Task<L1Result<T?>> AskOptionalAsync<T>(string method, JsonArray parameters, Func<JsonElement, T?> parse, CancellationToken cancellationToken)
        where T : class
    {
        L1Result<JsonElement> result = await _rpc.CallAsync(method, parameters, cancellationToken).ConfigureAwait(false);
        return result is L1Result<JsonElement>.Failed { Failure: L1Failure.Refused { IsIndexing: true } }
            ? new L1Result<T?>.Ok(null)
            : result.Map(value => value.ValueKind == JsonValueKind.Null ? new L1Result<T?>.Ok(null) : Parse<T?>(method, value, parse));
    }

    private L1Result<T> Parse<T>(string method, JsonElement value, Func<JsonElement, T> parse)
    {
        try
        {
            return new L1Result<T>.Ok(parse(value));
        }
        catch (FormatException exception)
        {
            return new L1Result<T>.Failed(new L1Failure.BadReply(_rpc.Endpoint, method, exception.Message));
        }
    }
}
