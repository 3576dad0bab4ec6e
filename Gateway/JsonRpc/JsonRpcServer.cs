using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Cloud.Duties.Memory;
using Cloud.Execution.State;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Metrics;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.JsonRpc;

/// <summary>Answers JSON-RPC 2.0 requests, single ones and batches. Total: every text gets an answer that fits, within the bounds of <see cref="RpcOptions"/>.</summary>
internal sealed partial class JsonRpcServer
{
    private const int MaxIdLength = 1024;
    private const int MaxNameLength = 128;
    private const string UnknownMethod = "unknown";

    // The parser keeps 12 bytes for each value, and a value with its comma can be as short as two.
    private const int ParsedPerByte = 6;

    private readonly RpcMethodTable _methods;
    private readonly RpcOptions _options;
    private readonly RateGate _rates;
    private readonly ClientMemory _memory;
    private readonly GatewayMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger<JsonRpcServer> _logger;
    private readonly JsonDocumentOptions _documents;

    /// <summary>Makes a server.</summary>
    public JsonRpcServer(
        RpcMethodTable methods, RpcOptions options, RateGate rates, ClientMemory memory, GatewayMetrics metrics,
        TimeProvider time, ILogger<JsonRpcServer> logger)
    {
        _methods = methods;
        _options = options;
        _rates = rates;
        _memory = memory;
        _metrics = metrics;
        _time = time;
        _logger = logger;
        _documents = new JsonDocumentOptions { MaxDepth = options.MaxDepth, AllowDuplicateProperties = false };
    }

    /// <summary>Answers one request text.</summary>
    /// <param name="request">JSON text, already within its bound.</param>
    /// <param name="session">Who asks.</param>
    /// <param name="output">Gets the response.</param>
    /// <param name="cancellationToken">The caller is gone.</param>
    /// <returns>Whether there is a response.</returns>
    public async ValueTask<RpcReply> HandleAsync(ReadOnlyMemory<byte> request, RpcSession session, PooledBuffer output, CancellationToken cancellationToken)
    {
        if (request.Span.StartsWith(Encoding.UTF8.Preamble))
        {
            request = request[Encoding.UTF8.Preamble.Length..];
        }

        if (!Utf8.IsValid(request.Span))
        {
            // The parser does not look into strings, and an id is sent back as it came.
            return RefuseUnread(output, RpcError.Parse("invalid UTF-8"));
        }

        using MemoryLease? parsed = request.Length > MemoryLease.Free ? _memory.Lease(session.Client) : null;
        if (parsed?.TryResize((long)ParsedPerByte * request.Length) == false)
        {
            return RefuseUnread(output, RpcError.NoMemory(parsed));
        }

        JsonDocument document;
        try
        {
            document = JsonDocument.Parse(request, _documents);
        }
        catch (JsonException exception)
        {
            string detail = exception.Message.Contains("maximum configured depth", StringComparison.Ordinal)
                ? $"nested deeper than {_options.MaxDepth}"
                : IsCutOff(request.Span) ? $"invalid JSON: it is incomplete after {request.Length} bytes"
                : $"invalid JSON at byte {exception.BytePositionInLine ?? 0} of line {exception.LineNumber ?? 0}";
            return RefuseUnread(output, RpcError.Parse(detail));
        }
        catch (InvalidOperationException)
        {
            // The parser reads every name, to find those that come twice.
            return RefuseUnread(output, RpcError.Parse("a field's name has half of a surrogate pair"));
        }

        using (document)
        {
            using Utf8JsonWriter writer = new(output, RpcJson.WriterOptions);
            JsonElement root = document.RootElement;
            try
            {
                if (root.ValueKind == JsonValueKind.Array)
                {
                    return await HandleBatchAsync(root, session, output, writer, cancellationToken)
                        .ConfigureAwait(false);
                }

                Part alone = await AdmitAsync([root], 0, session, cancellationToken).ConfigureAwait(false);
                return await HandleOneAsync(root, alone, session, output, writer, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (RpcLimitException full)
            {
                // Not even an error or the last bracket has room, so the whole text is refused.
                writer.Reset(output);
                output.TruncateTo(0);
                return RefuseWhole(root, output, writer, full.Error);
            }
        }
    }

    /// <summary>Writes the answer to a request that could not even be read.</summary>
    /// <param name="output">Where to.</param>
    /// <param name="error">Why.</param>
    public static void WriteError(PooledBuffer output, RpcError error) => WriteError(output, default(JsonElement), error);

    private static void WriteError(PooledBuffer output, JsonElement id, RpcError error)
    {
        using Utf8JsonWriter writer = new(output, RpcJson.WriterOptions);
        WriteError(output, writer, id, error);
    }

    private static void WriteError(PooledBuffer output, Utf8JsonWriter writer, JsonElement id, RpcError error)
    {
        WriteHead(output, id);
        output.Write(",\"error\":"u8);
        writer.WriteStartObject();
        writer.WriteNumber("code"u8, error.Code);
        writer.WriteString("message"u8, error.Message);
        if (error.Data is { } data)
        {
            writer.WriteString("data"u8, data);
        }

        writer.WriteEndObject();
        writer.Flush();
        output.Write("}"u8);
    }

    private static void WriteHead(PooledBuffer output, JsonElement id)
    {
        output.Write("{\"jsonrpc\":\"2.0\",\"id\":"u8);
        output.Write(id.ValueKind == JsonValueKind.Undefined ? "null"u8 : JsonMarshal.GetRawUtf8Value(id));
    }

    /// <summary>Clients match answers by id, so the error gets that of the first request, as in go-ethereum.</summary>
    private static RpcReply RefuseWhole(JsonElement root, PooledBuffer output, Utf8JsonWriter writer, RpcError error)
    {
        bool isBatch = root.ValueKind == JsonValueKind.Array;
        JsonElement first = (isBatch ? root.EnumerateArray() : (IEnumerable<JsonElement>)[root])
            .Select(static request => request.ValueKind == JsonValueKind.Object && TryGetId(request, out JsonElement id) ? id : default)
            .FirstOrDefault(static id => id.ValueKind != JsonValueKind.Undefined);
        output.Write(isBatch ? "["u8 : []);
        WriteError(output, writer, first, error);
        output.Write(isBatch ? "]"u8 : []);
        return new RpcReply(true, null);
    }

    private async ValueTask<RpcReply> HandleBatchAsync(
        JsonElement batch, RpcSession session, PooledBuffer output, Utf8JsonWriter writer, CancellationToken cancellationToken)
    {
        int count = batch.GetArrayLength();
        if (count == 0)
        {
            WriteError(output, writer, default, RpcError.InvalidRequest("empty batch"));
            return new RpcReply(true, null);
        }

        if (count > _options.MaxBatch)
        {
            return RefuseWhole(batch, output, writer, RpcError.InvalidRequest($"batch too large: {count} requests, at most {_options.MaxBatch} are allowed"));
        }

        JsonElement[] requests = [.. batch.EnumerateArray()];
        Part part = await AdmitAsync(requests, 0, session, cancellationToken).ConfigureAwait(false);
        using CancellationTokenSource timer = new(_options.BatchTimeout, _time);
        using CancellationTokenSource stop =
            CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellationToken);
        bool isAny = false;
        output.Write("["u8);
        for (int i = 0; i < count; i++)
        {
            JsonElement request = requests[i];
            int mark = output.Length;
            if (isAny)
            {
                output.Write(","u8);
            }

            int begin = output.Length;
            try
            {
                if (!timer.IsCancellationRequested && i == part.End)
                {
                    part = await AdmitAsync(requests, i, session, stop.Token).ConfigureAwait(false);
                }

                if (timer.IsCancellationRequested)
                {
                    WriteLeftOut(request, output, writer);
                }
                else
                {
                    await HandleOneAsync(request, part, session, output, writer, stop.Token).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                writer.Reset(output);
                output.TruncateTo(begin);
                WriteLeftOut(request, output, writer);
            }

            if (output.Length == begin)
            {
                output.TruncateTo(mark);
            }
            else
            {
                isAny = true;
            }
        }

        if (!isAny)
        {
            output.TruncateTo(0);
            return new RpcReply(false, null);
        }

        output.Write("]"u8);
        return new RpcReply(true, null);
    }

    /// <summary>Admits requests, and finds the one moment of the chain at which they are answered.</summary>
    /// <remarks>It goes no further than the next transaction, whose receipt can change what follows it.</remarks>
    private async ValueTask<Part> AdmitAsync(
        JsonElement[] requests, int next, RpcSession session, CancellationToken cancellationToken)
    {
        Queue<Admission> admissions = new(1);
        List<(RpcMethod, RpcParameters)> accepted = new(1);
        for (bool sends = false; next < requests.Length && !sends; next++)
        {
            if (requests[next].ValueKind == JsonValueKind.Object && TryGetId(requests[next], out _))
            {
                Admission admission = Admit(requests[next], session);
                admissions.Enqueue(admission);
                if (admission is { Error: null, Method: { } method })
                {
                    accepted.Add((method, new RpcParameters(admission.Parameters)));
                    sends = method.Sends;
                }
            }
        }

        ChainMoment moment =
            await _methods.FindMoment(accepted, session.Client, cancellationToken).ConfigureAwait(false);
        return new Part(admissions, moment, next);
    }

    /// <summary>Finds a request's method, checks the scope, and takes the cost from the client's rate.</summary>
    private Admission Admit(JsonElement request, RpcSession session)
    {
        RpcError? error = TryReadHead(request, out string name, out JsonElement parameters);
        RpcMethod? method = error is null ? _methods.Find(name) : null;
        error ??= method is null ? RpcError.MethodNotFound(name) : method.Refuse(session.Client.ApiKey);
        return _rates.TryTakeCall(session.Client, error is null ? method!.Cost : 1) is { } refusal
            ? new Admission(method, parameters, RpcError.Limit(refusal.Message), refusal.RetryAfter)
            : new Admission(method, parameters, error, null);
    }

    private void WriteLeftOut(JsonElement request, PooledBuffer output, Utf8JsonWriter writer)
    {
        if (request.ValueKind == JsonValueKind.Object && TryGetId(request, out JsonElement id) && id.ValueKind != JsonValueKind.Undefined)
        {
            writer.Reset(output);
            string message = $"request timed out: the batch took longer than {_options.BatchTimeout.TotalSeconds} s";
            WriteError(output, writer, id, new RpcError(RpcErrorCode.Timeout, message));
        }
    }

    private static bool TryGetId(JsonElement request, out JsonElement id)
    {
        if (!JsonFields.TryFind(request, "id"u8, out id))
        {
            return true;
        }

        bool isSound = id.ValueKind is JsonValueKind.String or JsonValueKind.Number or JsonValueKind.Null && JsonMarshal.GetRawUtf8Value(id).Length <= MaxIdLength;
        if (!isSound)
        {
            id = default;
        }

        return isSound;
    }

    private static RpcError? TryReadHead(JsonElement request, out string name, out JsonElement parameters)
    {
        name = "";
        parameters = default;
        if (JsonFields.TryFind(request, "jsonrpc"u8, out JsonElement version) && RpcValues.Text(version) != "2.0")
        {
            return RpcError.InvalidRequest("invalid request: jsonrpc must be \"2.0\"");
        }

        if (!JsonFields.TryFind(request, "method"u8, out JsonElement method) || RpcValues.Text(method) is not { Length: > 0 } text)
        {
            return RpcError.InvalidRequest("invalid request: method must be a string");
        }

        name = text.Length <= MaxNameLength ? text : text[..MaxNameLength];
        if (JsonFields.TryFind(request, "params"u8, out JsonElement given) && given.ValueKind is not (JsonValueKind.Array or JsonValueKind.Null))
        {
            return RpcError.InvalidParams("non-array args");
        }

        parameters = given;
        return null;
    }

    private async ValueTask<RpcReply> HandleOneAsync(
        JsonElement request,
        Part part,
        RpcSession session,
        PooledBuffer output,
        Utf8JsonWriter writer,
        CancellationToken cancellationToken)
    {
        writer.Reset(output);
        if (request.ValueKind != JsonValueKind.Object)
        {
            WriteError(output, writer, default, RpcError.InvalidRequest("invalid request: an object is expected"));
            return new RpcReply(true, null);
        }

        if (!TryGetId(request, out JsonElement id))
        {
            WriteError(output, writer, default, RpcError.InvalidRequest($"invalid request: id must be a string, a number or null of at most {MaxIdLength} bytes"));
            return new RpcReply(true, null);
        }

        long start = _time.GetTimestamp();
        (RpcMethod? method, JsonElement parameters, RpcError? error, TimeSpan? retryAfter) = part.Admissions.Dequeue();

        // A request without an id wants no answer, not even an error (JSON-RPC 2.0 section 4.1). What is no request at all gets one under the id null (section 5).
        bool wantsAnswer = id.ValueKind != JsonValueKind.Undefined || error?.Code == RpcErrorCode.InvalidRequest;
        int mark = output.Length;
        if (error is null)
        {
            WriteHead(output, id);
            output.Write(",\"result\":"u8);
            error = await CallAsync(method!, parameters, session, part.Chain, output, writer, cancellationToken)
                .ConfigureAwait(false);
        }

        if (!wantsAnswer || error is not null)
        {
            writer.Reset(output);
            output.TruncateTo(mark);
        }

        if (wantsAnswer && error is not null)
        {
            WriteError(output, writer, id, error);
        }
        else if (wantsAnswer)
        {
            output.Write("}"u8);
        }

        _metrics.Answered(method?.Name ?? UnknownMethod, error?.Code ?? 0, _time.GetElapsedTime(start));
        return new RpcReply(wantsAnswer, retryAfter);
    }

    private async ValueTask<RpcError?> CallAsync(
        RpcMethod method, JsonElement parameters, RpcSession session, ChainMoment chain, PooledBuffer output,
        Utf8JsonWriter writer, CancellationToken cancellationToken)
    {
        RpcParameters arguments = new(parameters);
        if (arguments.Count > method.MaxParameters)
        {
            return RpcError.InvalidParams($"too many arguments, want at most {method.MaxParameters}");
        }

        if (method.NeedsConnection && session.Connection is null)
        {
            return new RpcError(RpcErrorCode.Server, "notifications not supported");
        }

        TimeSpan limit = method.Duration == RpcDuration.Trace ? _options.TraceTimeout : _options.MethodTimeout;
        CancellationTokenSource? timer = method.Duration is RpcDuration.Call or RpcDuration.Trace ? new CancellationTokenSource(limit, _time) : null;
        CancellationTokenSource? linked = timer is null ? null : CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellationToken);
        try
        {
            RpcCall call = new(arguments, writer, session, chain, _time, linked?.Token ?? cancellationToken);
            RpcError? error = await method.Handler(call).ConfigureAwait(false);
            if (error is null)
            {
                writer.Flush();
            }

            return error ?? (output.Length > _options.MaxResponseBytes
                ? RpcError.TooLarge(_options.MaxResponseBytes)
                : null);
        }
        catch (OperationCanceledException) when (timer is { IsCancellationRequested: true } && !cancellationToken.IsCancellationRequested)
        {
            return new RpcError(RpcErrorCode.Timeout, $"request timed out: {method.Name} may take {limit.TotalSeconds} s");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw;
        }
        catch (RpcLimitException full)
        {
            return full.Error;
        }
        catch (StateUnavailableException)
        {
            return new RpcError(
                RpcErrorCode.Pruned, "pruned history unavailable: the state was given up while it was read");
        }
        catch (Exception exception)
        {
            _metrics.Defect(method.Name);
            LogDefect(method.Name, exception);
            return new RpcError(RpcErrorCode.Internal, "internal error");
        }
        finally
        {
            linked?.Dispose();
            timer?.Dispose();
        }
    }

    /// <summary>Whether text that is no JSON is the beginning of some.</summary>
    private bool IsCutOff(ReadOnlySpan<byte> text)
    {
        JsonReaderState start = new(new JsonReaderOptions { MaxDepth = _options.MaxDepth });
        Utf8JsonReader reader = new(text, isFinalBlock: false, start);
        try
        {
            return !reader.Read() || !reader.TrySkip();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private RpcReply RefuseUnread(PooledBuffer output, RpcError error)
    {
        WriteError(output, error);
        _metrics.Answered(UnknownMethod, error.Code, TimeSpan.Zero);
        return new RpcReply(true, null);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Method} failed with an exception.")]
    private partial void LogDefect(string method, Exception exception);

    private readonly record struct Admission(
        RpcMethod? Method, JsonElement Parameters, RpcError? Error, TimeSpan? RetryAfter);

    /// <summary>Requests that are answered at one moment, and the index of the first one after them.</summary>
    private readonly record struct Part(Queue<Admission> Admissions, ChainMoment Chain, int End);
}
