using System.Globalization;
using System.IO.Pipelines;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Cloud.Gateway.Http;

/// <summary>JSON-RPC over HTTP: one POST, one request or batch.</summary>
internal sealed class RpcHttpEndpoint(
    JsonRpcServer server, RpcOptions options, ClientResolver clients, PositionHeaders positions, KeyCache keys,
    ClientMemory memory, TimeProvider time)
{
    private const string Json = "application/json";

    /// <summary>Whether a request needs neither routing nor what browsers want: a server's or a wallet's POST, which is most of the load.</summary>
    /// <param name="request">The request.</param>
    public static bool IsPlain(HttpRequest request) =>
        HttpMethods.IsPost(request.Method) && request.Path.Value is "/" or "/rpc" && request.Headers.Origin.Count == 0 && request.Headers.AcceptEncoding.Count == 0;

    /// <summary>Answers a POST.</summary>
    /// <param name="context">The request.</param>
    public async Task HandleAsync(HttpContext context)
    {
        HttpResponse response = context.Response;
        if (clients.Refuse(context, keys.RequiresKey, out ClientId client) is var (refusal, reason))
        {
            await WriteErrorAsync(response, refusal, new RpcError(RpcErrorCode.Unauthorized, reason))
                .ConfigureAwait(false);
            return;
        }

        if (!HasJson(context.Request.ContentType))
        {
            await WriteErrorAsync(response, StatusCodes.Status415UnsupportedMediaType, RpcError.InvalidRequest("invalid content type, only application/json is supported")).ConfigureAwait(false);
            return;
        }

        if (await positions.ApplyAsync(context).ConfigureAwait(false) is var (status, message))
        {
            await WriteErrorAsync(response, status, RpcError.Limit(message)).ConfigureAwait(false);
            return;
        }

        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } bound)
        {
            bound.MaxRequestBodySize = options.MaxRequestBytes;
        }

        try
        {
            using PooledBuffer output = new(options.MaxResponseBytes, memory.Lease(client));
            RpcReply reply;
            using (PooledBuffer request = new(options.MaxRequestBytes, memory.Lease(client)))
            {
                await ReadAsync(context.Request.BodyReader, request, context.RequestAborted).ConfigureAwait(false);
                reply = await server.HandleAsync(request.Written, new RpcSession(client), output, context.RequestAborted)
                    .ConfigureAwait(false);
            }

            if (!reply.HasResponse)
            {
                response.StatusCode = StatusCodes.Status204NoContent;
                return;
            }

            if (reply.RetryAfter is { } wait)
            {
                response.StatusCode = StatusCodes.Status429TooManyRequests;
                response.Headers.RetryAfter = Math.Max(1, (long)Math.Ceiling(wait.TotalSeconds)).ToString(CultureInfo.InvariantCulture);
            }

            response.ContentType = Json;
            await AnswerWriter.WriteAsync(context, output.Written, time).ConfigureAwait(false);
        }
        catch (RpcLimitException full) when (full.IsOfShare)
        {
            await WriteErrorAsync(response, StatusCodes.Status429TooManyRequests, full.Error).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception
            is RpcLimitException or BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge })
        {
            string tooLarge = $"request too large: at most {options.MaxRequestBytes} bytes are allowed";
            await WriteErrorAsync(response, StatusCodes.Status413PayloadTooLarge, RpcError.InvalidRequest(tooLarge))
                .ConfigureAwait(false);
        }
        catch (BadHttpRequestException exception)
        {
            await WriteErrorAsync(response, exception.StatusCode, RpcError.InvalidRequest(exception.Message))
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client is gone.
        }
    }

    private static bool HasJson(string? contentType) =>
        contentType is Json
        || (contentType is not null
            && Microsoft.Net.Http.Headers.MediaTypeHeaderValue.TryParse(contentType, out Microsoft.Net.Http.Headers.MediaTypeHeaderValue? type)
            && type.MediaType.Value?.ToLowerInvariant()
                is Json or "application/json-rpc" or "application/jsonrequest" or "text/plain");

    private static async ValueTask ReadAsync(PipeReader reader, PooledBuffer into, CancellationToken cancellationToken)
    {
        ReadResult result;
        do
        {
            result = await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                foreach (ReadOnlyMemory<byte> part in result.Buffer)
                {
                    into.Write(part.Span);
                }
            }
            finally
            {
                reader.AdvanceTo(result.Buffer.End);
            }
        }
        while (!result.IsCompleted);
    }

    private static async Task WriteErrorAsync(HttpResponse response, int status, RpcError error)
    {
        if (response.HasStarted)
        {
            return;
        }

        response.StatusCode = status;
        response.ContentType = Json;
        using PooledBuffer output = new(1 << 16);
        JsonRpcServer.WriteError(output, error);
        await response.BodyWriter.WriteAsync(output.Written).ConfigureAwait(false);
    }
}
