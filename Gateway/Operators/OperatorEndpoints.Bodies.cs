using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Operators;

/// <summary>Bodies of requests. One that is not understood is refused, never taken for an empty one.</summary>
internal sealed partial class OperatorEndpoints
{
    private static readonly byte[] EmptyObject = "{}"u8.ToArray();

    /// <summary>For a route that spends money and takes no parameters: a body would be ignored in silence.</summary>
    private static async Task<ProblemDocument?> RefuseBodyAsync(HttpContext context)
    {
        const string Expected = "No body, or {},";
        byte[]? body = await ReadAsync(context).ConfigureAwait(false);
        return !TryParse(body is [] ? EmptyObject : body, Expected, out Dictionary<string, object>? fields, out var bad)
            ? bad
            : fields.Count > 0 ? Problems.Invalid("body", $"{Expected} is expected: this route has no fields.") : null;
    }

    /// <summary>Parses a body.</summary>
    /// <param name="body">What <see cref="ReadAsync"/> gave; null for a body that is too long.</param>
    /// <param name="expected">What is expected, as the subject of a sentence.</param>
    /// <param name="request">The request.</param>
    /// <param name="refusal">Why there is none.</param>
    internal static bool TryParse<TRequest>(
        byte[]? body,
        string expected,
        [NotNullWhen(true)] out TRequest? request,
        [NotNullWhen(false)] out ProblemDocument? refusal)
        where TRequest : class
    {
        request = null;
        if (body is null)
        {
            refusal = Problems.Invalid("body", $"At most {MaxBody} bytes are allowed.") with { Limit = MaxBody };
            return false;
        }

        string fault = "the body is null.";
        try
        {
            request = JsonSerializer.Deserialize<TRequest>(body, Reading);
        }
        catch (JsonException exception)
        {
            fault = FaultOf<TRequest>(exception);
        }

        refusal = request is null ? Problems.Invalid("body", $"{expected} is expected: {fault}") : null;
        return request is not null;
    }
}
