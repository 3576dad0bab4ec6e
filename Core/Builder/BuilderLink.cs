using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Duties;
using Cloud.Execution.Ordering;
using Cloud.Replica.Node;
using Microsoft.Extensions.Logging;

namespace Cloud.Builder;

/// <summary>Asks the builder for each chunk, and checks its frames. The proposer never waits for this.</summary>
internal sealed partial class BuilderLink(
    ExternalBuilder builder,
    EngineClient engine,
    BuilderStream stream,
    ReplicaNode replica,
    ILogger<BuilderLink> logger) : IDutyService
{
    // A builder that follows the chain gets a parent a few milliseconds after the proposer.
    private static readonly TimeSpan SyncPause = TimeSpan.FromMilliseconds(5);

    private ulong? _previous;

    public IEnumerable<DutyLoop> Loops() => [DutyLoop.Endless(new DutyKind("builder-link"), ServeAsync)];

    private async Task ServeAsync(CancellationToken stoppingToken)
    {
        await foreach (BuilderSession session in builder.Asked.ReadAllAsync(stoppingToken))
        {
            using CancellationTokenSource stop =
                CancellationTokenSource.CreateLinkedTokenSource(session.Stopped, stoppingToken);
            try
            {
                session.Fail(stream.Outage ?? await FollowAsync(session, stop.Token, stoppingToken));
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The chunk is over, or the session has its fault already.
            }
            catch (Exception exception) when (EngineClient.FaultOf(exception) is { } fault)
            {
                session.Fail(fault);
            }
            catch (Exception exception)
            {
                // Whatever a builder's transactions do to the trial, the node goes on.
                LogCheckFailed(exception);
                session.Fail(new(BuilderFaultKind.InvalidTransaction, "a frame could not be executed; see the log"));
            }
        }
    }

    /// <summary>Runs until the session stops, unless the builder declines or its stream ends.</summary>
    private async Task<BuilderFault> FollowAsync(BuilderSession session, CancellationToken token, CancellationToken end)
    {
        // What waits is of other chunks, such as those of the cluster's other silos.
        while (stream.Frames!.TryRead(out _))
        {
        }

        if (await BeginAsync(session, token) is not { } id)
        {
            return new(BuilderFaultKind.Declined, "engine_forkchoiceUpdatedV3 gave no payload ID");
        }

        try
        {
            using FrameCheck check = new(session, id, replica.Senders);
            await foreach (BuilderFrame frame in stream.Frames!.ReadAllAsync(token))
            {
                token.ThrowIfCancellationRequested();

                // The last frames of the chunk before can cross the call that ended it.
                if (frame.PayloadId == id || frame.PayloadId != _previous)
                {
                    check.Take(frame);
                }
            }

            return stream.Outage ?? new(BuilderFaultKind.Unreachable, "its stream was interrupted");
        }
        finally
        {
            _previous = id;
            _ = EndAsync(id, end);
        }
    }

    private async Task<ulong?> BeginAsync(BuilderSession session, CancellationToken token)
    {
        while (true)
        {
            JsonObject state = new()
            {
                ["headBlockHash"] = session.Plan.Context.ParentHash.ToString(),
                ["safeBlockHash"] = replica.View.Tips.Checkpointed.Hash.ToString(),
                ["finalizedBlockHash"] = replica.View.Tips.Finalized.Hash.ToString(),
            };
            JsonObject attributes = EngineJson.Attributes(session.Plan, session.Left, builder.Interval);
            JsonElement reply = await engine.CallAsync("engine_forkchoiceUpdatedV3", new(state, attributes), token);
            JsonElement? result = reply.Optional("result");
            if (result?.GetProperty("payloadStatus").GetProperty("status").GetString() != "SYNCING")
            {
                return result?.Optional("payloadId")?.AsQuantity();
            }

            await Task.Delay(SyncPause, token);
        }
    }

    /// <summary>Tells the builder to stop. The chunk is made of checked frames, so the answer is not needed.</summary>
    private async Task EndAsync(ulong id, CancellationToken token)
    {
        try
        {
            await engine.CallAsync("engine_getPayloadV4", [(JsonNode)EngineJson.Id(id)], token);
        }
        catch (Exception exception) when (EngineClient.Blame(exception) is var fault)
        {
            LogNotEnded(fault.Detail);
        }
    }

    [LoggerMessage(1, LogLevel.Error, "A frame of the builder could not be executed")]
    private partial void LogCheckFailed(Exception exception);

    [LoggerMessage(2, LogLevel.Debug, "The builder rejected engine_getPayloadV4: {Detail}")]
    private partial void LogNotEnded(string detail);
}
