using System.Net;
using System.Text.Json;
using Cloud.Ethereum.Primitives;

namespace Cloud.L1.JsonRpc;

/// <summary>Reads a JSON-RPC answer, whatever brought it.</summary>
internal static class JsonRpcReply
{
    /// <summary>What an answer says.</summary>
    /// <param name="endpoint">Who gave it, for messages.</param>
    /// <param name="method">What was called.</param>
    /// <param name="id">The call.</param>
    /// <param name="reply">The answer.</param>
    /// <param name="status">HTTP's status, where there is one.</param>
    /// <returns>The result.</returns>
    public static JsonElement Read(string endpoint, string method, long id, JsonElement reply, HttpStatusCode status =
        HttpStatusCode.OK)
    {
        if (reply.ValueKind != JsonValueKind.Object)
        {
            throw Bad(endpoint, method, "the body is no JSON object");
        }

        if (reply.TryGetProperty("error", out JsonElement error) && error.ValueKind == JsonValueKind.Object)
        {
            throw new L1Exception(Refusal(endpoint, method, error, status));
        }

        if (status != HttpStatusCode.OK)
        {
            throw new L1Exception(FailureOf(endpoint, method, status));
        }

        if (!reply.TryGetProperty("id", out JsonElement replyId) || replyId.ValueKind != JsonValueKind.Number || !replyId.TryGetInt64(out long got) || got != id)
        {
            throw Bad(endpoint, method, "the answer belongs to another call");
        }

        return reply.TryGetProperty("result", out JsonElement result)
            ? result
            : throw Bad(endpoint, method, "neither result nor error");
    }

    /// <summary>An answer that is of no use.</summary>
    /// <param name="endpoint">Who gave it.</param>
    /// <param name="method">What was called.</param>
    /// <param name="why">What is wrong with it.</param>
    /// <returns>The failure.</returns>
    public static L1Exception Bad(string endpoint, string method, string why) =>
        new(new L1Failure.BadReply(endpoint, method, why));

    /// <summary>What an HTTP status says where no JSON-RPC error came with it.</summary>
    /// <param name="endpoint">Who gave it.</param>
    /// <param name="method">What was called.</param>
    /// <param name="status">The status, not 200.</param>
    /// <returns>The failure.</returns>
    public static L1Failure FailureOf(string endpoint, string method, HttpStatusCode status) => status switch
    {
        HttpStatusCode.TooManyRequests => new L1Failure.Refused(endpoint, method, (long)status, "too many requests", Bytes.Empty),
        HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => new L1Failure.Refused(endpoint, method, (long)status, "it rejected the credentials; check the key in the address", Bytes.Empty),
        _ => new L1Failure.Unreachable(endpoint, $"HTTP status {(int)status}"),
    };

    private static L1Failure.Refused Refusal(string endpoint, string method, JsonElement error, HttpStatusCode status)
    {
        // A gateway's status says more than the code that it puts into the body.
        long code = status is HttpStatusCode.TooManyRequests or >= HttpStatusCode.BadGateway ? (long)status : error.TryGetProperty("code", out JsonElement number) && number.ValueKind == JsonValueKind.Number && number.TryGetInt64(out long value) ? value : 0;
        string message = error.TryGetProperty("message", out JsonElement text) && text.ValueKind == JsonValueKind.String ? text.GetString()! : "no reason given";
        Bytes data = error.TryGetProperty("data", out JsonElement extra) && extra.ValueKind == JsonValueKind.String && Hex.TryDecode(extra.GetString(), out byte[] bytes)
            ? bytes
            : Bytes.Empty;
        return new L1Failure.Refused(endpoint, method, code, message, data);
    }
}
