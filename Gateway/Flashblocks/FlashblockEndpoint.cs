using System.Globalization;
using System.Net.WebSockets;
using Cloud.Gateway.Http;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Metrics;
using Cloud.Gateway.WebSockets;
using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Flashblocks;

/// <summary>The flashblock stream by WebSocket. Query: <c>block_number</c> and <c>flashblock_index</c> to go on after that flashblock, with <c>payload_id</c> where two chunks were built at the height;
/// <c>compression=brotli</c>; <c>frames=text</c>; <c>end=true</c> for a frame of its own after each chunk; <c>metadata=full</c> for nonces, code, slots and gas;
/// <c>merge=false</c> for each flashblock as soon as it is shown; <c>format=ssz</c>.</summary>
internal sealed class FlashblockEndpoint(
    FlashblockStreams streams, WebSocketDoor door, PushOptions push, PingSweep pings, GatewayMetrics metrics,
    TimeProvider time, DrainState drain, ClientMemory memory)
{
    private const string Kind = "flashblocks";
    private const int GoneCode = 4410;
    private const int FullCode = 4429;

    /// <summary>Serves a connection until it closes.</summary>
    /// <param name="context">The upgrade request.</param>
    public async Task HandleAsync(HttpContext context)
    {
        if (ReadQuery(context.Request.Query, out Query query) is { } fault)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            await context.Response.WriteAsJsonAsync(new ErrorBody(fault), HttpJson.Default.ErrorBody, cancellationToken: context.RequestAborted).ConfigureAwait(false);
            return;
        }

        if (await door.EnterAsync(context, needsUpgrade: true).ConfigureAwait(false) is not var (client, place))
        {
            return;
        }

        using (place)
        {
            SocketPipeWriter? direct = SocketTransport.Of(context);
            using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync(push.ToAcceptContext(direct)).ConfigureAwait(false);
            metrics.Connection(Kind, 1);
            try
            {
                await ServeAsync(socket, direct, client, query, context.RequestAborted).ConfigureAwait(false);
            }
            finally
            {
                metrics.Connection(Kind, -1);
            }
        }
    }

    private string? ReadQuery(IQueryCollection values, out Query query)
    {
        query = default;
        string block = values["block_number"].ToString();
        string index = values["flashblock_index"].ToString();
        (ulong, ulong)? after = null;
        if (block.Length > 0 || index.Length > 0)
        {
            if (!TryNumber(block, out ulong blockNumber) || !TryNumber(index, out ulong flashblockIndex))
            {
                return "block_number and flashblock_index must both be numbers: those of the last flashblock that you have";
            }

            after = (blockNumber, flashblockIndex);
        }

        ulong? payloadId = null;
        string payload = values["payload_id"].ToString();
        if (payload.Length > 0)
        {
            if (!payload.StartsWith("0x", StringComparison.Ordinal) || !ulong.TryParse(payload.AsSpan(2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id))
            {
                return "payload_id must be 0x and up to 16 hex digits";
            }

            payloadId = id;
        }

        string compression = values["compression"].ToString();
        if (compression is not ("" or "none" or "brotli" or "br"))
        {
            return "compression must be none or brotli";
        }

        string frames = values["frames"].ToString();
        if (frames is not ("" or "text" or "binary"))
        {
            return "frames must be text or binary";
        }

        string metadata = values["metadata"].ToString();
        if (metadata is not ("" or "full"))
        {
            return "metadata must be full, or left out";
        }

        string merge = values["merge"].ToString();
        if (merge is not ("" or "true" or "false"))
        {
            return "merge must be true or false";
        }

        if (merge == "false" && streams.Single is null)
        {
            return "merge=false is served by gateways, not by a relay";
        }

        string format = values["format"].ToString();
        if (format is not ("" or "json" or "ssz"))
        {
            return "format must be json or ssz";
        }

        if (format == "ssz" && frames == "text")
        {
            return "format=ssz needs binary frames";
        }

        FrameForm form = (format == "ssz" ? FrameForm.Ssz : FrameForm.None)
            | (metadata == "full" ? FrameForm.Detailed : FrameForm.None)
            | (compression is "brotli" or "br" ? FrameForm.Compressed : FrameForm.None);
        bool wantsEnd = values["end"].ToString() == "true";
        query = new Query(after, payloadId, form, frames == "text", wantsEnd, merge != "false");
        return null;
    }

    private static bool TryNumber(string text, out ulong number) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number)
        || (text.StartsWith("0x", StringComparison.Ordinal) && text.Length > 2 && ulong.TryParse(text.AsSpan(2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number));

    private async Task ServeAsync(
        WebSocket socket, SocketPipeWriter? direct, ClientId client, Query query, CancellationToken aborted)
    {
        await using PushConnection connection = new(socket, direct, Kind, push, 1, memory.Lease(client), metrics, time);
        using IDisposable? pinging = pings.Add(connection, direct);
        using CancellationTokenRegistration draining = drain.Token.UnsafeRegister(
            static state => ((PushConnection)state!).CompleteThenClose(WebSocketCloseStatus.EndpointUnavailable, "the gateway is draining: connect again"), connection);
        FlashblockSubscriber subscriber = new(connection, query.Form, query.IsText, query.WantsEnd);
        using IDisposable? subscription = Subscribe(connection, subscriber, query);
        await MessageReader.IgnoreAllAsync(socket, aborted).ConfigureAwait(false);
    }

    private IDisposable? Subscribe(PushConnection connection, FlashblockSubscriber subscriber, Query query)
    {
        FlashblockStream stream = query.IsMerged || streams.Single is null ? streams.Merged : streams.Single;
        switch (stream.Subscribe(subscriber, query.After, query.PayloadId))
        {
            case Resumption.Resumed resumed:
                return resumed.Subscription;
            case Resumption.TooOld tooOld:
                connection.CompleteThenClose(
                    (WebSocketCloseStatus)GoneCode, $"not kept any more, the oldest is {tooOld.Oldest ?? "none"}: connect without a position, read what is between by RPC");
                return null;
            default:
                connection.CompleteThenClose((WebSocketCloseStatus)FullCode, "the stream's client limit is reached");
                return null;
        }
    }

    private readonly record struct Query(
        (ulong BlockNumber, ulong Index)? After,
        ulong? PayloadId,
        FrameForm Form,
        bool IsText,
        bool WantsEnd,
        bool IsMerged);
}
