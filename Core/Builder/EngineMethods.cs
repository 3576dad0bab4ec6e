using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Ordering;
using Cloud.Replica.Ingress;
using Cloud.Replica.Node;
using Microsoft.Extensions.Logging;

namespace Cloud.Builder;

/// <summary>The JSON-RPC methods of a builder. It builds one payload at a time: a new one ends the last.</summary>
internal sealed partial class EngineMethods(
    ReplicaNode replica, IBuilderPolicy policy, TimeProvider time, Action<byte[]> send, ILogger logger)
    : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly UnwantedTransactions _unwanted = new(replica.Pool);
    private Running? _newest;
    private Running? _before;

    // IDs go on from the clock, so that a restart repeats none.
    private ulong _lastId = (ulong)time.GetUtcNow().UtcTicks;

    internal static JsonObject Error(int code, string message) =>
        new() { ["jsonrpc"] = "2.0", ["error"] = new JsonObject { ["code"] = code, ["message"] = message } };

    internal async Task<JsonNode> AnswerAsync(JsonElement request)
    {
        JsonObject reply;
        JsonNode? id = null;
        try
        {
            id = request.Optional("id") is { } given ? JsonValue.Create(given) : null;
            JsonElement[] parameters = [.. request.Optional("params")?.EnumerateArray().ToArray() ?? []];
            reply = (request.GetProperty("method").GetString(), parameters) switch
            {
                ("eth_chainId", _) => Result(EngineJson.Quantity(replica.Genesis.Chain.ChainId)),
                ("eth_sendRawTransaction", [var raw]) => await SubmitAsync(raw.AsBytes()),
                ("engine_forkchoiceUpdatedV3", [var state, var attributes]) => Begin(state, attributes),
                ("engine_getPayloadV4", [var payload]) => await EndAsync(payload.AsQuantity()),
                _ => Error(-32601, "There is no such method with that many parameters."),
            };
        }
        catch (Exception exception) when (EngineJson.IsMalformed(exception))
        {
            reply = Error(-32602, $"The request has not the documented form: {exception.Message}");
        }

        reply["id"] = id;
        return reply;
    }

    public async ValueTask DisposeAsync()
    {
        if (_newest is { } running)
        {
            await running.Stop.CancelAsync();
            await running.Done;
        }
    }

    private static JsonObject Result(JsonNode result) => new() { ["jsonrpc"] = "2.0", ["result"] = result };

    private static JsonObject Status(string status, Hash256? head, ulong? id) => Result(new JsonObject
    {
        ["payloadStatus"] = new JsonObject
        {
            ["status"] = status,
            ["latestValidHash"] = head?.ToString(),
            ["validationError"] = null,
        },
        ["payloadId"] = id is { } known ? EngineJson.Id(known) : null,
    });

    private async Task<JsonObject> SubmitAsync(Bytes raw) =>
        await replica.TransactionArrivedAsync(raw.Memory) is SubmitOutcome.Accepted
            ? Result(Ethereum.Crypto.Keccak256.Hash(raw.Span).ToString())
            : Error(-32000, "The builder's mempool has the transaction already, or refuses it.");

    private JsonObject Begin(JsonElement state, JsonElement attributes)
    {
        Hash256 head = state.GetProperty("headBlockHash").AsHash();
        if (attributes.ValueKind == JsonValueKind.Null)
        {
            return replica.View.HasBlock(head) ? Status("VALID", head, null) : Status("SYNCING", null, null);
        }

        if (PayloadRequest.Read(replica, head, attributes, time.GetUtcNow()) is not { } request)
        {
            return Status("SYNCING", null, null);
        }

        lock (_gate)
        {
            PayloadJob job = new(++_lastId, request, policy, time);
            CancellationTokenSource stop = new();
            Running? before = _before = _newest;
            _newest = new Running(job, stop, Task.Run(() => RunAsync(job, before, stop.Token)));
            return Status("VALID", head, job.Id);
        }
    }

    private async Task RunAsync(PayloadJob job, Running? before, CancellationToken stop)
    {
        try
        {
            if (before is not null)
            {
                await before.Stop.CancelAsync();
                await before.Done;
            }

            await job.RunAsync(replica.Pool, send, stop);
            _unwanted.Note(job.Proposed);
        }
        catch (Exception exception)
        {
            // The policy is a team's own code. The sequencer sees silence, and goes on by itself.
            LogFailed(logger, exception);
        }
    }

    private async Task<JsonObject> EndAsync(ulong id)
    {
        Running? running;
        lock (_gate)
        {
            running = _newest?.Job.Id == id ? _newest : _before?.Job.Id == id ? _before : null;
        }

        if (running is not null)
        {
            await running.Stop.CancelAsync();
            await running.Done;
        }

        return running?.Job.Describe() is { } payload ? Result(payload) : Error(-38001, "Unknown payload");
    }

    [LoggerMessage(1, LogLevel.Error, "The builder abandoned a payload")]
    private static partial void LogFailed(ILogger logger, Exception exception);

    private sealed record Running(PayloadJob Job, CancellationTokenSource Stop, Task Done);
}
